// The top of the page: the cluster's state in one sentence, and the faults and warnings of `quorumor check`.
import {el, show} from "./dom.js";
import {capitalize, count, expiryDate, names, plural} from "./format.js";
import {STATE_TONES, conditionOf, failsCheck, icon, note, toneOf, withCode} from "./parts.js";
import {siteProblem} from "./sites.js";

/**
 * @import {Finding, Site, Snapshot, Status} from "./api.js"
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

/** @param {Finding[]} findings */
function subjects(findings) {
  return [...new Set(findings.map(({subject}) => subject))].join(", ");
}

/**
 * Says that all are alive only if nothing has failed anywhere. Members that left or were evicted are not expected to be
 * alive, so they are not counted.
 * @param {Snapshot} snapshot
 * @returns {[Tone, string]}
 */
function headline({status, members, sites, findings}) {
  if (!status.joined) return ["bad", `${status.name} has not joined a cluster`];
  const faults = findings.filter(({ok}) => !ok);
  const states = members.map(conditionOf).filter((state) => state !== "left" && state !== "evicted");
  const others = sites.filter(({own}) => !own);
  const failing = members.filter(failsCheck).length;
  const problems = memberProblems(states);
  if (faults.length > 0) problems.unshift(["bad", `this node reports faults (${subjects(faults)})`]);
  if (failing > 0) problems.push(["bad", `${plural(failing, "member")} failing a check`]);
  problems.push(...siteProblems(others));
  const warned = findings.filter(({warning}) => warning);
  if (problems.length > 0) {
    const tone = worstTone(problems);
    return [tone === "quiet" && warned.length > 0 ? "warn" : tone, capitalize(problems.map(([, t]) => t).join("; "))];
  }
  const here = others.length > 0 ? " of this site" : "";
  const text = states.length === 1
    ? `${status.name} is the only member${here}`
    : `All ${count(states.length)} members${here} are alive`;
  return warned.length > 0 ? ["warn", `${text}, with ${plural(warned.length, "warning")}`] : ["good", text];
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

/**
 * @param {"bad" | "warn"} tone
 * @param {string} subject
 * @param {string} text
 */
function notice(tone, subject, text) {
  return el("div", {class: `notice ${tone}-notice`}, note(tone, el("strong", {}, `${subject}: `), withCode(text)));
}

/** @param {Snapshot} snapshot */
export function showSummary(snapshot) {
  const {status, findings} = snapshot;
  const expiry = expiryText(snapshot.members);
  const [tone, text] = headline(snapshot);
  document.title = `${text} · ${status.label} · quorumor`;
  show("identity", "Cluster ", el("strong", {}, status.label), " as seen by ", el("strong", {}, status.name));
  show("headline", icon(tone), text);
  show("summary",
    el("p", {class: "muted"}, withCode(quorumText(status) + firstExpiryText(snapshot.members))),
    findings.filter(({ok}) => !ok).map((fault) => notice("bad", fault.subject, fault.text)),
    findings.filter(({warning}) => warning).map((warning) => notice("warn", warning.subject, warning.text)),
    expiry && el("div", {class: "notice"}, note("warn", withCode(expiry))));
}
