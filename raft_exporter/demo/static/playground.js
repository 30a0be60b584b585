// Polls the status of the demo, and updates all sections of its page. The status page's modules draw the cluster.

import { drawChart } from "./chart.js";
import { drawControls } from "./controls.js";
import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { drawHead, showConnection } from "./head.js";
import { drawHealth } from "./health.js";
import { json } from "./sidecars.js";
import { drawSummary } from "./summary.js";
import { drawTopology } from "./topology.js";
import { glyph, setNames } from "./words.js";

const INTERVAL_MS = 500;
const byIndex = (_, index) => String(index);

function draw(status) {
  const { nodes, latest, view, chart, alerts, links, command, log, actions } = status;
  if (view) {
    setNames(view.members);
    drawHead(view, "raft-exporter demo");
    drawHealth(view);
    drawSummary(view);
    drawTopology(view);
  }
  drawControls(status);
  drawChart(chart);
  drawReports(nodes);
  drawAlerts(alerts);
  for (const [id, content] of Object.entries(latest)) setText(byId(id), content);
  const urls = [...nodes.map(({ id, page }) => [`Status page of ${id}`, page]), ...Object.entries(links)];
  updateChildren(byId("links"), urls, ([name]) => name, () => create("a"), (link, [name, url]) => {
    setText(link, name);
    setAttribute(link, "href", url);
  });
  const terms = Object.values(actions).flatMap(({ label, effect, expected }) => [["dt", label], ["dd", `${effect} ${expected}`]]);
  updateChildren(byId("faults"), terms, byIndex, ([tag]) => create(tag), (element, [, content]) => setText(element, content));
  setText(byId("command"), command);
  updateChildren(byId("log"), log.toReversed(), byIndex, () => create("li"), setText);
}

function drawReports(nodes) {
  const titles = ["Node", ...nodes.map(({ id }) => `${id}'s sidecar`)];
  updateChildren(byId("nodes").tHead, [titles], () => "head", () => create("tr"), (row) => {
    updateChildren(row, titles, (title) => title, () => create("th"), setText);
  });
  updateChildren(byId("nodes").tBodies[0], nodes, ({ id }) => id, newRow, (row, { reports }) => {
    for (const [index, state] of reports.entries()) {
      setAttribute(row.cells[index + 1], "data-state", state);
      setText(row.cells[index + 1], `${glyph(state)} ${state}`);
    }
  });
}

function newRow({ id, reports }) {
  const row = create("tr");
  row.append(create("th", "", id), ...reports.map(() => create("td", "state")));
  return row;
}

function drawAlerts(alerts) {
  const none = alerts ? "No alerts." : "Unknown: Alertmanager is not installed, or does not answer.";
  byId("no-pager").hidden = alerts !== null;
  updateChildren(byId("alerts"), alerts?.length ? alerts : [{ text: none, severity: null }], ({ text }) => text,
    ({ text }) => create("li", "", text), (item, { severity }) => setAttribute(item, "data-severity", severity));
}

async function update() {
  const status = await json("status");
  setTimeout(update, INTERVAL_MS);
  if (status) draw(status);
  if (!status) showConnection("The demo does not answer. Is it still running?");
  else showConnection(status.view ? "" : "No sidecar answers yet.");
}

update();
