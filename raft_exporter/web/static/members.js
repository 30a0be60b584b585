// The table of members.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { drawLegend, drawStrip, newStrip } from "./history.js";
import { pageOf } from "./sidecars.js";
import { drawnState, glyph, index, overrideOf, wholeDuration } from "./words.js";

const MAX_ONLINE = 10;
let all = false;

/** Update the table, failing members first. `change` opens the dialog for overrides. */
export function drawMembers(view, history, reasons, change) {
  const sorted = view.members.toSorted((one, other) => (drawnState(one) === "online") - (drawnState(other) === "online"));
  const failing = sorted.filter((member) => drawnState(member) !== "online").length;
  const members = all ? sorted : sorted.slice(0, failing + MAX_ONLINE);
  const more = byId("more");
  more.hidden = sorted.length === members.length;
  setText(more, `Show all ${sorted.length} members`);
  more.onclick = () => {
    all = true;
    drawMembers(view, history, reasons, change);
  };
  const versions = new Set(sorted.map((member) => member.server_version).filter(Boolean));
  byId("members").toggleAttribute("data-versions-differ", versions.size > 1);
  updateChildren(byId("members").tBodies[0], members, (member) => member.id, newRow,
    (row, member) => drawRow(row, member, history, reasons, change));
  drawLegend(history);
}

/** Return why a member has its detected state. */
function reasonText(member, reasons) {
  const cause = member.reason === "fresh" && !member.flapping && member.cause;
  return [
    member.starting ? "it has not finished starting" : member.sealed ? "sealed" : reasons[member.reason] ?? member.reason,
    member.flapping && "flapping",
    member.restored && "not confirmed since the restart",
    cause && `it ${cause}`,
  ].filter(Boolean).join("; ");
}

function newRow() {
  const cell = (tag, className, ...children) => {
    const element = create(tag, className);
    // On narrow screens CSS changes the display of rows, and browsers then drop the table semantics.
    element.role = tag === "th" ? "rowheader" : "cell";
    element.append(...children);
    return element;
  };
  const button = create("button", "", "Override");
  button.type = "button";
  const row = create("tr");
  row.role = "row";
  row.append(
    cell("th", "", create("a"), " ", create("span", "role"), create("span", "note")),
    cell("td", "since", create("span", "state chip"), create("span", "note")),
    cell("td", "reason", create("span"), create("span", "note")),
    cell("td", "history", newStrip()),
    cell("td", "number extra"),
    cell("td", "number extra"),
    cell("td", "version"),
    cell("td", "override", button),
  );
  row.firstElementChild.scope = "row";
  return row;
}

function drawRow(row, member, history, reasons, change) {
  const [head, status, reason, strip, term, logIndex, version, button] = row.children;
  const [name, role, address] = head.children;
  setText(name, member.name);
  setAttribute(name, "href", member.own ? null : pageOf(member.id));
  setAttribute(head, "title", member.name === member.id ? null : member.id);
  const known = member.judged_state !== "offline" && member.role !== "unknown";
  const suffrage = member.removed ? "removed" : member.suffrage !== "voter" && "non-voter";
  setText(role, [known && member.role, suffrage, member.own && "this node"].filter(Boolean).join(", "));
  setText(address, member.name === member.address ? "" : member.address);

  const override = overrideOf(member);
  row.toggleAttribute("data-overridden", Boolean(override));
  const [state, since] = status.children;
  const drawn = drawnState(member);
  const kind = override?.until_online ? "maintenance" : "override";
  const mark = override ? ` (${kind === "override" && override.state === "ignore" ? "ignored" : kind})` : "";
  setAttribute(state, "data-state", drawn);
  setText(state, `${glyph(drawn)} ${drawn}${mark}`);
  setText(since, drawn === member.judged_state ? `for ${wholeDuration(member.away_seconds ?? member.since_seconds)}` : "");

  const detected = reasonText(member, reasons);
  const [why, consequence] = reason.children;
  setText(why, override
    ? `${kind} by ${override.author}, expires in ${wholeDuration(override.expires_in_seconds)}: ${override.reason}. ` +
      `Detected state: ${member.judged_state}, ${detected}`
    : detected);
  const effect = member.if_it_fails;
  setText(consequence, member.needed_for_quorum ? "Needed for the quorum" : effect && `If it fails: ${effect}`);

  drawStrip(strip.firstElementChild, history.spans.get(member.id), history);
  setText(term, index(member.term));
  setText(logIndex, index(member.last_log_index));
  setText(version, member.server_version || "-");
  setAttribute(button.firstElementChild, "aria-label", `Override ${member.name}`);
  button.firstElementChild.onclick = () => change.set(member.id);
}
