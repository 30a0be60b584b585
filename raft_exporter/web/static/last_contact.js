// Bars of the time since the last contact with each member, with the detection thresholds as marks.

import { byId, create, setAttribute, setText, updateChildren } from "./dom.js";
import { duration } from "./words.js";

const LEVELS = [
  "below all thresholds", "above the suspect threshold", "above the confirmed offline threshold", "above the offline threshold",
];

/** Update two bars per member: the last contact with its process, and with its main loop. */
export function drawLastContact(view) {
  const { suspect_after: suspect, gone_after: gone, alone_after: alone } = view.thresholds_seconds;
  const thresholds = [suspect, gone, alone];
  setText(byId("thresholds"), `How long ago each member last answered. A member is suspect after ${duration(suspect)} ` +
    `(first mark). It is offline after ${duration(gone)} (second mark) if other sidecars confirm it, otherwise after ` +
    `${duration(alone)}. The scale is not linear.`);
  updateChildren(byId("last-contact"), view.members, (member) => member.id, newBars, (group, member) => {
    const [name, process, mainLoop] = group.children;
    setText(name, member.name);
    drawBar(process, `last contact with ${member.name}`, member.silence_seconds.any, thresholds);
    drawBar(mainLoop, `last contact with the main loop of ${member.name}`, member.silence_seconds.raft, thresholds);
  });
}

function newBars() {
  const group = create("div", "bars");
  group.append(create("h3"), newBar("process"), newBar("main loop"));
  return group;
}

function newBar(label) {
  const line = create("div", "bar");
  const track = create("div", "track");
  track.setAttribute("role", "img");
  track.append(create("div", "fill"), create("i"), create("i"));
  line.append(create("span", "label", label), track, create("span", "value"));
  return line;
}

function drawBar(line, label, seconds, thresholds) {
  const [, track, value] = line.children;
  const known = seconds !== null;
  const level = known ? thresholds.filter((threshold) => seconds >= threshold).length : 0;
  track.firstElementChild.style.width = `${known ? 100 * filled(seconds, thresholds) : 0}%`;
  setAttribute(track, "data-exceeded", String(level));
  setAttribute(track, "aria-label", `${label}: ${known ? `${duration(seconds)} ago, ${LEVELS[level]}` : "unknown"}`);
  setText(value, known ? `${duration(seconds)} ago${level ? " !" : ""}` : "unknown");
}

/** Return the filled part of the bar. The thresholds divide it into equal sections. */
function filled(seconds, thresholds) {
  let lower = 0;
  for (const [index, upper] of thresholds.entries()) {
    if (seconds < upper) return (index + (seconds - lower) / (upper - lower)) / thresholds.length;
    lower = upper;
  }
  return 1;
}
