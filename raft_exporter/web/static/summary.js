// The cards: writes, failure tolerance and leader.

import { byId, setAttribute, setText } from "./dom.js";
import { duration, latency, list, nameOf, shortNameOf, time, tolerance, voters } from "./words.js";

/** By the state of the leader. In all other states, the page does not know whether it works. */
const LEVELS = { online: "good", stalled: "bad", offline: "bad" };
const WRITES = { true: ["accepted", "good"], false: ["blocked", "bad"], null: ["unknown", "unknown"] };
const MIN_RATE_SECONDS = 3;
const MAX_RATE_SECONDS = 10;
let commits = [];

/** Update the cards. */
export function drawSummary({ node, quorum, members, health }) {
  setText(byId("tolerance"), tolerance(quorum));
  setAttribute(byId("tolerance"), "data-level", toleranceLevel(quorum, health));
  setText(byId("voters"), detectedVoters(quorum, members));

  // An override does not change whether the leader works.
  const leading = members.find((member) => member.id === health.leader);
  const state = health.writes || !leading ? "online" : leading.judged_state;
  const level = health.has_leader === false ? "bad" : leading ? LEVELS[state] ?? "unknown" : "unknown";
  const leader = shortNameOf(health.leader) ?? (level === "bad" ? "none" : "unknown");
  setText(byId("leader"), state === "online" ? leader : `${leader} (${state})`);
  setAttribute(byId("leader"), "data-level", level);
  setAttribute(byId("leader"), "title", nameOf(health.leader));
  const term = node.term === null ? [] : [`term ${node.term}`];
  const follows = leading && !leading.own && node.leader === health.leader;
  const silence = follows ? node.leader_silence_seconds : null;
  const contact = silence === null ? [] : [`last contact ${duration(silence)} ago`];
  setText(byId("leader-contact"), [...term, ...contact].join(", "));

  const failed = health.failed_writes;
  const [writes, writesLevel] = failed && health.writes === null ? ["failing", "bad"] : WRITES[health.writes];
  setText(byId("writes"), writes);
  setAttribute(byId("writes"), "data-level", writesLevel);
  setText(byId("commits"), failed ? failedSince(failed) : health.writes ? workingWrites(health, node) : health.writes_text);
}

/** Return the count of online voters. The sidecar's count includes a failed voter that an override forces to online. */
function detectedVoters(quorum, members) {
  const forced = members.filter(({ override, judged_state: detected, suffrage, removed }) =>
    override?.state === "online" && ["offline", "stalled"].includes(detected) && suffrage === "voter" && !removed);
  if (!forced.length) return voters(quorum);
  const count = voters({ ...quorum, voters_online: quorum.voters_online - forced.length });
  return `${count}. Only an override shows ${list(forced.map(({ name }) => name))} as online.`;
}

/** Return the latency and the rate of the writes, as far as they are known. */
function workingWrites({ write_latency_seconds: seconds }, node) {
  const took = seconds === null ? "" : `latency ${latency(seconds)}`;
  return [took, commitRate(node.commit_index)].filter(Boolean).join(", ");
}

/** Return what the write probes prove. */
function failedSince({ through, since_seconds: seconds }) {
  return `Writes through ${through} have failed since ${time(Date.now() / 1000 - seconds, "short")}.`;
}

/** Only a lost quorum is red. None is green while writes are blocked. */
function toleranceLevel({ lost, voters: count, failure_tolerance: left }, { writes }) {
  if (lost) return "bad";
  if (left === null) return "unknown";
  if (left > 0) return writes === false ? "neutral" : "good";
  return count === 1 ? "neutral" : "danger";
}

/** Return how many log entries were committed per second lately. It is empty until the page knows. */
function commitRate(index) {
  const now = performance.now() / 1000;
  if (index === null || index < commits.at(-1)?.index) commits = [];
  if (index === null) return "";
  commits = [...commits.filter(({ at }) => now - at <= MAX_RATE_SECONDS), { at: now, index }];
  const seconds = now - commits[0].at;
  return seconds < MIN_RATE_SECONDS ? "" : `${((index - commits[0].index) / seconds).toFixed(1)} commits/s`;
}
