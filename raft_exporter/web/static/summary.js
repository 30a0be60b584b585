// The header, and the cards: failure tolerance, leader, writes.

import { byId, setAttribute, setText } from "./dom.js";
import { duration, nameOf, tolerance, voters } from "./words.js";

/** By the state of the leader. In all other states, the page does not know whether it works. */
const LEVELS = { online: "good", stalled: "bad", offline: "bad" };
const WRITES = { true: ["accepted", "good"], false: ["blocked", "bad"], null: ["unknown", "unknown"] };
const MIN_RATE_SECONDS = 3;
const MAX_RATE_SECONDS = 10;
let commits = [];

/** Update the header and the cards. */
export function drawSummary(view) {
  const { node, quorum, members, health } = view;
  const name = nameOf(node.id) ?? "unknown node";
  const term = node.term === null ? [] : [`term ${node.term}`];
  setText(byId("node"), name);
  setText(byId("role"), [node.role === "unknown" ? "role unknown" : node.role, ...term].join(", "));
  setText(byId("version"), `raft-exporter ${view.version}`);
  document.title = `${name}: ${quorum.lost ? "" : "failure tolerance "}${tolerance(quorum)}`;

  setText(byId("tolerance"), tolerance(quorum));
  setAttribute(byId("tolerance"), "data-level", toleranceLevel(quorum));
  setText(byId("voters"), `${voters(quorum)}.${spare(quorum)}`);

  // An override does not change whether the leader works.
  const leading = members.find((member) => member.id === health.leader);
  const state = health.writes || !leading ? "online" : leading.judged_state;
  const level = health.has_leader === false ? "bad" : leading ? LEVELS[state] ?? "unknown" : "unknown";
  const leader = nameOf(health.leader) ?? (level === "bad" ? "none" : "unknown");
  setText(byId("leader"), state === "online" ? leader : `${leader} (${state})`);
  setAttribute(byId("leader"), "data-level", level);
  const silence = node.leader === health.leader ? node.leader_silence_seconds : null;
  const contact = silence === null ? [] : [`last contact ${duration(silence)} ago`];
  setText(byId("leader-contact"), [...term, ...contact].join(", "));

  const [writes, writesLevel] = WRITES[health.writes];
  setText(byId("writes"), writes);
  setAttribute(byId("writes"), "data-level", writesLevel);
  setText(byId("commits"), health.writes ? commitRate(node.commit_index) : "");
}

function toleranceLevel(quorum) {
  if (quorum.lost) return "bad";
  if (quorum.failure_tolerance === null) return "unknown";
  return quorum.failure_tolerance > 0 ? "good" : "danger";
}

const spare = ({ lost, failure_tolerance: left }) =>
  (lost || !(left > 0) ? "" : ` ${left} more ${left === 1 ? "voter" : "voters"} can fail.`);

/** Return how many log entries were committed per second lately. It is empty until the page knows. */
function commitRate(index) {
  const now = performance.now() / 1000;
  if (index === null || index < commits.at(-1)?.index) commits = [];
  if (index === null) return "";
  commits = [...commits.filter(({ at }) => now - at <= MAX_RATE_SECONDS), { at: now, index }];
  const seconds = now - commits[0].at;
  return seconds < MIN_RATE_SECONDS ? "" : `${((index - commits[0].index) / seconds).toFixed(1)} commits per second`;
}
