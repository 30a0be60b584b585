// The list of overrides, and the dialog that sets and clears them.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { glyph, nameOf, overrideOf, wholeDuration } from "./words.js";

const dialog = byId("change");
const form = dialog.querySelector("form");
const fields = form.elements;
const notStored = byId("not-stored");
let send = null;

/** Not a state: "ignore" until the member was down and is online again. */
const MAINTENANCE = "maintenance";
const NOT_STORED = "Override changed, but not stored: a restart of this sidecar reverts it.";
const EXPLAINED = {
  ignore: "ignore (show the detected state, no alerts)",
  [MAINTENANCE]: "maintenance (no alerts until it is back)",
};

/** Show whether overrides can be changed from this page, and offer the possible states. */
export function setUpOverrides(hello) {
  setAttribute(document.body, "data-changes", hello.changes);
  byId("no-changes").hidden = hello.changes !== "none";
  const states = [...hello.forced, MAINTENANCE];
  updateChildren(fields.state, states, (state) => state, () => create("option"), (option, state) => {
    option.value = state;
    setText(option, EXPLAINED[state] ?? state);
  });
}

/** Update the list of active overrides. */
export function drawOverrides(view) {
  const overridden = view.members.filter(overrideOf);
  const items = overridden.length ? overridden : [null];
  updateChildren(byId("overrides"), items, (member) => member?.id ?? "", newItem, (item, member) => {
    if (!member) return;
    const { state, author, reason, expires_in_seconds: seconds, until_online: isMaintenance } = overrideOf(member);
    setText(item.firstElementChild,
      `${member.name}: ${glyph(state)} ${isMaintenance ? MAINTENANCE : state} by ${author}, expires in ${wholeDuration(seconds)}: ${reason}`);
    item.lastElementChild.ariaLabel = `Clear the override for ${member.name}`;
    item.lastElementChild.onclick = () => change.clear(member.id);
  });
}

function newItem(member) {
  const item = create("li", "", member ? "" : "No overrides.");
  if (!member) return item;
  const button = create("button", "", "Clear");
  button.type = "button";
  item.append(create("span"), button);
  return item;
}

/** Open the dialog that sets or clears the override of a member. `done()` is called after a change. */
export const change = {
  done: () => {},

  set(peer) {
    openDialog(`Override ${nameOf(peer)}`, "Set", true);
    setText(byId("change-note"), "All sidecars show this state until the override expires. Detection continues.");
    showRestartAdvice(peer);
    send = () => request(peer, "PUT", {}, {
      state: fields.state.value === MAINTENANCE ? "ignore" : fields.state.value,
      for_seconds: Number(fields.for.value),
      reason: fields.reason.value,
      author: fields.author.value,
      until_online: fields.state.value === MAINTENANCE,
    });
  },

  clear(peer) {
    openDialog(`Clear the override for ${nameOf(peer)}`, "Clear", false);
    setText(byId("change-note"), "All sidecars show the detected state again.");
    send = () => request(peer, "DELETE", { author: fields.author.value, reason: fields.reason.value });
  },
};

/** Show whether the member may be restarted now. */
async function showRestartAdvice(peer) {
  const response = await fetch(`api/v1/safe-to-restart/${encodeURIComponent(peer)}`, { cache: "no-store" });
  if (!response.ok) return;
  const { name, safe, reasons } = await response.json();
  setText(byId("restart"), safe ? `${name} can be restarted now.` : `Do not restart ${name} now. ${reasons.join(" ")}`);
}

function openDialog(title, verb, sets) {
  setText(byId("restart"), "");
  setText(byId("change-title"), title);
  setText(byId("change-submit"), verb);
  setText(byId("change-error"), "");
  byId("only-set").hidden = !sets;
  fields.state.value = "ignore";
  fields.reason.required = sets;
  fields.reason.value = "";
  fields.author.value ||= localStorage.getItem("author") ?? "";
  dialog.showModal();
  (sets ? fields.state : fields.reason).focus();
}

async function request(peer, method, query, body) {
  const token = fields.token.value.trim();
  // Browsers refuse other characters in a header, and report a network error.
  if (!/^[!-~]+$/.test(token)) throw new Error("The token must consist of printable ASCII characters.");
  const url = `api/v1/overrides/${encodeURIComponent(peer)}?${new URLSearchParams(query)}`;
  const headers = { Authorization: `Bearer ${token}` };
  if (body) headers["Content-Type"] = "application/json";
  const response = await fetch(url, { method, headers, body: body && JSON.stringify(body), cache: "no-store" });
  const answer = await response.json();
  if (!response.ok) throw new Error(answer.error);
  return answer;
}

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  const button = byId("change-submit");
  button.disabled = true;
  setText(byId("change-error"), "");
  try {
    const { stored } = await send();
    localStorage.setItem("author", fields.author.value);
    dialog.close();
    // The "Clear" button disappears with the override: move the focus to its section.
    if (byId("only-set").hidden) byId("overrides-title").focus();
    setText(byId("announcement"), stored ? "Override changed." : NOT_STORED);
    setText(notStored.firstElementChild, stored ? "" : NOT_STORED);
    notStored.hidden = stored;
    change.done();
  } catch (error) {
    setText(byId("change-error"), error instanceof TypeError ? "The sidecar is unreachable." : error.message);
  } finally {
    button.disabled = false;
  }
});
notStored.lastElementChild.addEventListener("click", () => {
  notStored.hidden = true;
});
byId("change-cancel").addEventListener("click", () => dialog.close());
