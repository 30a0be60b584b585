// One block: what is wrong, its effect, what to do, and the related problems. The sidecar writes these texts.

import { create, setAttribute, setText, updateChildren } from "./dom.js";
import { time, wholeDuration } from "./words.js";

const LABELS = { critical: "Critical", warning: "Warning", confirming: "Confirming", muted: "Muted", ending: "Resolved" };

/** Return the section of the runbook: under the address of this page, or else at the sidecar. */
function runbookOf({ runbook_url: url }) {
  const own = document.querySelector("link[rel=help]")?.getAttribute("href");
  return own ? `${own}${new URL(url).hash}` : url;
}

/** Identify a problem across updates. */
export const problemKey = ({ stage, check, peer }) => `${stage} ${check} ${peer ?? ""}`;

/** Create the list item of a problem. */
export function newProblem({ stage }) {
  const item = create("li");
  const top = create("p", "top");
  const action = create("p", "action");
  top.append(create("span", "label"), " ", create("span", "note"));
  action.append(create("b", "", "First step:"), " ", create("span"), " ", newLink());
  action.hidden = stage !== "active"; // until it is confirmed, it can end by itself
  item.append(top, " ", create("strong"), " ", create("p", "effect"), " ", action, " ", create("div", "related"));
  return item;
}

function newLink() {
  const link = create("a", "", "Runbook");
  link.rel = "noreferrer";
  return link;
}

/** Update the list item. `seen` is a sentence about who sees the problem. */
export function drawProblem(item, problem, seen) {
  const [top, title, text, action, related] = item.children;
  const kind = kindOf(problem);
  setAttribute(item, "data-severity", kind);
  item.toggleAttribute("data-waits", problem.notifies_in_seconds > 0);
  setText(top.firstElementChild, kind === problem.severity && problem.notifies_in_seconds > 0 ? "Waiting" : problem.label ?? LABELS[kind] ?? kind);
  setText(top.lastElementChild, times(problem));
  setText(title, problem.title || problem.summary);
  setText(text, kind === "ending" ? "" : `${problem.text} ${seen}`.trim());
  drawLine(action, problem.action, problem);
  // Both ends of a broken link have a problem, with the same summary.
  const lines = (problem.related ?? []).filter((each, index, all) => all.findIndex(({ summary }) => summary === each.summary) === index);
  updateChildren(related, lines, problemKey, newLine, (line, each) => {
    const differs = kindOf(each) !== kind && (each.muted || each.stage === "confirming");
    drawLine(line, differs ? `${each.summary} (${kindOf(each)})` : each.summary, each);
  });
}

function kindOf({ stage, muted, severity }) {
  if (stage === "ending") return stage;
  if (muted) return "muted";
  return stage === "active" ? severity : stage;
}

function newLine({ stage }) {
  const line = create("p");
  line.append(create("span"), " ", newLink());
  line.lastElementChild.hidden = stage !== "active";
  return line;
}

function drawLine(line, text, problem) {
  setText(line.querySelector("span"), text);
  setAttribute(line.lastElementChild, "href", runbookOf(problem));
}

function times(problem) {
  if (problem.stage === "ending") return `alert ends in ${wholeDuration(problem.ends_in_seconds)}`;
  const since = `since ${time(Date.now() / 1000 - problem.since_seconds, "short")} (${wholeDuration(problem.since_seconds)})`;
  if (problem.muted) return `by ${problem.mutedBy}, ${since}`;
  const wait = problem.notifies_in_seconds ?? 0;
  if (problem.stage === "confirming") return `${since}, alert in ${wholeDuration(Math.max(problem.active_in_seconds, wait))}`;
  if (!wait) return problem.alerted_seconds ? `${since}, alerting for ${wholeDuration(problem.alerted_seconds)}` : since;
  return `${since}, may be a restart: ${problem.severity === "critical" ? "pages" : "ticket"} in ${wholeDuration(wait)}`;
}
