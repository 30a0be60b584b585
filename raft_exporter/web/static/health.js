// The problems that the sidecar reports, and what it can't see.

import { unreachable } from "./connectivity.js";
import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { drawProblem, newProblem, problemKey } from "./problem.js";
import { list, mutedBy, overrideOf, time, wholeDuration } from "./words.js";

const sentence = (text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
const inStage = (stage, checks) => checks.map((check) => ({ ...check, stage }));

/** Return one problem for each incident, the most urgent first, with the others as `related`. */
function incidents({ checks, confirming }) {
  const rank = ({ muted, stage, severity }) => 4 * muted + 2 * (stage !== "active") + (severity !== "critical");
  const problems = [...inStage("active", checks), ...inStage("confirming", confirming)];
  problems.sort((one, other) => rank(one) - rank(other));
  return problems.filter(({ fold }) => !fold).map((first) => (
    { ...first, related: problems.filter(({ fold, incident }) => fold === "related" && incident === first.incident) }
  ));
}

/** The outage that a lone sidecar suspects comes first, in place of the isolations. */
function withSuspected(problems, { suspected }) {
  if (!suspected) return problems;
  return [{ ...suspected, stage: "active", label: "Suspected" }, ...problems.filter(({ check }) => check !== "node_isolated")];
}

function newVerdict() {
  const item = create("li", "verdict");
  item.append(create("strong"), " ", create("p", "note"));
  return item;
}

/** Say that nothing is wrong, or why the sidecar can't tell. */
function drawVerdict(item, { health, quorum }) {
  const [title, note] = item.children;
  const left = quorum.failure_tolerance;
  const spare = left > 0 ? `The cluster keeps its quorum if ${left} ${left === 1 ? "voter fails" : "voters fail"}.` : "";
  setAttribute(item, "data-severity", health.status === "ok" ? "ok" : "unknown");
  // In the first seconds of a failover, only the write probes know of it.
  const failed = health.failed_writes && `Writes through ${health.failed_writes.through} fail.`;
  setText(title, health.unknown || failed || "No problems.");
  setText(note, health.unknown || failed ? "" : spare);
}

function newMaintenance() {
  const item = create("li", "maintenance");
  item.append(create("strong"), " ", create("p", "effect"));
  return item;
}

/** Say which member is in maintenance, and when that ends. `now` is the Unix time of the sidecar. */
function drawMaintenance(item, member, now) {
  const { name, reserved, restart_refusal: refusal } = member;
  const seconds = overrideOf(member).expires_in_seconds;
  const [title, text] = item.children;
  setText(title, `${name} is in maintenance.`);
  setText(text, [
    refusal || (reserved ? `The next restart is reserved for ${name}. Do not restart another server.` : `The next restart is not reserved for ${name}.`),
    `The maintenance ends when ${name} has restarted and caught up,`,
    `or at ${time(now + seconds, "short")} (in ${wholeDuration(seconds)}).`,
  ].join(" "));
}

function newHeldStops() {
  const item = create("li");
  setAttribute(item, "data-severity", "warning");
  item.append(create("strong"), " ", create("p", "action"));
  return item;
}

/** Say when systemd stops the servers that wait for their turn, and how to cancel that. */
function drawHeldStops(item, { summary, action }) {
  setText(item.firstElementChild, summary);
  setText(item.lastElementChild, action);
}

/** Update the list of problems: one block for each incident, for each maintenance, and for the resolved problems. */
export function drawHealth(view) {
  const { health, members, reporters } = view;
  const current = withSuspected(incidents(health), health);
  const [resolved, ...related] = inStage("ending", health.ending);
  // Neither a warning nor a resolved problem means that the sidecar knows the state of the cluster.
  const verdict = current.length === 0 || (health.unknown && !health.unknown_check && !health.suspected);
  const ofProblem = (problem) => ({
    key: problemKey(problem),
    build: () => newProblem(problem),
    draw: (item) => drawProblem(item, { ...problem, mutedBy: mutedBy(problem.peer, members) },
      problem.check.startsWith("peer_") ? unreachable(problem.peer, reporters) : ""),
  });
  const ofMember = (member) => ({ key: `maintenance ${member.id}`, build: newMaintenance, draw: (item) => drawMaintenance(item, member, view.at) });
  // The maintenance of a held stop outlasts the deadline, so its end would mislead.
  const held = health.held_stops;
  const isInMaintenance = (member) => overrideOf(member)?.until_online && !held?.peers.includes(member.id);
  const blocks = [
    ...(held ? [{ key: "held stops", build: newHeldStops, draw: (item) => drawHeldStops(item, held) }] : []),
    ...current.filter(({ muted }) => !muted).map(ofProblem),
    ...members.filter(isInMaintenance).map(ofMember),
    ...current.filter(({ muted }) => muted).map(ofProblem),
    ...(verdict ? [{ key: "", build: newVerdict, draw: (item) => drawVerdict(item, view) }] : []),
    ...(resolved ? [ofProblem({ ...resolved, related })] : []),
  ];
  updateChildren(byId("checks"), blocks, ({ key }) => key, ({ build }) => build(), (item, { draw }) => draw(item));
}

/** Update the list of what the sidecar can't see. */
export function drawBlindSpots({ health }) {
  byId("blind").hidden = health.blind.length === 0;
  updateChildren(byId("blind-spots"), health.blind, ({ name }) => name, () => create("li"),
    (item, { summary, setting, checks }) =>
      setText(item, `${sentence(summary)} ${sentence(setting)} Without it, these checks can't work: ${list(checks)}.`));
}
