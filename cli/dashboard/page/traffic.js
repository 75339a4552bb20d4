// The chart of this node's datagram traffic. The agent has only totals, so the page samples them while it is open.
import {el, show} from "./dom.js";
import {bytes, duration} from "./format.js";
import {facts} from "./parts.js";

/**
 * @import {Snapshot, Status} from "./api.js"
 * @typedef {{ms: number, received: number, sent: number}} Sample `ms` is the agent's uptime
 * @typedef {"received" | "sent"} Direction
 */

const SPANS_MS = [30_000, 60_000, 120_000, 300_000];
const KEPT_MS = Math.max(...SPANS_MS);
const AVERAGED_SAMPLES = 3;
/** @type {Direction[]} */
const DIRECTIONS = ["received", "sent"];

/** @type {Sample[]} */
let totals = [];
let agent = "";

/** @param {Status} status */
function record({id, generation, uptime_ms: ms, counters}) {
  if (agent !== `${id} ${generation}`) totals = [];  // another process has other counters
  agent = `${id} ${generation}`;
  totals = totals.filter((sample) => sample.ms < ms && sample.ms >= ms - KEPT_MS);
  totals.push({ms, received: Number(counters.bytes_in), sent: Number(counters.bytes_out)});
}

/** @returns {Sample[]} bytes per second */
function rates() {
  return totals.slice(1).map((to, index) => {
    const from = totals[Math.max(0, index + 1 - AVERAGED_SAMPLES)];
    const seconds = (to.ms - from.ms) / 1000;
    return {ms: to.ms, received: (to.received - from.received) / seconds, sent: (to.sent - from.sent) / seconds};
  });
}

/**
 * The next of 100, 200, 500, 1000 and so on.
 * @param {number} value
 */
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(Math.max(value, 100)));
  return power * ([1, 2, 5].find((step) => step * power >= value) ?? 10);
}

/**
 * @param {Sample[]} samples
 * @param {number} now
 */
function chart(samples, now) {
  const span = SPANS_MS.find((ms) => ms >= now - (samples[0]?.ms ?? now)) ?? KEPT_MS;
  const peak = Math.max(0, ...samples.flatMap(({received, sent}) => [received, sent]));
  const top = roundUp(peak);
  const line = (/** @type {Direction} */ direction) => samples.map((sample, index) => {
    const [x, y] = [1 - (now - sample.ms) / span, 1 - sample[direction] / top].map((v) => (100 * v).toFixed(1));
    return `${index === 0 ? "M" : "L"}${x} ${y}`;
  }).join("");
  const label = `Traffic in the last ${duration(span)}, at most ${bytes(peak)} per second`;
  return [
    el("div", {class: "axis"}, `${bytes(top)}/s`),
    el("svg", {class: "chart", viewBox: "0 0 100 100", preserveAspectRatio: "none", role: "img", "aria-label": label},
      el("path", {class: "grid", d: "M0 0H100M0 50H100M0 100H100"}),
      DIRECTIONS.map((direction) => el("path", {class: direction, d: line(direction)}))),
    el("div", {class: "axis spread"}, el("span", {}, `${duration(span)} ago`), el("span", {}, "now")),
  ];
}

/**
 * @param {Direction} direction
 * @param {Sample | undefined} latest
 */
function rate(direction, latest) {
  const legend = el("svg", {class: "legend", viewBox: "0 0 20 8", "aria-hidden": "true"},
    el("path", {class: direction, d: "M0 4H20"}));
  return el("div", {},
    el("div", {class: "muted"}, legend, direction === "sent" ? "Sent" : "Received"),
    el("div", {class: "figure"}, latest ? `${bytes(latest[direction])}/s` : "–"));
}

/** @param {Snapshot} snapshot */
export function showTraffic({status}) {
  record(status);
  const samples = rates();
  const {bytes_in: received, bytes_out: sent} = status.counters;
  show("traffic",
    el("div", {class: "rates"}, DIRECTIONS.map((direction) => rate(direction, samples.at(-1)))),
    chart(samples, status.uptime_ms),
    facts({"Since start": `${bytes(Number(received))} in, ${bytes(Number(sent))} out`}));
}
