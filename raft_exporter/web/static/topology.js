// A drawing of the members on a ring, with the leader and the links between them.

import { byId, create, createSvg, setAttribute, setAttributes, setText, updateChildren } from "./dom.js";
import { drawnState, glyph, shortened } from "./words.js";

const CENTER = { x: 200, y: 145 };
/** A larger cluster has small dots, only the name of the leader, and only its broken links. */
const MAX_NAMED = 9;
/** A larger cluster has smaller dots, and no lines to members that are not online. */
const MAX_SMALL = 5;
const FAILED = new Set(["suspect", "stalled", "recovering", "offline"]);
const LINKS = { ok: "connected", broken: "can't connect", silent: "no answer", down: "member not online", unknown: "unknown" };
const KINDS = { connected: "ok", no_answer: "silent", refused: "broken", no_connection: "broken" };
const isFault = ({ kind }) => kind === "broken" || kind === "silent";

/** Update the drawing. It shows the detected states: an override does not change what works. */
export function drawTopology(view) {
  const { members, health } = view;
  const large = members.length > MAX_NAMED;
  const names = shortened(members.map(({ name }) => name), members.length <= 3 ? 22 : members.length <= 7 ? 14 : 11);
  const nodes = members.map((member, index) => ({
    member, name: names[index], leads: member.id === health.leader, ...place(index, members.length),
  }));
  const reporters = new Map(view.reporters.map((reporter) => [reporter.id, reporter]));
  const links = nodes.flatMap((one, index) => nodes.slice(index + 1).flatMap((other) => linksBetween(one, other, reporters)))
    .filter((link) => (large ? isFault(link) : link.kind !== "down" || members.length <= MAX_SMALL));
  const radius = large ? Math.min(10, 260 / members.length) : members.length > MAX_SMALL ? 16 : 20;

  const drawing = byId("drawing");
  const [lines, dots] = drawing.children;
  updateChildren(lines, links, ({ from, to, oneWay }) => `${from.member.id} ${oneWay ? "to " : ""}${to.member.id}`,
    () => group("title", "path", "path", "circle", "path"), (element, link) => drawLink(element, link, radius));
  updateChildren(dots, nodes, ({ member }) => member.id, () => group("title", "circle", "circle", "text", "text", "text"),
    (element, node) => drawNode(element, node, radius));
  const sentences = [...nodes.map(nodeText), ...links.filter(isFault).map(linkText)];
  setAttribute(drawing, "aria-label", sentences.join(" "));
  drawing.toggleAttribute("hidden", members.length === 0);
  byId("no-members").hidden = members.length > 0;
  const kinds = Object.keys(LINKS).filter((kind) => links.some((link) => link.kind === kind));
  updateChildren(byId("link-legend"), kinds, (kind) => kind, (kind) => create("li", "", LINKS[kind]),
    (item, kind) => setAttribute(item, "data-link", kind));
}

/** Return one line if both directions between two members are alike, and else an arrow for each direction. */
function linksBetween(one, other, reporters) {
  // A sidecar runs on while its node is down, so its connections alone do not prove that the link carries anything.
  if ([one, other].some(({ member }) => FAILED.has(member.judged_state))) return [{ from: one, to: other, kind: "down" }];
  const [there, back] = [[one, other], [other, one]].map(([from, to]) => {
    const reporter = reporters.get(from.member.id);
    const link = reporter?.recent ? reporter.links[to.member.id] : null;
    return { from, to, kind: KINDS[link?.state] ?? "unknown", oneWay: true };
  });
  return there.kind === back.kind ? [{ ...there, oneWay: false }] : [there, back];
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

function linkText({ from, to, kind, oneWay }) {
  const ends = oneWay ? `From ${from.member.name} to` : `Between ${from.member.name} and`;
  return `${ends} ${to.member.name}: ${LINKS[kind]}.`;
}

function drawLink(element, link, radius) {
  const { from, to, kind, oneWay } = link;
  const [title, line, head, disc, cross] = element.children;
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const [dx, dy] = [(to.x - from.x) / length, (to.y - from.y) / length];
  /** Return the point at a distance from the start. An arrow keeps to the right, to leave room for the opposite one. */
  const at = (along, aside = 0) => {
    const right = aside + (oneWay ? 6 : 0);
    return [from.x + dx * along - dy * right, from.y + dy * along + dx * right];
  };
  const tip = oneWay ? length - radius - 7 : length;
  const [x, y] = at(length / 2);
  const size = oneWay ? 3 : 4;
  setAttribute(element, "data-link", kind);
  setText(title, linkText(link));
  setAttributes(line, { class: "line", d: `M${at(0)}L${at(oneWay ? tip - 9 : tip)}` });
  setAttributes(head, { class: "head", d: oneWay ? `M${at(tip)}L${at(tip - 10, 4.5)}L${at(tip - 10, -4.5)}z` : "" });
  setAttributes(disc, { class: "cut", cx: x, cy: y, r: 2.5 * size });
  setAttributes(cross, { class: "cut", d: `M${x - size} ${y - size}l${2 * size} ${2 * size}m0 ${-2 * size}l${-2 * size} ${2 * size}` });
}

function caption({ member, leads }) {
  const drawn = drawnState(member, member.judged_state);
  const state = member.starting ? "starting" : member.sealed ? "sealed" : drawn !== "online" && drawn;
  const suffrage = member.removed ? "removed" : member.suffrage !== "voter" && "non-voter";
  return [leads && "leader", suffrage, state].filter(Boolean).join(", ");
}

const nodeText = (node) => `${node.member.name}: ${caption(node) || "online"}.`;

function drawNode(element, node, radius) {
  const { member, x, y, above, leads } = node;
  const [title, ring, dot, symbol, name, note] = element.children;
  const state = drawnState(member, member.judged_state);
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
