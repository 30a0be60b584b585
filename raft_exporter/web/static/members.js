// The table of members.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { pageOf } from "./sidecars.js";
import { duration, glyph, index, list, wholeDuration } from "./words.js";

const MAX_ONLINE = 10;
let all = false;

/** Update the table, failing members first. `change` opens the dialog for overrides. */
export function drawMembers(view, reasons, change) {
  const sorted = view.members.toSorted((one, other) => (one.state === "online") - (other.state === "online"));
  const failing = sorted.filter(({ state }) => state !== "online").length;
  const members = all ? sorted : sorted.slice(0, failing + MAX_ONLINE);
  const more = byId("more");
  more.hidden = sorted.length === members.length;
  setText(more, `Show all ${sorted.length} members`);
  more.onclick = () => {
    all = true;
    drawMembers(view, reasons, change);
  };
  updateChildren(byId("members").tBodies[0], members, (member) => member.id, newRow,
    (row, member) => drawRow(row, member, reasons, change));
  drawVersions(view.members);
}

/** Show the versions of the servers while they differ. */
function drawVersions(members) {
  const versions = [...new Set(members.map((member) => member.server_version).filter(Boolean))];
  const names = (version) => members.filter((member) => member.server_version === version).map(({ name }) => name);
  const listed = versions.map((version) => `${version} on ${names(version).join(", ")}`);
  byId("versions").hidden = versions.length < 2;
  setText(byId("versions"), versions.length < 2 ? "" : `The versions differ: ${listed.join("; ")}.`);
}

/** Return why a member has its detected state. */
export function reasonText(member, reasons) {
  const reason = reasons[member.reason] ?? member.reason;
  return `${reason}${member.flapping ? "; flapping" : ""}${member.restored ? "; not confirmed since the restart" : ""}`;
}

function newRow(member) {
  const row = create("tr");
  const head = create("th");
  head.scope = "row";
  head.append(create("a"), create("span"));
  row.append(head, create("td", "state"), create("td", "reason"), create("td", "number since"), create("td"));
  row.querySelector(".reason").append(create("span"), create("span", "note"));
  row.append(create("td", "number extra"), create("td", "number extra"), create("td", "extra"), create("td", "override"));
  // On narrow screens CSS changes the display of rows, and browsers then drop the table semantics.
  row.role = "row";
  for (const cell of row.children) cell.role = cell === head ? "rowheader" : "cell";
  const button = create("button", "", "Override");
  button.type = "button";
  button.setAttribute("aria-label", `Override ${member.name}`);
  row.lastElementChild.append(button);
  return row;
}

function drawRow(row, member, reasons, change) {
  const [head, state, reason, since, role, term, logIndex, address, button] = row.children;
  const suffrage = member.removed ? "removed" : member.suffrage !== "voter" && member.suffrage;
  const notes = [member.own && "this node", suffrage].filter(Boolean);
  const [name, note] = head.children;
  setText(name, member.name);
  setAttribute(name, "href", member.own ? null : pageOf(member.id));
  setText(note, notes.length ? ` (${list(notes)})` : "");
  setAttribute(head, "title", member.name === member.id ? null : member.id);

  const { override } = member;
  const mark = override ? (override.state === "ignore" ? " (ignored)" : " (override)") : "";
  setAttribute(state, "data-state", member.state);
  setText(state, `${glyph(member.state)} ${member.state}${mark}`);
  const cause = member.reason === "fresh" && !member.flapping && member.cause;
  const detected = reasonText(member, reasons) + (cause ? `; it ${cause}` : "");
  const [why, consequence] = reason.children;
  setText(why, override
    ? `override by ${override.author}, expires in ${wholeDuration(override.expires_in_seconds)}: ${override.reason}. ` +
      `Detected state: ${member.judged_state}, ${detected}`
    : detected);

  setText(consequence, member.if_it_fails && `If it fails now: ${member.if_it_fails}`);

  setText(since, duration(member.since_seconds));
  setText(role, member.judged_state === "offline" ? "" : member.role);
  setText(term, index(member.term));
  setText(logIndex, index(member.last_log_index));
  setText(address, member.address);
  button.firstElementChild.onclick = () => change.set(member.id);
}
