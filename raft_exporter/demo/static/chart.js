// The chart of the client's writes, with marks for the fault, its detection, the page and the repair.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { wholeDuration } from "./words.js";

const LABELS = { fault: "Fault", detected: "Detected", paged: "Paged", healed: "Healed" };

/** Update the chart. */
export function drawChart({ start, end, spans, marks }) {
  const percent = (seconds) => `${(100 * seconds / (end - start)).toFixed(2)}%`;
  const count = (committed) => spans.reduce((sum, span) => sum + (span.committed === committed ? span.writes : 0), 0);
  setText(byId("chart-start"), `${wholeDuration(end - start)} ago`);
  setText(byId("committed"), `${count(true)} committed`);
  setText(byId("failed"), `${count(false)} failed`);
  updateChildren(byId("spans"), spans, (_, index) => String(index), () => create("i"), (bar, span) => {
    bar.style.left = percent(span.start - start);
    // The latest result holds until the next write ends.
    bar.style.width = percent((span === spans.at(-1) ? end : span.end) - span.start);
    setAttribute(bar, "data-state", span.committed ? "online" : "offline");
  });

  // Only the latest fault has marks, each kind once.
  const latest = marks.slice(Math.max(marks.findLastIndex(({ kind }) => kind === "fault"), 0));
  const shown = Array.from(Map.groupBy(latest, ({ kind }) => kind).values(), ([first]) => first);
  const fault = shown.find(({ kind }) => kind === "fault");
  updateChildren(byId("marks"), shown, ({ kind }) => kind, newMark, (item, mark) => {
    const after = fault && mark !== fault ? ` after ${(mark.at - fault.at).toFixed(1)} s` : "";
    item.style.left = percent(mark.at - start);
    setAttribute(item, "data-kind", mark.kind);
    setAttribute(item, "data-side", mark.at - start < (end - start) / 2 ? "right" : "left");
    setText(item.firstElementChild, `${LABELS[mark.kind]}${after}`);
  });
}

function newMark() {
  const item = create("li");
  item.append(create("span"));
  return item;
}
