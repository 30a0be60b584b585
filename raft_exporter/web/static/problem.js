// One problem: what is wrong, its effect, and what to do. The sidecar writes these texts.

import { create, setAttribute, setText } from "./dom.js";
import { time, wholeDuration } from "./words.js";

/** Return the problems of a health view, each with its stage, the solved ones last. */
export function staged({ checks, confirming, ending }) {
  const stages = Object.entries({ active: checks, confirming, ending });
  return stages.flatMap(([stage, found]) => found.map((check) => ({ ...check, stage })));
}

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
  const action = create("p");
  const runbook = create("a", "", "Runbook");
  runbook.rel = "noreferrer";
  action.append(create("span"), " ", runbook);
  action.hidden = stage !== "active"; // until it is confirmed, it can end by itself
  item.append(create("strong"), " ", create("span"), action, create("p", "note"));
  return item;
}

/** Update the list item. `seen` is a sentence about who sees the problem. */
export function drawProblem(item, problem, seen) {
  const [summary, effect, action, note] = item.children;
  const [text, runbook] = action.children;
  const solved = problem.stage === "ending";
  setAttribute(item, "data-severity", problem.muted || solved ? null : problem.severity);
  setText(summary, solved ? `Solved: ${problem.summary}` : problem.summary);
  setText(effect, solved ? "" : problem.effect);
  setText(text, problem.action);
  setAttribute(runbook, "href", runbookOf(problem));
  setText(note, solved ? `Its alert ends in ${wholeDuration(problem.ends_in_seconds)}.` : `${since(problem)} ${seen}`.trim());
}

function since(problem) {
  const start = time(Date.now() / 1000 - problem.since_seconds, "short");
  const muted = problem.muted ? ", muted by an override" : "";
  const wait = problem.stage === "confirming" ? ` Confirming: an alert follows in ${wholeDuration(problem.active_in_seconds)}.` : "";
  return `Since ${start}, for ${wholeDuration(problem.since_seconds)}${muted}.${muted ? "" : wait}`;
}
