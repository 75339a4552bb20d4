// The small panels: the agreed view with its lease, the cluster keys, and the members that exceed a rate limit.
import {el, show} from "./dom.js";
import {compareNames, count, duration, names, plural} from "./format.js";
import {badge, chip, conditionOf, facts, memberLink, note, withCode} from "./parts.js";

/** @import {Epoch, Lease, LeasedScope, Peer, Snapshot} from "./api.js" */

const PEERS_SHOWN = 10;

/** @param {string} text */
function hint(text) {
  return el("p", {class: "muted"}, withCode(text));
}

/**
 * The lease of all members. Only the leader knows whether an application holds it.
 * @param {Lease} lease
 */
function leaseText({leads, held, wait_ms: wait}) {
  if (held) return badge("held on this node", "good");
  if (!leads) return "known only to the leader";
  return wait > 0 ? `available in ${duration(wait + 999)}` : "not held";
}

/** @param {LeasedScope} scope */
function scopeLine({role, zone, leader}) {
  const scope = [role && `role ${role}`, zone && `zone ${zone}`].filter(Boolean).join(" in ") || "all members";
  return el("div", {}, el("strong", {}, leader), ` leads ${scope}`);
}

/** @param {Snapshot} snapshot */
export function showView({status: {views}, lease}) {
  if (!views) {
    return show("view", hint("Agreed views are off, so there is no leader."),
      hint("Turn them on with `quorumor authority start-views`, or add `--views` to `quorumor dev`."));
  }
  if (!views.view) return show("view", note("quiet", withCode(`There is no view yet: ${views.reason}.`)));
  show("view",
    facts({
      "Leader": el("strong", {}, views.leader),
      "View": `${views.view}, with ${plural(views.size, "member")}`,
      "Voters": `${count(views.voters_reachable)} of ${count(views.voters)} reachable, ${count(views.quorum)} needed`,
      "Quorum": views.in_touch ? badge("in touch", "good") : badge("lost", "bad"),
      "Lease": lease && leaseText(lease),
      "Fencing token": lease?.held && lease.token,
      "Leases in use": lease && el("div", {}, lease.in_use?.map(scopeLine) ?? "none known here; voters know all"),
    }),
    !views.member && note("warn", "This node is not in the view."),
    views.reason && note("warn", withCode(views.reason)));
}

/**
 * The agent's counts of a key include failed members until they are dead, so the page subtracts them.
 * @param {Snapshot} snapshot
 */
function failedNames({members}) {
  return members.filter((member) => conditionOf(member) === "failed" && !member.lapsed).map(({name}) => name);
}

/**
 * The agent names only up to 16 members that lack the newest key, so the result can be too low, but never too high.
 * @param {Epoch} epoch
 * @param {Snapshot} snapshot
 */
function holderCount(epoch, snapshot) {
  const {laggards, unheard} = snapshot.keys;
  const lacking = epoch.state === "newest" ? [...laggards, ...unheard] : unheard;
  return Math.max(0, epoch.holders - failedNames(snapshot).filter((name) => !lacking.includes(name)).length);
}

/**
 * The members that the agent does not name as lacking the key are named as holders only if their number is right.
 * @param {Epoch} epoch
 * @param {Snapshot} snapshot
 */
function holders(epoch, snapshot) {
  const {laggards, unheard, expired} = snapshot.keys;
  const lacking = new Set([...laggards, ...unheard]);
  const failed = failedNames(snapshot).sort(compareNames);
  const holding = snapshot.members
    .filter((member) => ["alive", "unconfirmed"].includes(conditionOf(member)) && !member.lapsed)
    .map(({name}) => name).filter((name) => !lacking.has(name)).sort(compareNames);
  return [
    holding.length === holderCount(epoch, snapshot) && hint(`Held by ${names(holding)}.`),
    failed.length > 0 && note("bad", `Failed, and not counted: ${names(failed)}`),
    laggards.length > 0 && note("warn", `Still on an older key: ${names(laggards)}`),
    unheard.length > 0 && note("quiet", `Not heard yet: ${names(unheard)}`),
    expired.length > 0 && note("bad", `Credential expired: ${names(expired)}`),
  ];
}

/**
 * @param {Epoch} epoch
 * @param {Snapshot} snapshot
 */
function epochRow(epoch, snapshot) {
  const alive = Math.max(0, snapshot.keys.alive - failedNames(snapshot).length);
  const held = holderCount(epoch, snapshot);
  const isRetired = epoch.state === "retired";
  return el("li", {"data-key": epoch.epoch},
    el("div", {class: "spread"},
      el("span", {class: "chips"}, el("strong", {}, `Epoch ${epoch.epoch}`), chip(epoch.state)),
      !isRetired && el("span", {}, `${count(held)} of ${count(alive)} hold it`)),
    !isRetired && el("progress", {value: held, max: Math.max(alive, 1), "aria-label": "Holders"}),
    epoch.state === "newest" && holders(epoch, snapshot),
    hint(`Started ${duration(epoch.age_ms)} ago${epoch.signer && ` by ${epoch.signer}`}.`));
}

/** @param {Snapshot} snapshot */
export function showKeys(snapshot) {
  const {epochs, rotates_in_ms: next} = snapshot.keys;
  if (epochs.length === 0) return show("keys", hint("This node gets the cluster key when it joins."));
  const newestFirst = [...epochs].sort((a, b) => compareNames(b.epoch, a.epoch));
  show("keys",
    el("ul", {class: "stack"}, newestFirst.map((epoch) => epochRow(epoch, snapshot))),
    next !== null && hint(`Next rotation in ${duration(next)}.`));
}

/** @param {Peer} peer */
function peerRow(peer) {
  const channels = Object.entries(peer.channels).filter(([, {refused}]) => refused > 0);
  return el("li", {"data-key": peer.id},
    el("div", {class: "spread"}, memberLink(peer), badge(`${count(peer.refused)} refused`, "warn")),
    hint(`${channels.map(([name, {refused}]) => `${name} ${count(refused)}`).join(", ")}; ` +
      `now at ${Math.round(100 * peer.share)} % of its limit`));
}

/** @param {Snapshot} snapshot */
export function showPeers({peers}) {
  const over = peers.filter(({refused}) => refused > 0);  // the agent lists the worst first
  if (over.length === 0) return show("peers", note("good", "No member has exceeded a rate limit."));
  show("peers",
    el("ul", {class: "stack"}, over.slice(0, PEERS_SHOWN).map(peerRow)),
    over.length > PEERS_SHOWN && hint(`\`quorumor peers\` lists ${count(over.length - PEERS_SHOWN)} more.`));
}
