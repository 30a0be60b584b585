// The name of the cluster, and the status pages of the other members.

const TIMEOUT_MS = 2000;
let pages = new Map();

/** Return the URL of a member's status page, null if it is unknown. */
export const pageOf = (id) => pages.get(id) ?? null;

/** Ask the sidecar for both. Return the name of the cluster, empty if it has none. */
export async function findSidecars() {
  const [configuration, groups] = await Promise.all([json("api/v1/configuration"), json("sd")]);
  pages = new Map(groups?.map(({ targets, labels }) => [labels.__meta_raft_peer, `${labels.__scheme__}://${targets[0]}/`]));
  return configuration?.cluster.name ?? "";
}

/** Return the JSON at a URL, null if the request fails. */
export async function json(url) {
  try {
    const response = await fetch(url, { cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MS) });
    return response.ok ? await response.json() : null;
  } catch {
    return null;
  }
}
