// Shows the status of the demo, and sends the commands of the buttons.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { drawProblem, newProblem, problemKey } from "./problem.js";
import { glyph, list } from "./words.js";

const INTERVAL_MS = 500;
const WRITES = { true: ["accepted", "good"], false: ["not accepted", "bad"], null: ["unknown", "unknown"] };

function draw({ nodes, latest, writes, problems, alerts, links, command, log, actions }) {
  const titles = ["Node", "Role", ...nodes.map((node) => `Reported by ${node.id}`), "Cause a fault"];
  updateChildren(byId("nodes").tHead, [titles], () => "head", () => create("tr"), (row) => {
    updateChildren(row, titles, (title) => title, newTitle, setText);
  });
  updateChildren(byId("nodes").tBodies[0], nodes, (node) => node.id, (node) => newRow(node, actions), drawRow);
  for (const [id, content] of Object.entries(latest)) setText(byId(id), content);
  const [text, level] = WRITES[writes];
  setText(byId("writes"), text);
  setAttribute(byId("writes"), "data-level", level);
  drawProblems(problems);
  drawAlerts(alerts);
  updateChildren(byId("links"), Object.entries(links), ([name]) => name, () => create("a"), (link, [name, url]) => {
    setText(link, name);
    setAttribute(link, "href", url);
  });
  const terms = Object.values(actions).flatMap(({ label, effect, expected }) => [["dt", label], ["dd", `${effect} ${expected}`]]);
  updateChildren(byId("faults"), terms, (_, index) => String(index), ([tag]) => create(tag),
    (element, [, content]) => setText(element, content));
  setText(byId("command"), command);
  updateChildren(byId("log"), log.toReversed(), (_, index) => String(index), () => create("li"), setText);
}

function drawProblems(reported) {
  const items = reported.map(({ problem, stage, reported_by: by }) => ({ ...problem, stage, by }));
  updateChildren(byId("checks"), items.length ? items : [null], (item) => (item ? problemKey(item) : ""),
    (item) => (item ? newProblem(item) : create("li", "", "The sidecars report no problem.")),
    (element, item) => item && drawProblem(element, item, `Reported by ${list(item.by)}.`));
}

function drawAlerts(alerts) {
  const none = alerts ? "No alerts." : "Unknown: Alertmanager is not installed, or does not answer.";
  updateChildren(byId("alerts"), alerts?.length ? alerts : [{ text: none, severity: null }], ({ text }) => text,
    ({ text }) => create("li", "", text), (item, { severity }) => setAttribute(item, "data-severity", severity));
}

function newTitle() {
  const cell = create("th");
  cell.scope = "col";
  return cell;
}

function newRow(node, actions) {
  const row = create("tr");
  const head = create("th");
  const link = create("a", "", node.id);
  const buttons = create("div", "buttons");
  const faults = create("td");
  head.scope = "row";
  link.href = node.page;
  head.append(link);
  for (const [action, { label }] of Object.entries(actions)) {
    const button = create("button", "", label);
    button.type = "button";
    button.setAttribute("aria-label", `${label} ${node.id}`);
    button.addEventListener("click", () => send(`${action} ${node.id}`));
    buttons.append(button);
  }
  faults.append(buttons);
  row.append(head, create("td"), ...node.reports.map(() => create("td", "state")), faults);
  return row;
}

function drawRow(row, node) {
  const [, role, ...cells] = row.children;
  const [buttons] = cells.pop().children;
  setText(role, node.role);
  for (const [index, state] of node.reports.entries()) {
    setAttribute(cells[index], "data-state", state);
    setText(cells[index], `${glyph(state)} ${state}`);
  }
  buttons.lastElementChild.disabled = !node.faulty;
}

async function send(command) {
  const response = await fetch("commands", { method: "POST", body: command });
  await response.text();
}

async function update() {
  let live = true;
  try {
    draw(await (await fetch("status")).json());
  } catch {
    live = false;
  }
  setText(byId("live"), live ? "live" : "stale");
  setAttribute(byId("live"), "data-live", live ? "live" : "stale");
  byId("error").hidden = live;
  setText(byId("error"), live ? "" : "The demo does not answer. Is it still running?");
  setTimeout(update, INTERVAL_MS);
}

for (const [id, command] of [["heal-all", "heal all"], ["drill", "drill"], ["answer", "answer"]]) {
  byId(id).addEventListener("click", () => send(command));
}
update();
