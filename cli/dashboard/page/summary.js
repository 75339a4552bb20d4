// The top of the page: the cluster's state in one sentence, and this node's warnings.
import {el, show} from "./dom.js";
import {capitalize, count, expiryDate, names, plural} from "./format.js";
import {STATE_TONES, conditionOf, failsCheck, icon, note, toneOf, withCode} from "./parts.js";
import {siteProblem} from "./sites.js";

/**
 * @import {Site, Snapshot, Status} from "./api.js"
 * @import {Tone} from "./parts.js"
 */

const SITES_NAMED = 2;
const DAY_MS = 86_400_000;
const EXPIRY_DAYS = 30;  // as in the agent's first warning

/**
 * @param {string[]} states
 * @returns {[Tone, string][]}
 */
function memberProblems(states) {
  const problems = [...STATE_TONES.keys()].filter((state) => state !== "alive" && states.includes(state)).reverse();
  const worst = problems.at(0);
  if (!worst) return [];
  const having = (/** @type {string} */ wanted) => count(states.filter((state) => state === wanted).length);
  const rest = problems.map((state) => `${having(state)}\u00a0${state}`).join(", ");
  return [[toneOf(worst), `${having("alive")} of ${plural(states.length, "member")} alive, ${rest}`]];
}

/**
 * @param {[Tone, string][]} problems
 * @returns {Tone}
 */
function worstTone(problems) {
  const has = (/** @type {Tone} */ wanted) => problems.some(([tone]) => tone === wanted);
  if (has("bad")) return "bad";
  return has("warn") ? "warn" : "quiet";
}

/**
 * @param {Site[]} others
 * @returns {[Tone, string][]}
 */
function siteProblems(others) {
  const problems = others.map(siteProblem).filter((problem) => problem !== null);
  if (problems.length <= SITES_NAMED) return problems;
  return [[worstTone(problems), `problems in ${problems.length} other sites`]];
}

/**
 * Says that all are alive only if nothing is wrong anywhere. Members that left or were evicted are not expected to be
 * alive, so they are not counted.
 * @param {Snapshot} snapshot
 * @returns {[Tone, string]}
 */
function headline({status, members, sites}) {
  if (!status.joined) return ["warn", `${status.name} has not joined a cluster`];
  const states = members.map(conditionOf).filter((state) => state !== "left" && state !== "evicted");
  const others = sites.filter(({own}) => !own);
  const failing = members.filter(failsCheck).length;
  const problems = memberProblems(states);
  if (failing > 0) problems.push(["bad", `${plural(failing, "member")} failing a check`]);
  problems.push(...siteProblems(others));
  if (problems.length > 0) return [worstTone(problems), capitalize(problems.map(([, text]) => text).join("; "))];
  const here = others.length > 0 ? " of this site" : "";
  if (states.length === 1) return ["good", `${status.name} is the only member${here}`];
  return ["good", `All ${count(states.length)} members${here} are alive`];
}

/** @param {Status} status */
function quorumText({joined, observers: {k, tolerated}}) {
  if (!joined) return "`quorumor status` shows what each seed answered.";
  if (k <= 1) return "One accusation is enough to declare a member dead, so no lying member is tolerated.";
  const liars = tolerated > 0 ? `, which tolerates ${plural(tolerated, "lying member")}` : "";
  return `${k} observers must agree before a member is declared dead${liars}.`;
}

/** @param {Snapshot["members"][number]} member */
function needsRenewals({state, superseded}) {
  return state !== "left" && state !== "evicted" && !superseded;
}

/** @param {Snapshot["members"]} members */
function firstExpiryText(members) {
  const first = members.filter(needsRenewals).flatMap(({not_after: end}) => end ?? []).sort().at(0);
  return first ? ` The first credential expires on ${expiryDate(first)}.` : "";
}

/**
 * Names the first to expire first.
 * @param {Snapshot["members"]} members
 */
function expiryText(members) {
  const soon = members.filter(needsRenewals)
    .map(({name, not_after: end}) => ({name, days: Math.floor((Date.parse(end ?? "") - Date.now()) / DAY_MS)}))
    .filter(({days}) => days < EXPIRY_DAYS)
    .sort((a, b) => a.days - b.days)
    .map(({name, days}) => `${name} (${days < 0 ? "expired" : plural(days, "day")})`);
  return soon.length > 0 && `Credentials expire soon: ${names(soon)}. Renew them with \`quorumor authority renew\`.`;
}

/** @param {Status} status */
function offenderTexts({offenders}) {
  if (!offenders) return [];
  const texts = offenders.members.map(({name, id, limit, lasted_ms: lasted}) =>
    `${name} exceeded its rate limit on ${limit} for ${count(Math.floor(lasted / 1000))}\u00a0s. ` +
    `Check its settings, or evict it by its id, \`${id}\`.`);
  return offenders.more > 0 ? [...texts, `${plural(offenders.more, "more member")} exceeded a rate limit.`] : texts;
}

/** @param {Snapshot} snapshot */
function warnings({status, members}) {
  const {joined, census, declares_deaths: deaths, credential} = status;
  const expiry = credential.days_left < 0 ? "has expired" : `expires in ${plural(credential.days_left, "day")}`;
  return [
    joined && census?.knows_enough === false &&
      `This node may be eclipsed: it knows few of about ${count(census.members)} members. Run \`quorumor join\`.`,
    joined && deaths?.allowed === false && `This node cannot declare deaths: ${deaths.message}.`,
    joined && status.keymasters_alive === 0 && "No keymaster is alive, so the cluster key cannot rotate.",
    status.rotation_problem && `The cluster key cannot rotate: ${status.rotation_problem}.`,
    status.often_accused && "Other members often cannot reach this node. Check its advertised address.",
    status.foreign_chains > 0 && "Some members hold keys of another chain. See `quorumor keys list`.",
    status.disk.failing && "This node cannot write to its directory. See `quorumor status`.",
    credential.days_left < 7 && `This node's credential ${expiry}. Renew it.`,
    expiryText(members),
    ...offenderTexts(status),
    ...status.address_conflicts.map(({silent, address, other}) =>
      `${silent} does not answer at ${address}, which ${other} also claims.`),
  ].filter((text) => typeof text === "string");
}

/** @param {Snapshot} snapshot */
export function showSummary(snapshot) {
  const {status} = snapshot;
  const [tone, text] = headline(snapshot);
  document.title = `${text} · ${status.label} · quorumor`;
  show("identity", "Cluster ", el("strong", {}, status.label), " as seen by ", el("strong", {}, status.name));
  show("headline", icon(tone), text);
  show("summary",
    el("p", {class: "muted"}, withCode(quorumText(status) + firstExpiryText(snapshot.members))),
    warnings(snapshot).map((warning) => el("div", {class: "notice"}, note("warn", withCode(warning)))));
}
