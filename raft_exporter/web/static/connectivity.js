// Which sidecar reaches which member: a table, and the problems in sentences.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { duration, list, nameOf, shortNameOf, wholeDuration } from "./words.js";

const MAX_MEMBERS = 7;
/** For each state of a link that fails: the words in its cell, and the sentence in its tooltip. */
const FAILURES = {
  no_answer: ["no answer", "The member does not answer."],
  refused: ["refused", "The Raft port refuses connections."],
  no_connection: ["no connection", "Connections to the Raft port fail."],
};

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
  const link = reporter?.links[to];
  const [words, failure] = FAILURES[link?.state] ?? [];
  const contact = !link ? "unknown" : failure ? "failed" : "ok";
  setAttribute(cell, "data-contact", reporter && !reporter.recent ? `${contact} ignored` : contact);
  setText(cell, link ? [duration(link.silence_seconds), words].filter(Boolean).join(", ") : "-");
  const sentences = [
    link ? `${nameOf(from)}'s sidecar last reached ${nameOf(to)} ${duration(link.silence_seconds)} ago.`
      : `${nameOf(from)}'s sidecar has no data about ${nameOf(to)}.`,
    failure,
    detected ? `Detected state: ${detected.judged_state}, ${reasons[detected.reason] ?? detected.reason}.` : "",
    ignored(from, reporter),
  ];
  setAttribute(cell, "title", sentences.filter(Boolean).join(" "));
}

/** Return which nodes do not reach a member, in sentences. The text is empty if all reach it. */
export function unreachable(id, reporters) {
  const others = reporters.filter((reporter) => reporter.recent && reporter.id !== id);
  const names = (...states) => others.filter(({ links }) => states.includes(links[id]?.state)).map((each) => nameOf(each.id));
  const [reached, silent, failed] = [names("connected"), names("no_answer"), names("refused", "no_connection")];
  const from = failed.length > 3 && !reached.length && !silent.length ? "all other reporting nodes" : list(failed);
  const verb = !reached.length && names("refused").length === failed.length ? "refuses connections" : "is unreachable";
  return [
    failed.length && `${nameOf(id)} ${verb} from ${from}${reached.length ? `, but reachable from ${list(reached)}` : ""}.`,
    silent.length && `${nameOf(id)} does not answer ${list(silent)}.`,
  ].filter(Boolean).join(" ");
}

const noReports = (ids) => (ids.length ? `No reports from ${list(ids.map(nameOf))}.` : "");

function ignored(id, reporter) {
  if (!reporter || (reporter.recent && !reporter.isolated)) return "";
  if (reporter.recent) return `${nameOf(id)} is isolated, so its reports do not count for the states of the members.`;
  return `Reports from ${nameOf(id)} are ignored: the last one is ${wholeDuration(reporter.age_seconds)} old.`;
}
