// The buttons that cause and end faults.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";

let chosen = null;

/** Send a command, and ignore a failure: the next poll shows whether the demo has ended. */
const send = (command) => fetch("commands", { method: "POST", body: command }).then((answer) => answer.text(), () => "");

/** Update the main button, the choice of a node, and the buttons for that node. */
export function drawControls(status) {
  const { nodes, offer, actions } = status;
  const node = nodes.find(({ id }) => id === chosen) ?? nodes.find(({ fault }) => fault) ?? nodes[0];
  const choose = (id) => {
    chosen = id ?? chosen;
    drawControls(status);
  };
  drawButton(byId("offer"), offer.label, offer.command);
  drawButton(byId("drill"), "Start a drill", nodes.every((each) => !each.fault && each.actions.length) ? "drill" : "");
  byId("drawing").onclick = ({ target }) => choose(target.closest(".node")?.dataset.key);
  updateChildren(byId("choice"), nodes, ({ id }) => id, newChoice, ({ children: [radio, text] }, each) => {
    radio.checked = each === node;
    radio.onchange = () => choose(each.id);
    setText(text, each.fault ? `${each.id}: ${each.fault}` : each.id);
  });
  updateChildren(byId("actions"), Object.entries(actions), ([name]) => name, () => create("button"), (button, [name, { label, effect }]) => {
    drawButton(button, label, node.actions.includes(name) ? `${name} ${node.id}` : "");
    setAttribute(button, "aria-label", `${label} ${node.id}`);
    setAttribute(button, "title", effect);
  });
}

function drawButton(button, label, command) {
  setText(button, label);
  button.disabled = !command;
  // The second click of a double click could hit the next command, such as a new fault after "Heal all nodes".
  button.onclick = ({ detail: clicks }) => clicks > 1 || send(command);
}

function newChoice() {
  const label = create("label");
  label.append(Object.assign(create("input"), { type: "radio", name: "node" }), create("span"));
  return label;
}
