// Small elements that several panels use.
import {el} from "./dom.js";
import {clock, plural, roundTrip} from "./format.js";

/**
 * @import {Child} from "./dom.js"
 * @import {Member} from "./api.js"
 * @typedef {"good" | "warn" | "bad" | "quiet" | "info"} Tone
 */

/** @type {Map<string, Tone>} The states of a member, and the flag `failed`, in the order of display. */
export const STATE_TONES = new Map([
  ["alive", "good"], ["unconfirmed", "quiet"], ["suspect", "warn"], ["unreachable", "warn"], ["failed", "bad"],
  ["dead", "bad"], ["left", "quiet"], ["evicted", "quiet"],
]);

const GONE = ["dead", "left", "evicted"];

const CIRCLE = "M1.5 8a6.5 6.5 0 1 0 13 0a6.5 6.5 0 1 0-13 0";

/** @type {Record<Tone, string>} Each tone has a shape of its own, so that no state depends on colour. */
const SHAPES = {
  good: `${CIRCLE}M5.2 8.2l2 2 3.6-4`,
  warn: "M8 1.8l6.8 12H1.2zM8 6.4v3M8 11.6v.1",
  bad: "M5.2 1.3h5.6l3.9 3.9v5.6l-3.9 3.9H5.2l-3.9-3.9V5.2zM5.7 5.7l4.6 4.6m0-4.6l-4.6 4.6",
  quiet: `${CIRCLE}M5.5 8h5`,
  info: "M5.5 8a2.5 2.5 0 1 0 5 0a2.5 2.5 0 1 0-5 0",
};

/**
 * The word under which a member is counted. A failed member does not count as alive.
 * @param {{state: string, failed: boolean}} member
 */
export function conditionOf({state, failed}) {
  return failed && (state === "alive" || state === "unconfirmed") ? "failed" : state;
}

/** @param {string} state */
export function toneOf(state) {
  return STATE_TONES.get(state) ?? "quiet";
}

/** @param {Tone} tone */
export function icon(tone) {
  return el("svg", {class: `icon ${tone}`, viewBox: "0 0 16 16", "aria-hidden": "true"}, el("path", {d: SHAPES[tone]}));
}

/**
 * @param {string} word
 * @param {Tone} tone
 */
export function badge(word, tone = toneOf(word)) {
  return el("span", {class: `state ${tone}`}, icon(tone), word);
}

/**
 * A member's condition, and `failed` unless the condition implies it.
 * @param {{state: string, failed: boolean}} member
 */
export function statesOf(member) {
  const condition = conditionOf(member);
  return member.failed && toneOf(condition) !== "bad" ? [condition, "failed"] : [condition];
}

/** @param {{state: string, failed: boolean}} member */
export function stateBadges(member) {
  return el("span", {class: "states"}, statesOf(member).map((state) => badge(state)));
}

/**
 * A member that is down publishes nothing, so its last results are out of date and are left out.
 * @param {Member} member
 * @returns {[string, string][]} each check's name and result
 */
export function checksOf({checks, state, failed}) {
  return !checks || failed || GONE.includes(state) ? [] : Object.entries(checks);
}

/** @param {Member} member */
export function failsCheck(member) {
  return checksOf(member).some(([, result]) => result !== "passing");
}

/**
 * All checks of a member in a few words.
 * @param {Member} member
 */
export function checksNote(member) {
  const checks = checksOf(member);
  const failing = checks.filter(([, result]) => result !== "passing");
  const shown = failing.length > 0 ? failing : checks;
  if (shown.length === 0) return null;
  const subject = shown.length === 1 ? el("bdi", {}, shown[0]?.[0]) : plural(shown.length, "check");
  const tone = failing.length > 0 ? "bad" : "good";
  return el("div", {class: `checks ${tone}`}, note(tone, subject, failing.length > 0 ? " failing" : " passing"));
}

/**
 * `bdi` keeps right-to-left characters in a member's text from reordering the text around it.
 * @param {string} text
 */
export function chip(text) {
  return el("bdi", {class: "chip"}, text);
}

/** @param {Member} member */
export function tagTexts(member) {
  return Object.entries(member.tags).map(([key, value]) => `${key}=${value}`);
}

/**
 * The agent remembers the last path of a member that is gone, which would mislead here.
 * @param {Member} member
 */
export function pathText({state, path, relay}) {
  if (!path || path === "none" || GONE.includes(state)) return "–";
  return path === "relayed" && relay ? `relayed by ${relay}` : path;
}

/** @param {Member} member */
export function roundTripText({state, round_trip_us}) {
  return roundTrip(GONE.includes(state) ? null : round_trip_us);
}

/** @param {{id: string, name: string}} member */
export function memberLink({id, name}) {
  return el("a", {href: `#member=${encodeURIComponent(id)}`}, name || id);
}

/**
 * A sentence with an icon.
 * @param {Tone} tone
 * @param {...(Child | Child[])} children
 */
export function note(tone, ...children) {
  return el("p", {class: "note"}, icon(tone), el("span", {}, ...children));
}

/**
 * Shows the parts of `text` between backticks as code.
 * @param {string} text
 */
export function withCode(text) {
  return text.split("`").map((part, index) => (index % 2 ? el("code", {}, part) : part));
}

/**
 * A list of labelled values, without the empty ones.
 * @param {Record<string, Child>} values
 */
export function facts(values) {
  const rows = Object.entries(values).filter(([, value]) => value || value === 0);
  return el("dl", {}, rows.flatMap(([label, value]) => [el("dt", {}, label), el("dd", {}, value)]));
}

/**
 * One row of a timeline.
 * @param {string} key
 * @param {string} time RFC 3339
 * @param {Tone} tone
 * @param {...(Child | Child[])} children
 */
export function moment(key, time, tone, ...children) {
  return el("li", {"data-key": key},
    el("time", {datetime: time, title: time}, clock(new Date(time))), icon(tone), el("span", {}, ...children));
}
