// The latest events, newest first.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { glyph, time } from "./words.js";

const MAX_SHOWN = 200;
const MAX_ANNOUNCED = 5;
let entries = [];

/** Replace all events. A restarted sidecar may number its events from the beginning. */
export function resetEvents(events) {
  entries = events.entries;
  draw();
}

/** Add new events, and announce them to screen readers. */
export function addEvents(events) {
  entries = [...entries, ...events.entries].slice(-MAX_SHOWN);
  draw();
  const latest = events.entries.slice(-MAX_ANNOUNCED).map((entry) => entry.text.replace(/\.?$/, "."));
  if (latest.length) setText(byId("announcement"), latest.join(" "));
}

function draw() {
  const items = entries.length ? entries.toReversed() : [null];
  updateChildren(byId("events"), items, (entry) => String(entry?.id ?? ""), newItem, (item, entry) => {
    if (!entry) return;
    const [at, text] = item.children;
    setText(at, time(entry.at));
    setAttribute(at, "datetime", new Date(entry.at * 1000).toISOString());
    setText(text, entry.after ? `${glyph(entry.after)} ${entry.text}` : entry.text);
  });
}

function newItem(entry) {
  const item = create("li", "", entry ? "" : "No events yet.");
  if (entry) item.append(create("time"), create("span"));
  return item;
}
