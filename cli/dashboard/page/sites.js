// The sites: this pool and each accepted one. Other pools are known only by the counts that their gateways report.
import {el, find, show} from "./dom.js";
import {count, names, plural} from "./format.js";
import {badge, chip, withCode} from "./parts.js";

/**
 * @import {Site, Snapshot} from "./api.js"
 * @import {Tone} from "./parts.js"
 */

/**
 * What is wrong with another site, for the headline. Null if nothing is.
 * @param {Site} site
 * @returns {?[Tone, string]}
 */
export function siteProblem({name, live, failed, disagree, unfollowed_term}) {
  if (unfollowed_term) return ["warn", `the pool ${name} has a new authority`];
  if (live === null) return ["warn", `no report from ${name}`];
  if (failed) return ["bad", `${plural(failed, "member")} failed in ${name}`];
  return disagree ? ["warn", `the gateways of ${name} disagree`] : null;
}

/** @param {Site} site */
function counts({live, failed}) {
  if (live === null) return badge("no report", "warn");
  return failed ? badge(`${count(live)} live, ${count(failed)} failed`, "bad") : badge(`${count(live)} live`, "good");
}

/** @param {Site} site */
function source({live, disagree, gateways, unfollowed_term}) {
  if (unfollowed_term) return withCode("This node does not follow its new authority. See `quorumor sites`.");
  if (live === null) return withCode("Check its gateways, and the `[[accept]]` and `[[forward]]` rules.");
  if (!disagree) return [`Reported by ${names(gateways.map(({name}) => name))}.`];
  const reports = gateways.map((one) => `${one.name} (${count(one.live)} live, ${count(one.failed)} failed)`);
  return [`Its gateways disagree: ${names(reports)}.`];
}

/** @param {Site} site */
function row(site) {
  return el("li", {"data-key": site.cluster},
    el("div", {class: "spread"},
      el("span", {class: "chips"}, el("strong", {}, site.name), site.own && chip("this site")), counts(site)),
    !site.own && el("p", {class: "muted"}, source(site)));
}

/** @param {Snapshot} snapshot */
export function showSites({sites}) {
  find("sites-card", HTMLElement).hidden = sites.every(({own}) => own);
  show("sites", el("ul", {class: "stack"}, sites.map(row)));
}
