// The head of the page: which cluster this is, and its state in one word.

import { byId, setAttribute, setText } from "./dom.js";
import { nameOf } from "./words.js";

/** The systems whose name is not their capitalized key. The kinds json and prometheus name no system. */
const SYSTEMS = {
  openbao: "OpenBao", rqlite: "rqlite", seaweedfs: "SeaweedFS", orchestrator: "orchestrator", json: "Raft", prometheus: "Raft",
};
const WORDS = {
  ok: "Healthy", warning: "Warning", critical: "Critical", unknown: "Unknown", confirming: "Confirming a problem",
  muted: "Problem muted",
};

/** Update the head and the title. `name` is empty if the sidecar does not know the name of the cluster. */
export function drawHead({ node, members, health, version }, name) {
  const key = node.system ?? "raft";
  const system = `${SYSTEMS[key] ?? `${key.charAt(0).toUpperCase()}${key.slice(1)}`} cluster`;
  const size = members.length === 1 ? "1 member" : `${members.length || "no known"} members`;
  setText(byId("cluster"), name || system);
  setText(byId("system"), name ? `${system}, ${size},` : `${size},`);
  setText(byId("node"), `seen from ${nameOf(node.id) ?? "this sidecar"}`);
  setText(byId("version"), `raft-exporter ${version}`);
  showStatus(health.headline);
}

/** Show that the state is unknown, because the data is old. */
export const showStale = () => showStatus("unknown");

function showStatus(status) {
  setText(byId("status"), WORDS[status]);
  setAttribute(byId("status"), "data-severity", status);
  document.title = `${WORDS[status]}: ${byId("cluster").textContent}`;
}
