// The head of the page and its tab: which cluster this is, whether it accepts writes, and whether the page is up to date.

import { byId, setAttribute, setText } from "./dom.js";
import { nameOf } from "./words.js";

/** The systems whose name is not their capitalized key. The kinds json and prometheus name no system. */
const SYSTEMS = {
  openbao: "OpenBao", rqlite: "rqlite", seaweedfs: "SeaweedFS", orchestrator: "orchestrator", json: "Raft", prometheus: "Raft",
};
/** The text and the icon of each status. Some texts have a symbol, because not all browsers update the icon. */
const STATUSES = {
  ok: ["Healthy", "plain"],
  confirming: ["Confirming a problem", "plain"],
  muted: ["Problem muted", "plain"],
  warning: ["Warning", "plain"],
  risk: ["▲ At risk", "risk"],
  doubt: ["? Writes may be blocked", "risk"],
  blocked: ["✕ Writes blocked", "blocked"],
  unknown: ["Unknown", "unknown"],
  stale: ["Not connected", "unknown"],
};

/** Split "critical" by the effect on writes. With probes alone, `writes` is always null, but the sidecar has no doubt. */
function statusOf({ headline, writes, unknown }) {
  if (writes === false) return "blocked";
  if (headline === "critical") return writes === null && unknown ? "doubt" : "risk";
  return headline || "unknown";
}

/** Update the head and the title. `name` is empty if the sidecar does not know the name of the cluster. */
export function drawHead({ node, members, health }, name) {
  const key = node.system ?? "raft";
  const system = `${SYSTEMS[key] ?? `${key.charAt(0).toUpperCase()}${key.slice(1)}`} cluster`;
  const size = members.length === 1 ? "1 member" : `${members.length || "no known"} members`;
  setText(byId("cluster"), name || system);
  setText(byId("system"), name ? `${system}, ${size},` : `${size},`);
  setText(byId("node"), `seen from ${nameOf(node.id) ?? "this sidecar"}`);
  showStatus(statusOf(health));
}

/** Show why the page is not up to date. `problem` is empty if it is. */
export function showConnection(problem) {
  const state = problem ? "stale" : "live";
  setAttribute(document.body, "data-live", state);
  setAttribute(byId("live"), "data-live", state);
  setText(byId("live"), state);
  byId("stale").hidden = !problem;
  setText(byId("stale"), problem);
  if (problem) showStatus("stale");
}

function showStatus(status) {
  const [text, icon] = STATUSES[status];
  setText(byId("status"), text);
  setAttribute(document.body, "data-status", status);
  setAttribute(document.querySelector("link[rel=icon]"), "href", byId("icons").content.getElementById(icon).getAttribute("href"));
  document.title = `${text}: ${byId("cluster").textContent}`;
}
