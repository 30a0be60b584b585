// Which sidecar reaches which member: a table, and the problems in sentences.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { duration, list, nameOf, shortNameOf, wholeDuration } from "./words.js";

const MAX_MEMBERS = 7;

/** Update the list of problems, and the table: a row for each sidecar, a column for each member. */
export function drawConnectivity(view, reasons) {
  const reporters = new Map(view.reporters.map((reporter) => [reporter.id, reporter]));
  const members = new Map(view.members.map((member) => [member.id, member]));
  const ids = [...members.keys()];
  const table = byId("connectivity");
  byId("matrix").hidden = ids.length > MAX_MEMBERS; // too wide: the list names what fails
  updateChildren(table.tHead, ids.length ? [ids] : [], () => "head", () => create("tr"), (row) => {
    updateChildren(row, ["", ...ids], (id) => id, (id) => create(id ? "th" : "td"), (cell, id) => {
      if (id) drawHeader(cell, "col", id);
    });
  });
  updateChildren(table.tBodies[0], ids, (id) => id, () => create("tr"), (row, from) => {
    updateChildren(row, ["", ...ids], (to) => to, (to) => create(to ? "td" : "th"), (cell, to) => {
      if (!to) drawHeader(cell, "row", from);
      else drawCell(cell, from, reporters.get(from), to, from === view.node.id ? members.get(to) : null, reasons);
    });
  });
  const problems = [
    ...ids.map((id) => unreachable(id, view.reporters)),
    ...ids.map((id) => ignored(id, reporters.get(id))),
    noReports(ids.filter((id) => !reporters.has(id))),
  ].filter(Boolean);
  const lines = problems.length ? problems : ["No sidecar reports a broken link."];
  updateChildren(byId("problems"), ids.length ? lines : [], (_, index) => String(index), () => create("li"), setText);
}

function drawHeader(cell, scope, id) {
  setAttribute(cell, "scope", scope);
  setText(cell, scope === "row" ? `${shortNameOf(id)}'s sidecar` : shortNameOf(id));
  setAttribute(cell, "title", nameOf(id));
}

/** Update one cell. `detected` is the member if this sidecar is the reporter: its detected state is in the tooltip. */
function drawCell(cell, from, reporter, to, detected, reasons) {
  const sight = reporter?.sees[to];
  const contact = !sight ? "unknown" : sight.seen ? "ok" : "failed";
  setAttribute(cell, "data-contact", reporter && !reporter.credible ? `${contact} ignored` : contact);
  setText(cell, sight ? contactText(sight) : "-");
  const sentences = [
    sight ? `${nameOf(from)}'s sidecar last reached ${nameOf(to)} ${duration(sight.silence_seconds)} ago.`
      : `${nameOf(from)}'s sidecar has no data about ${nameOf(to)}.`,
    sight?.refused ? "The Raft port refuses connections." : "",
    detected ? `Detected state: ${detected.judged_state}, ${reasons[detected.reason] ?? detected.reason}.` : "",
    ignored(from, reporter),
  ];
  setAttribute(cell, "title", sentences.filter(Boolean).join(" "));
}

function contactText(sight) {
  const age = duration(sight.silence_seconds);
  if (sight.refused) return `${age}, refused`;
  return sight.seen ? age : `${age}, no answer`;
}

/** Return which nodes do not reach a member, as a sentence. It is empty if all reach it. */
export function unreachable(id, reporters) {
  const others = reporters.filter((reporter) => reporter.credible && reporter.sees[id] && reporter.id !== id);
  const names = (seen) => others.filter(({ sees }) => sees[id].seen === seen).map((reporter) => nameOf(reporter.id));
  const [reached, failed] = [names(true), names(false)];
  if (!failed.length) return "";
  if (reached.length) return `${nameOf(id)} is unreachable from ${list(failed)}, but reachable from ${list(reached)}.`;
  return `${nameOf(id)} is unreachable from ${failed.length > 3 ? "all other reporting nodes" : list(failed)}.`;
}

const noReports = (ids) => (ids.length ? `No reports from ${list(ids.map(nameOf))}.` : "");

function ignored(id, reporter) {
  if (!reporter || reporter.credible) return "";
  const why = reporter.isolated ? "it is isolated" : `the last one is ${wholeDuration(reporter.age_seconds)} old`;
  return `Reports from ${nameOf(id)} are ignored: ${why}.`;
}
