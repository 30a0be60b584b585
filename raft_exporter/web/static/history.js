// The last hour of the writes and of each member, as strips. Time that the sidecar did not see stays empty.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { time, wholeDuration } from "./words.js";

export const HOUR = 3600;
const MINUTE = 60;
/** Seconds. A shorter gap is rounding, or an adjustment of the clock. */
const MIN_GAP = 2;

/**
 * Return the period that the strips show, and the spans of each member in it. The period is the last hour, or as many
 * minutes as the sidecar has records of.
 */
export function historyOf(view, events) {
  const end = view.at;
  const all = view.members.map((member) => [member.id, spansOf(member, changesOf(member, events), view)]);
  const first = Math.min(end - 1, events[0]?.at ?? end, view.recent_writes[0]?.start ?? end,
    ...all.map(([, spans]) => spans[0]?.start ?? end));
  const start = end - Math.min(Math.ceil((end - first) / MINUTE) * MINUTE, HOUR);
  const visible = (spans) => spans
    .map((span) => ({ ...span, start: Math.max(span.start, start), end: Math.min(span.end, end) }))
    .filter((span) => span.state !== "unknown" && span.end > span.start);
  return { start, end, recorded: end - Math.max(first, start), writes: visible(view.recent_writes), spans: new Map(all.map(([id, spans]) => [id, visible(spans)])) };
}

/**
 * Return the events that end a state of a member. A stop of the sidecar is one: the event of the next start has the last
 * states, and no state begins before that start (`restartedAt`).
 */
function changesOf({ id }, events) {
  return events.flatMap((event) => {
    const { kind, peer, before, leads, sealed, address, last_run: run } = event;
    if (kind !== "started") return peer === id && before && !leads && !sealed && !address ? [event] : [];
    const last = run?.members.find((member) => member.peer === id);
    return last ? [{ at: run.until, before: last.state, before_for: last.seconds, restartedAt: event.at }] : [];
  });
}

/**
 * Each state change says for how long the sidecar saw the state before it. That excludes the time in which the sidecar
 * was paused.
 */
function spansOf(member, changes, { at: now, resumed_at: resumed }) {
  const ends = [...changes, { at: now, before: member.judged_state, before_for: member.since_seconds }];
  return ends.flatMap(({ at: end, before: state, before_for: seen = 0 }, index) => {
    const previous = changes[index - 1];
    const start = Math.max(end - seen, previous?.restartedAt ?? previous?.at ?? -Infinity);
    const missed = previous?.after === state ? start - previous.at : 0;
    if (missed < MIN_GAP) return [{ state, start: start - missed, end }];
    if (resumed === null || resumed < start || resumed > end) return [{ state, start, end }];
    return [{ state, start: previous.at, end: resumed - missed }, { state, start: resumed, end }];
  });
}

/** Create the strip of a member. */
export function newStrip() {
  const strip = create("div", "strip");
  strip.role = "img";
  return strip;
}

/** Update the strip of the writes, and say how long they were blocked or unknown. */
export function drawWrites(history) {
  const { recorded, writes } = history;
  const totals = { blocked: length(writes.filter(({ state }) => state === "blocked")), unknown: recorded - length(writes) };
  const texts = Object.entries(totals).filter(([, seconds]) => seconds >= 1)
    .map(([state, seconds]) => `${state} for ${wholeDuration(seconds)}`);
  drawStrip(byId("writes-strip"), writes, history);
  setText(byId("writes-summary"), `Writes in the ${period(history).toLowerCase()}: ${texts.join(", ") || "accepted"}`);
}

/** Update a strip. */
export function drawStrip(strip, spans, history) {
  const { start, end } = history;
  const percent = (seconds) => `${(100 * seconds / (end - start)).toFixed(2)}%`;
  updateChildren(strip, spans, (_, index) => String(index), () => create("i"), (bar, span) => {
    bar.style.right = percent(end - span.end);
    bar.style.width = percent(span.end - span.start);
    setAttribute(bar, "data-state", span.state);
    setAttribute(bar, "title", `${span.state} from ${time(span.start)} to ${span.end === end ? "now" : time(span.end)}`);
  });
  const states = new Set(spans.map(({ state }) => state));
  const totals = Array.from(states, (state) => [state, length(spans.filter((span) => span.state === state))]);
  const texts = [...totals, ["no data", end - start - length(spans)]].filter(([, seconds]) => seconds >= 1)
    .map(([state, seconds]) => `${state} for ${wholeDuration(seconds)}`);
  setAttribute(strip, "aria-label", `${period(history)}: ${texts.join(", ")}`);
}

const length = (spans) => spans.reduce((sum, span) => sum + span.end - span.start, 0);

function period({ start, end }) {
  const minutes = Math.round((end - start) / MINUTE);
  return `Last ${{ 1: "minute", 60: "hour" }[minutes] ?? `${minutes} minutes`}`;
}

/** Name the period, and the colours that the strips have. */
export function drawLegend(history) {
  setText(byId("period"), period(history));
  setAttribute(byId("state-legend"), "data-period", `${period(history)}:`);
  const states = new Set([...history.spans.values()].flat().map(({ state }) => state));
  updateChildren(byId("state-legend"), [...states, "no data"], (state) => state, () => create("li"), (item, state) => {
    setAttribute(item, "data-state", state);
    setText(item, state);
  });
}
