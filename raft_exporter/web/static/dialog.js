// The dialog that sets and ends a maintenance or an override.

import { byId, create, setText, updateChildren } from "./dom.js";
import { followRestartAdvice } from "./restart_advice.js";
import { ask, isRefused, json } from "./sidecars.js";
import { changeWords, nameOf, overrideOf, wholeDuration } from "./words.js";

const dialog = byId("change");
const form = dialog.querySelector("form");
const fields = form.elements;
const warning = byId("change-warning");

const TIMEOUT_MS = 10000;
/** Not a state: "ignore" until the member was down and is online again. */
const MAINTENANCE = "maintenance";
const EXPLAINED = {
  ignore: "ignore (only mute its alerts)",
  [MAINTENANCE]: "maintenance (for a restart)",
};
const NOT_STORED = "The change is not stored: a restart of this sidecar reverts it.";
const NOT_SENT = "The sidecar does not answer. Nothing was changed.";
const SIGNED_OUT = "The sidecar refuses access. Nothing was changed. Reload the status page to sign in again.";
const UNCONFIRMED = "The sidecar has not confirmed the change. It may still take effect, so check the list of maintenances and overrides.";
const WRONG_TOKEN = "The token is wrong. Enter the content of the sidecar's web.token_file, such as /etc/raft-exporter/web.token.";

/** The browser grants this to HTTPS, and to plain HTTP only on loopback, as through an SSH tunnel. */
const maySendToken = window.isSecureContext;
/**
 * The latest use of the dialog: the member `peer`, whether it `sets` or clears an override, and the AbortController
 * `closed`. `shown` identifies the member's override that the dialog shows, and `words` names the change.
 */
let current = null;
let members = [];

/** Open the dialog that sets or clears the override of a member. `draw(view)` is called with each view that it fetches. */
export const change = {
  draw: () => {},
  set: (peer) => open(peer, true),
  clear: (peer) => open(peer, false),
};

/** Offer the possible states. */
export function setUpDialog({ forced }) {
  updateChildren(fields.state, [...forced, MAINTENANCE], (state) => state, () => create("option"), (option, state) => {
    option.value = state;
    option.defaultSelected = state === "ignore";
    setText(option, EXPLAINED[state] ?? state);
  });
}

/** Update what the dialog says about the member's present override. */
export function drawDialog(view) {
  members = view.members;
  if (dialog.open) drawPresent();
}

function open(peer, sets) {
  current?.closed.abort();
  current = { peer, sets, closed: new AbortController(), shown: "" };
  const [author, token] = [fields.author.value || localStorage.getItem("author"), fields.token.value];
  form.reset();
  [fields.author.value, fields.token.value] = [author, token];
  fields.reason.required = sets;
  drawWords();
  setText(byId("change-error"), "");
  byId("change-submit").disabled = false;
  byId("only-set").hidden = byId("restart").hidden = !sets;
  byId("change-fields").hidden = byId("change-note").hidden = byId("change-submit").hidden = !maySendToken;
  byId("no-tls").hidden = maySendToken;
  drawPresent();
  if (sets) followRestartAdvice(peer, current.closed.signal);
  dialog.showModal();
  (!maySendToken ? byId("change-cancel") : sets ? fields.state : fields.reason).focus();
}

/** Name the change: a maintenance or an override, as the person has chosen it, or as the member has it. */
function drawWords() {
  const { peer, sets } = current;
  const member = members.find(({ id }) => id === peer);
  const isMaintenance = sets ? fields.state.value === MAINTENANCE : member && overrideOf(member)?.until_online;
  current.words = changeWords(nameOf(peer), sets, isMaintenance);
  setText(byId("change-title"), current.words.title);
  setText(byId("change-note"), current.words.note);
  setText(byId("change-submit"), current.words.button);
}

/** Show the override that the member has. Replacing it needs consent, which ends if another one takes its place. */
function drawPresent() {
  const member = members.find(({ id }) => id === current.peer);
  const override = member && overrideOf(member);
  const shown = override ? JSON.stringify([override.author, override.reason, override.state, override.until_online]) : "";
  if (shown !== current.shown) fields.replace.checked = false;
  current.shown = shown;
  byId("present").hidden = !override;
  byId("replace").hidden = !(override && current.sets);
  fields.replace.required = !byId("replace").hidden;
  if (!override) return;
  const [has, kind] = override.until_online ? ["is in maintenance", MAINTENANCE] : [`has the override ${override.state}`, "override"];
  setText(byId("present"),
    `${member.name} ${has}, set by ${override.author}, for another ${wholeDuration(override.expires_in_seconds)}: ${override.reason}`);
  setText(byId("replace").lastElementChild, `End ${override.author}'s ${kind}, and replace it`);
}

/** Return the method, the query and the body of the request that the fields describe. */
function wanted(sets) {
  const [author, reason] = [fields.author.value.trim(), fields.reason.value.trim()];
  if (sets && !reason) throw new Error("Enter a reason.");
  if (!author) throw new Error("Enter your name.");
  if (!sets) return { method: "DELETE", query: { author, reason } };
  const isMaintenance = fields.state.value === MAINTENANCE;
  const state = isMaintenance ? "ignore" : fields.state.value;
  const body = { state, for_seconds: Number(fields.for.value), reason, author, until_online: isMaintenance };
  return { method: "PUT", query: {}, body: JSON.stringify(body) };
}

/** Send the change, and return the sidecar's answer. Null if the dialog was closed before anything was sent. */
async function save(use) {
  const { method, query, body } = wanted(use.sets);
  const token = fields.token.value.trim();
  // Browsers refuse other characters in a header, and report a network error.
  if (!/^[!-~]+$/.test(token)) throw new Error("The token must consist of printable ASCII characters.");
  // Read the state first. A colleague may have just started a maintenance, and a hung sidecar must not get a change
  // that it would apply much later.
  const { shown } = use;
  const view = await json("api/v1/cluster", TIMEOUT_MS);
  if (use.closed.signal.aborted) return null;
  if (!view) throw new Error(isRefused() ? SIGNED_OUT : NOT_SENT);
  change.draw(view);
  if (use.shown && use.shown !== shown) throw new Error(`Someone else has just muted ${nameOf(use.peer)}. Nothing was changed.`);
  const url = `api/v1/overrides/${encodeURIComponent(use.peer)}?${new URLSearchParams(query)}`;
  const headers = { Authorization: `Bearer ${token}`, ...(body && { "Content-Type": "application/json" }) };
  const { status, content } = await ask(url, TIMEOUT_MS, { method, headers, body });
  if (status === 401 || (status === 403 && content?.error?.includes("bearer token"))) throw new Error(WRONG_TOKEN);
  if (!content) throw new Error(UNCONFIRMED);
  if (status !== 200) throw new Error(`The sidecar refuses the change: ${content.error}`);
  return content;
}

function warn(text) {
  setText(warning.firstElementChild, text);
  warning.hidden = !text;
  setText(byId("announcement"), text || "The change is saved.");
}

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  if (!maySendToken) return;
  // By the time of the answer, the dialog may be closed, or open for another member. The answer then goes to a banner.
  const use = current;
  const { what } = use.words;
  const isOpen = () => !use.closed.signal.aborted;
  byId("change-submit").disabled = true;
  setText(byId("change-error"), "");
  try {
    const author = fields.author.value;
    const answer = await save(use);
    if (!answer) return;
    localStorage.setItem("author", author);
    const late = isOpen() ? "" : `The ${what} was changed: the request was sent before you closed the dialog.`;
    warn([late, !answer.stored && NOT_STORED].filter(Boolean).join(" "));
    if (isOpen()) {
      dialog.close();
      // The "Clear" button disappears with the override: move the focus to its section.
      if (!use.sets) byId("overrides-title").focus();
    }
    // Show the change at once, not with the next message of the stream.
    json("api/v1/cluster").then((view) => view && change.draw(view));
  } catch (error) {
    if (isOpen()) setText(byId("change-error"), error.message);
    else warn(`The ${what}: ${error.message}`);
  } finally {
    if (isOpen()) byId("change-submit").disabled = false;
  }
});
fields.state.addEventListener("change", drawWords);
// This event comes a moment after the dialog has closed, so it can be open again.
dialog.addEventListener("close", () => dialog.open || current.closed.abort());
byId("change-cancel").addEventListener("click", () => dialog.close());
warning.lastElementChild.addEventListener("click", () => {
  warning.hidden = true;
});
