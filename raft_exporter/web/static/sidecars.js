// Requests to the sidecar, and the status pages of the other members.

const TIMEOUT_MS = 2000;
/** The pause before a failed request is repeated. */
export const RETRY_MS = 3000;
/** The timeout of a request that nothing waits for. A phone can have a slow connection. */
export const LONG_TIMEOUT_MS = 20000;
let pages = new Map();
let refused = false;

/** Return the URL of a member's status page, null if it is unknown. */
export const pageOf = (id) => pages.get(id) ?? null;

/** Ask the sidecar for the status pages. If that fails, keep asking in the background. */
export async function findSidecars(timeout = TIMEOUT_MS) {
  const groups = await json("sd", timeout);
  if (!groups) setTimeout(findSidecars, RETRY_MS, LONG_TIMEOUT_MS);
  pages = new Map(groups?.map(({ targets, labels }) => [labels.__meta_raft_peer, `${labels.__scheme__}://${targets[0]}/`]));
}

/** Return whether the sidecar has refused this browser, for example because its password has changed. */
export const isRefused = () => refused;

/** Return the JSON at a URL, null if the request fails. After a refusal, no request is sent until the page is reloaded. */
export async function json(url, timeout = TIMEOUT_MS) {
  if (refused) return null;
  const { status, content } = await ask(url, timeout);
  refused ||= status === 401 || status === 403;
  return status === 200 ? content : null;
}

/** Send a request. Return the `status` of its answer, null without one, and its `content`, null if that is not JSON. */
export async function ask(url, timeout, options = {}) {
  // With this header, the sidecar does not make the browser ask for another password.
  const headers = { "X-Requested-With": "status-page", ...options.headers };
  const response = await fetch(url, { ...options, headers, cache: "no-store", signal: AbortSignal.timeout(timeout) }).catch(() => null);
  return { status: response?.status ?? null, content: (await response?.json().catch(() => null)) ?? null };
}
