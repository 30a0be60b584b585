// The connection to the sidecar's event stream. It reconnects by itself.

import { isRefused, json } from "./sidecars.js";

const RETRY_MS = 1000;
const TIMEOUT_MS = 5000;
const STALE_MS = 3000;
const CONNECT_MS = 1000;
const POLL_MS = 10000;
const SILENT = "does not answer";
const UNREACHABLE = "is unreachable";
const REFUSES = "refuses access, for example because the password has changed. Reload the status page to sign in again";

/**
 * Call `on[kind](content)` for each message. Twice a second, call `on.state(live, age, problem)`: whether the page is
 * up to date, the milliseconds since the last message (null: none yet), and why the page is not up to date.
 * A hidden page only polls the state of the cluster, for the title and the icon of its tab.
 */
export function follow(on) {
  let source = null;
  let lastMessageAt = null;
  let openedAt = 0;
  let retryAt = 0;
  let shownAt = performance.now();
  /** How the last connection has ended. It stays during the next attempt, so that the text does not flicker. */
  let problem = SILENT;

  function open() {
    openedAt = performance.now();
    source = new EventSource("api/v1/stream");
    for (const kind of ["hello", "cluster", "journal", "news"]) {
      source.addEventListener(kind, (event) => {
        lastMessageAt = performance.now();
        problem = SILENT;
        on[kind](JSON.parse(event.data));
      });
    }
    source.onerror = () => {
      // This state means that there was an answer. A stream hides its status, so another request must show a refusal.
      if (source.readyState === EventSource.CLOSED) json("api/v1/uptime");
      problem = UNREACHABLE;
      close(RETRY_MS);
    };
  }

  function close(pause) {
    source?.close();
    source = null;
    retryAt = performance.now() + pause;
  }

  const ageAt = (now) => (lastMessageAt === null ? null : now - lastMessageAt);

  async function poll() {
    if (!document.hidden) return;
    const view = await json("api/v1/cluster");
    if (!document.hidden) return;
    if (view) {
      lastMessageAt = performance.now();
      on.cluster(view);
    }
    on.state(view !== null, ageAt(performance.now()), isRefused() ? REFUSES : UNREACHABLE);
  }

  function check() {
    const now = performance.now();
    // A browser allows six connections per host for all tabs: hidden pages disconnect.
    if (document.hidden) {
      if (source) close(0);
      return;
    }
    // If the sidecar is frozen or its host is down, the connection stays open without messages.
    if (source && now - Math.max(lastMessageAt ?? 0, openedAt) > TIMEOUT_MS) {
      problem = SILENT;
      close(0);
    }
    if (!source && now >= retryAt && !isRefused()) open();
    const age = ageAt(now);
    const live = age !== null && age < STALE_MS;
    if (live || now - shownAt > CONNECT_MS) on.state(live, age, isRefused() ? REFUSES : problem);
  }

  document.addEventListener("visibilitychange", () => {
    shownAt = performance.now();
    check();
  });
  setInterval(check, 500);
  setInterval(poll, POLL_MS);
  poll();
  check();
}
