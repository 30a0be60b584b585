// A drawing of the members on a ring, with the leader and the links between them.

import { byId, create, createSvg, setAttribute, setAttributes, setText, updateChildren } from "./dom.js";
import { glyph, shortened } from "./words.js";

const CENTER = { x: 200, y: 145 };
/** A larger cluster has small dots, only the name of the leader, and only its broken links. */
const MAX_NAMED = 9;
/** A larger cluster has smaller dots, and no lines to members that are not online. */
const MAX_SMALL = 5;
const FAILED = new Set(["suspect", "stalled", "recovering", "offline"]);
const LINKS = { ok: "connected", broken: "broken link", down: "member not online", unknown: "unknown" };

/** Update the drawing. It shows the detected states: an override does not change what works. */
export function drawTopology(view) {
  const { members, health } = view;
  const large = members.length > MAX_NAMED;
  const names = shortened(members.map(({ name }) => name), members.length <= 3 ? 22 : members.length <= 7 ? 14 : 11);
  const nodes = members.map((member, index) => ({
    member, name: names[index], leads: member.id === health.leader, ...place(index, members.length),
  }));
  const reporters = new Map(view.reporters.map((reporter) => [reporter.id, reporter]));
  const links = nodes.flatMap((from, index) => nodes.slice(index + 1).map((to) => (
    { from, to, kind: kindOf(from.member, to.member, reporters, view.thresholds_seconds.suspect_after) }
  ))).filter(({ kind }) => (large ? kind === "broken" : kind !== "down" || members.length <= MAX_SMALL));

  const drawing = byId("drawing");
  const [lines, dots] = drawing.children;
  updateChildren(lines, links, ({ from, to }) => `${from.member.id} ${to.member.id}`,
    () => group("title", "path", "circle", "path"), drawLink);
  updateChildren(dots, nodes, ({ member }) => member.id, () => group("title", "circle", "circle", "text", "text", "text"),
    (element, node) => drawNode(element, node, large ? Math.min(10, 260 / members.length) : members.length > MAX_SMALL ? 16 : 20));
  const sentences = [...nodes.map(nodeText), ...links.filter(({ kind }) => kind === "broken").map(linkText)];
  setAttribute(drawing, "aria-label", sentences.join(" "));
  drawing.toggleAttribute("hidden", members.length === 0);
  byId("no-members").hidden = members.length > 0;
  const kinds = Object.keys(LINKS).filter((kind) => links.some((link) => link.kind === kind));
  updateChildren(byId("link-legend"), kinds, (kind) => kind, (kind) => create("li", "", LINKS[kind]),
    (item, kind) => setAttribute(item, "data-link", kind));
}

/** Return the state of a link. A sidecar runs on while its node is down, so its contacts alone do not prove a link. */
function kindOf(one, other, reporters, maxAge) {
  const states = [one.judged_state, other.judged_state];
  const sights = [[one, other], [other, one]].map(([from, to]) => {
    const reporter = reporters.get(from.id);
    const seen = reporter?.sees[to.id]?.seen;
    // An isolated node is not credible about the other members, but it knows that it does not reach them.
    return reporter?.credible || (seen === false && reporter.age_seconds < maxAge) ? seen : undefined;
  });
  if (states.some((state) => FAILED.has(state))) return "down";
  if (sights.includes(false)) return "broken";
  return sights.includes(true) && !states.includes("unknown") ? "ok" : "unknown";
}

function place(index, count) {
  if (count === 1) return { ...CENTER, y: CENTER.y - 12, above: false };
  if (count === 2) return { x: CENTER.x + (index ? 100 : -100), y: CENTER.y - 12, above: false };
  const angle = 2 * Math.PI * index / count;
  // A ring with an odd count has no member at its lowest point: stretch it to the full height.
  const lowest = count % 2 ? Math.cos(Math.PI / count) : 1;
  const down = (1 - Math.cos(angle)) / (1 + lowest);
  return { x: CENTER.x + (count === 3 ? 116 : 142) * Math.sin(angle), y: 64 + 162 * down, above: down < 0.45 };
}

function group(...tags) {
  const element = createSvg("g");
  element.append(...tags.map(createSvg));
  return element;
}

const linkText = ({ from, to, kind }) => `${from.member.name} to ${to.member.name}: ${LINKS[kind]}.`;

function drawLink(element, link) {
  const { from, to, kind } = link;
  const [title, line, disc, cross] = element.children;
  const [x, y] = [(from.x + to.x) / 2, (from.y + to.y) / 2];
  setAttribute(element, "data-link", kind);
  setText(title, linkText(link));
  setAttributes(line, { class: "line", d: `M${from.x} ${from.y}L${to.x} ${to.y}` });
  setAttributes(disc, { class: "cut", cx: x, cy: y, r: 10 });
  setAttributes(cross, { class: "cut", d: `M${x - 4} ${y - 4}l8 8m0 -8l-8 8` });
}

function caption({ member, leads }) {
  const state = member.sealed ? "sealed" : member.judged_state !== "online" && member.judged_state;
  const suffrage = member.removed ? "removed" : member.suffrage !== "voter" && "non-voter";
  return [leads && "leader", suffrage, state].filter(Boolean).join(", ");
}

const nodeText = (node) => `${node.member.name}: ${caption(node) || "online"}.`;

function drawNode(element, node, radius) {
  const { member, x, y, above, leads } = node;
  const [title, ring, dot, symbol, name, note] = element.children;
  const state = member.judged_state;
  const small = radius <= 10;
  const text = caption(node);
  const top = above ? -radius - (text ? 28 : 12) : radius + 22;
  const classes = ["node", leads && "leader", (member.suffrage !== "voter" || member.removed) && "no-vote"];
  setAttributes(element, { class: classes.filter(Boolean).join(" "), "data-state": state, transform: `translate(${x} ${y})` });
  setText(title, nodeText(node));
  setAttributes(ring, { class: "ring", r: radius + (small ? 3 : 5) });
  setAttributes(dot, { class: "dot", r: radius });
  setAttributes(symbol, { class: "symbol" });
  setText(symbol, small ? "" : state === "online" ? "✓" : glyph(state));
  setAttributes(name, { class: "name", y: top });
  setText(name, small && !leads ? "" : node.name);
  setAttributes(note, { class: "caption", y: top + 15 });
  setText(note, small && !leads ? "" : text);
}
