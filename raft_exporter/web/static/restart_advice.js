// The line of the Override dialog that says whether a member may be restarted now.

import { byId, setAttribute, setText } from "./dom.js";
import { json } from "./sidecars.js";
import { nameOf } from "./words.js";

const PAUSE_MS = 500;
const line = byId("restart");

/**
 * Ask the sidecar again and again, until `signal` aborts. An answer stays only until the next request ends or times out,
 * so a yes is at most a few seconds old.
 */
export async function followRestartAdvice(peer, signal) {
  const asking = () => show("unknown", `Asking whether ${nameOf(peer)} can be restarted.`);
  asking();
  // The browser slows down the timers of a hidden tab, so its last answer can be minutes old.
  document.addEventListener("visibilitychange", asking, { signal });
  while (!signal.aborted) {
    if (!document.hidden) {
      const advice = await json(`api/v1/safe-to-restart/${encodeURIComponent(peer)}`);
      if (signal.aborted) return;
      if (!advice) show("unknown", `Do not restart ${nameOf(peer)} now. The sidecar gives no answer.`);
      else if (advice.safe) show("yes", `${advice.name} can be restarted now. ${advice.unchecked}`.trim());
      else show("no", `Do not restart ${advice.name} now. ${advice.reasons.join(" ")}`);
    }
    await new Promise((done) => setTimeout(done, PAUSE_MS));
  }
}

function show(answer, text) {
  setAttribute(line, "data-answer", answer);
  setText(line, text);
}
