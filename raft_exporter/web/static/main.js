// Connects to the sidecar's event stream and updates all sections of the page.

import { drawConnectivity } from "./connectivity.js";
import { change, drawDialog, setUpDialog } from "./dialog.js";
import { byId, setText } from "./dom.js";
import { addEvents, eventsSince, resetEvents } from "./events.js";
import { drawHead, showConnection } from "./head.js";
import { drawBlindSpots, drawHealth } from "./health.js";
import { drawWrites, HOUR, historyOf } from "./history.js";
import { drawLastContact } from "./last_contact.js";
import { drawMembers } from "./members.js";
import { drawOverrides, setUpOverrides } from "./overrides.js";
import { findSidecars } from "./sidecars.js";
import { follow } from "./stream.js";
import { drawSummary } from "./summary.js";
import { drawTopology } from "./topology.js";
import { setNames, wholeDuration } from "./words.js";

let reasons = {};
let version = null;
/** Whether an error has interrupted the last update, so that parts of the page show older data. */
let isBroken = false;

function draw(view) {
  isBroken = true;
  try {
    drawSections(view);
    isBroken = false;
  } finally {
    if (isBroken) showBroken();
  }
}

const showBroken = () =>
  showConnection("Stale: the status page failed to show the latest data. Reload it, or run raft-exporter status.", "Not up to date");

function drawSections(view) {
  setNames(view.members);
  const history = historyOf(view, eventsSince(view.at - HOUR));
  drawHead(view, view.cluster);
  drawWrites(history);
  drawHealth(view);
  drawSummary(view);
  drawTopology(view);
  drawMembers(view, history, reasons, change);
  drawConnectivity(view, reasons);
  drawLastContact(view);
  drawOverrides(view, change);
  drawDialog(view);
  drawBlindSpots(view);
  setText(byId("version"), `raft-exporter ${view.version}`);
}

function start(hello) {
  reasons = hello.reasons;
  setUpOverrides(hello);
  setUpDialog(hello);
  // Another version of the sidecar needs its own page. An open dialog delays the reload.
  if (version !== null && version !== hello.version && !byId("change").open) location.reload();
  version ??= hello.version;
}

function showAge(live, age, problem) {
  if (live && isBroken) showBroken();
  else if (live) showConnection("");
  else if (age === null) showConnection(`Not connected: the sidecar ${problem}.`);
  else showConnection(`Stale: the sidecar ${problem}. This data is ${coarse(age)} old.`);
}

// In steps of 5 s, then of 1 min: screen readers announce each change.
const coarse = (age) => wholeDuration(age < 60000 ? Math.max(Math.floor(age / 5000) * 5, 3) : Math.floor(age / 60000) * 60);

change.draw = draw;

await findSidecars();
follow({ hello: start, cluster: draw, journal: resetEvents, news: addEvents, state: showAge });
