// The head of the page and its tab: which cluster this is, whether it accepts writes, and whether the page is up to date.

import { byId, setAttribute, setText } from "./dom.js";
import { nameOf } from "./words.js";

/** The systems whose name is not their capitalized key. The kinds json and prometheus name no system. */
const SYSTEMS = {
  openbao: "OpenBao", rqlite: "rqlite", seaweedfs: "SeaweedFS", orchestrator: "orchestrator", json: "Raft", prometheus: "Raft",
};
/** The text and the icon of each effect. */
const EFFECTS = {
  healthy: ["✓ Healthy", "plain"],
  needs_attention: ["! Needs attention", "plain"],
  restarting: ["↻ Restarting", "plain"],
  at_risk: ["▲ At risk", "risk"],
  writes_blocked: ["✕ Writes blocked", "blocked"],
  unknown: ["? Unknown", "unknown"],
  suspected: ["? Writes may be blocked", "risk"],
  stale: ["Not connected", "unknown"],
};

/** Update the head and the title. `name` is empty if the sidecar does not know the name of the cluster. */
export function drawHead({ node, members, health }, name) {
  const key = node.product ?? node.system ?? "raft";
  const system = `${SYSTEMS[key] ?? `${key.charAt(0).toUpperCase()}${key.slice(1)}`} cluster`;
  const size = members.length === 1 ? "1 member" : `${members.length || "no known"} members`;
  setText(byId("cluster"), name || system);
  setText(byId("system"), name ? `${system}, ${size},` : `${size},`);
  setText(byId("node"), `seen from ${nameOf(node.id) ?? "this sidecar"}`);
  // A sidecar that is alone can't judge the cluster, but it knows the writes through its own server.
  if (health.alone && health.failed_writes) showEffect("writes_blocked", `✕ Writes through ${health.failed_writes.through} fail`);
  else showEffect(health.suspected ? "suspected" : health.effect || "unknown");
}

/** Show why the page is not up to date. `problem` is empty if it is. `badge` replaces the words "Not connected". */
export function showConnection(problem, badge) {
  const state = problem ? "stale" : "live";
  setAttribute(document.body, "data-live", state);
  setAttribute(byId("live"), "data-live", state);
  setText(byId("live"), state);
  byId("stale").hidden = !problem;
  setText(byId("stale"), problem);
  if (problem) showEffect("stale", badge);
}

function showEffect(effect, text = EFFECTS[effect][0]) {
  const icon = EFFECTS[effect][1];
  setText(byId("status"), text);
  setAttribute(document.body, "data-effect", effect);
  setAttribute(document.querySelector("link[rel=icon]"), "href", byId("icons").content.getElementById(icon).getAttribute("href"));
  document.title = `${text}: ${byId("cluster").textContent}`;
}
