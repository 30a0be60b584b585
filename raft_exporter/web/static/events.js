// The event log: the latest events as a list, and those of the last hour for the strips.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { json, LONG_TIMEOUT_MS, RETRY_MS } from "./sidecars.js";
import { time } from "./words.js";

const FIRST_SHOWN = 8;
const MORE_SHOWN = 50;
const MAX_KEPT = 2000;
const MAX_FETCHED = 1000;
const MAX_ANNOUNCED = 5;
let entries = [];
let shown = FIRST_SHOWN;
/** The event whose predecessors the page has asked for. */
let requested = null;

/** Replace all events. A restarted sidecar may number its events from the beginning. */
export function resetEvents(events) {
  entries = events.entries;
  byId("incomplete").hidden = true;
  draw();
}

/** Add new events, and announce them to screen readers. */
export function addEvents(events) {
  entries = [...entries, ...events.entries].slice(-MAX_KEPT);
  draw();
  const latest = events.entries.slice(-MAX_ANNOUNCED).map((entry) => entry.text.replace(/\.?$/, "."));
  if (latest.length) setText(byId("announcement"), latest.join(" "));
}

/** Return the known events, oldest first. If they begin after this Unix time, fetch older ones for the next call. */
export function eventsSince(since) {
  const [oldest] = entries;
  if (oldest !== requested && oldest?.id > 1 && oldest.at > since && entries.length < MAX_KEPT) {
    requested = oldest;
    fetchBefore(oldest);
  }
  return entries;
}

/** Fetch the events before the oldest one. After a failure, let a later `eventsSince` ask again. */
async function fetchBefore(oldest) {
  const older = await json(`api/v1/events?before=${oldest.id}&limit=${MAX_FETCHED}`, LONG_TIMEOUT_MS);
  if (entries[0] !== oldest) return;
  byId("incomplete").hidden = older !== null;
  if (older) {
    entries = [...older.entries, ...entries];
    draw();
  } else {
    setTimeout(() => {
      if (requested === oldest) requested = null;
    }, RETRY_MS);
  }
}

function draw() {
  const items = entries.length ? entries.slice(-shown).reverse() : [null];
  byId("more-events").hidden = entries.length <= shown;
  updateChildren(byId("events"), items, (entry) => String(entry?.id ?? ""), newItem, (item, entry) => {
    if (!entry) return;
    const [at, text] = item.children;
    setText(at, time(entry.at));
    setAttribute(at, "datetime", new Date(entry.at * 1000).toISOString());
    setText(text, entry.text);
    setAttribute(text, "data-state", entry.after ?? null);
  });
}

function newItem(entry) {
  const item = create("li", "", entry ? "" : "No events yet.");
  if (entry) item.append(create("time"), create("span"));
  return item;
}

byId("more-events").addEventListener("click", () => {
  shown += MORE_SHOWN;
  draw();
});
