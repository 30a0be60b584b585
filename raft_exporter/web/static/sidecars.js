// Requests to the sidecar, and the status pages of the other members.

const TIMEOUT_MS = 2000;
/** The pause before a failed request is repeated. */
export const RETRY_MS = 3000;
/** The timeout of a request that nothing waits for. A phone can have a slow connection. */
export const LONG_TIMEOUT_MS = 20000;
let pages = new Map();

/** Return the URL of a member's status page, null if it is unknown. */
export const pageOf = (id) => pages.get(id) ?? null;

/** Ask the sidecar for the status pages. If that fails, keep asking in the background. */
export async function findSidecars(timeout = TIMEOUT_MS) {
  const groups = await json("sd", timeout);
  if (!groups) setTimeout(findSidecars, RETRY_MS, LONG_TIMEOUT_MS);
  pages = new Map(groups?.map(({ targets, labels }) => [labels.__meta_raft_peer, `${labels.__scheme__}://${targets[0]}/`]));
}

/** Return the JSON at a URL, null if the request fails. */
export async function json(url, timeout = TIMEOUT_MS) {
  try {
    const response = await fetch(url, { cache: "no-store", signal: AbortSignal.timeout(timeout) });
    return response.ok ? await response.json() : null;
  } catch {
    return null;
  }
}
