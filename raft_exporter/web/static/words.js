// Texts for numbers, names and states. The terminal uses the same ones (raft_exporter/views/wording.py).

const UNKNOWN = "-";

const GLYPHS = {
  online: "●", suspect: "◐", asymmetric: "◩", stalled: "■", recovering: "◓", offline: "✕", unknown: "?", ignore: "⊘",
  "not counted": "!",
};

/** Return a symbol for a state: colour alone is not accessible. */
export const glyph = (state) => GLYPHS[state] ?? "?";

/** Return the state to draw. A voter that answers is not plain online if the cluster can't rely on it. */
export const drawnState = (member, state = member.state) =>
  (state === "online" && member.judged_state === "online" && ["at_risk", "lost"].includes(member.standing) ? "not counted" : state);

/** Return the override of a member, even if only another sidecar has it. Null if it has none. */
export const overrideOf = (member) => member.override ?? member.muted_by;

/** Return the texts for a change that `sets` or ends a member's maintenance or override. */
export function changeWords(name, sets, isMaintenance) {
  const what = `${isMaintenance ? "maintenance" : "override"} of ${name}`;
  if (isMaintenance && sets) {
    return { what, title: `Start a maintenance of ${name}`, button: "Start", note: `It ends when ${name} has restarted and caught up, or when it expires.` };
  }
  if (isMaintenance) return { what, title: `End the maintenance of ${name}`, button: "End", note: `The alerts about ${name} are no longer muted.` };
  if (sets) return { what, title: `Override ${name}`, button: "Set", note: "All sidecars show this state until the override expires. Detection continues." };
  return { what, title: `Clear the override for ${name}`, button: "Clear", note: "All sidecars show the detected state again." };
}

/** Return what mutes a problem of the member `peer`, or one of the whole cluster. */
export function mutedBy(peer, members) {
  const overridden = members.filter(overrideOf);
  const own = overridden.filter(({ id }) => id === peer);
  const muting = own.length ? own : overridden;
  return muting.length && muting.every((member) => overrideOf(member).until_online) ? "a maintenance" : "an override";
}

/** Format a duration, for example 0.31s, 12s, 3m20s, 5h02m or 29d23h. */
export function duration(seconds) {
  if (seconds === null || seconds === undefined) return UNKNOWN;
  if (seconds < 10) return `${seconds.toFixed(2)}s`;
  const whole = Math.round(seconds);
  const two = (number) => String(number).padStart(2, "0");
  if (whole < 60) return `${whole}s`;
  if (whole < 3600) return `${Math.floor(whole / 60)}m${two(whole % 60)}s`;
  if (whole >= 2 * 86400) return `${Math.floor(whole / 86400)}d${two(Math.floor((whole % 86400) / 3600))}h`;
  return `${Math.floor(whole / 3600)}h${two(Math.floor((whole % 3600) / 60))}m`;
}

/** Format the time of one request with two significant digits, as the commands do: 8 ms, 340 ms or 1.6 s. */
export function latency(seconds) {
  const rounded = Number(seconds.toPrecision(2));
  return rounded >= 1 ? `${rounded} s` : `${Math.max(Math.round(rounded * 1000), 1)} ms`;
}

/** Format a duration without fractions of a second. */
export const wholeDuration = (seconds) => (seconds < 60 ? `${Math.round(seconds)}s` : duration(seconds));

/** Format a term or a log index. */
export const index = (number) => (number === null ? UNKNOWN : String(number));

/** Join names: a, b and c. */
export function list(names) {
  if (names.length < 2) return names.join("");
  return `${names.slice(0, -1).join(", ")} and ${names[names.length - 1]}`;
}

/** Shorten names to `max` characters. Omit first what they share, such as the domain, and then their middle. */
export function shortened(names, max) {
  let parts = names.map((name) => name.split(/(?=[-._:])/));
  const tooLong = () => parts.some((each) => each.join("").length > max);
  const shared = (at) => parts.length > 1 && parts.every((each) => each.length > 1 && each.at(at) === parts[0].at(at));
  while (tooLong() && shared(-1)) parts = parts.map((each) => each.slice(0, -1));
  while (tooLong() && shared(0)) parts = parts.map((each) => each.slice(1));
  return parts.map((each) => {
    const name = each.join("").replace(/^[-._:]/, "…");
    const head = Math.floor((max - 1) / 2);
    return name.length > max ? `${name.slice(0, head)}…${name.slice(head + 1 - max)}` : name;
  });
}

const MAX_SHORT = 16;
let names = new Map();
let shortNames = new Map();

/** Store the display names of the members. */
export function setNames(members) {
  names = new Map(members.map((member) => [member.id, member.name]));
  const short = shortened(members.map(({ name }) => name), MAX_SHORT);
  shortNames = new Map(members.map((member, at) => [member.id, short[at]]));
}

/** Return the display name of a member. */
export const nameOf = (id) => names.get(id) ?? id;

/** Return the name of a member for a narrow place. */
export const shortNameOf = (id) => shortNames.get(id) ?? id;

/** Return the failure tolerance as text. */
export function tolerance(quorum) {
  if (quorum.lost) return "quorum lost";
  return quorum.failure_tolerance === null ? "unknown" : String(quorum.failure_tolerance);
}

/** Return the count of online voters. */
export function voters(quorum) {
  if (quorum.voters === null) return "no members known";
  const unknown = quorum.voters_unknown ? `, ${quorum.voters_unknown} unknown` : "";
  const expected = quorum.expected_voters > quorum.voters ? `, ${quorum.expected_voters} expected` : "";
  return `${quorum.voters_online} of ${quorum.voters} voters online${unknown}${expected}, quorum ${quorum.quorum}`;
}

/** Format a Unix time as time of day, with the date if it is not today. The style "short" omits the seconds. */
export function time(unix, style = "medium") {
  const at = new Date(unix * 1000);
  const clock = at.toLocaleTimeString(undefined, { hour12: false, timeStyle: style });
  return at.toDateString() === new Date().toDateString() ? clock : `${at.toLocaleDateString()} ${clock}`;
}
