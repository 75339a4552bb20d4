// The latest events, newest first.
import {el, show} from "./dom.js";
import {names, plural} from "./format.js";
import {STATE_TONES, chip, memberLink, moment} from "./parts.js";

/**
 * @import {ClusterEvent, Snapshot} from "./api.js"
 * @import {Tone} from "./parts.js"
 */

/** @type {Map<string, [Tone, string]>} The words that follow the member's name. */
const PHRASES = new Map([
  ["left", ["quiet", "left"]],
  ["failed", ["bad", "stopped answering"]],
  ["recovered", ["good", "answers again"]],
  ["updated", ["info", "was updated"]],
  ["forgotten", ["quiet", "is no longer listed"]],
  ["joined", ["good", "joined the cluster"]],
  ["refuted", ["warn", "refuted a suspicion"]],
  ["renewed", ["info", "has a new credential"]],
  ["epoch_began", ["info", "started a new key epoch"]],
  ["epoch_retired", ["info", "retired an old key"]],
  ["term", ["info", "has a new root or term"]],
  ["pool_term", ["info", "follows a pool's new authority"]],
  ["user_event", ["info", "sent the event"]],
  ["query", ["info", "sent the query"]],
  ["message", ["info", "sent the message"]],
  ["state", ["info", "changed its state keys"]],
]);

/**
 * @param {ClusterEvent} event
 * @param {Element | string} subject
 * @returns {[Tone, ...(Element | string)[]]}
 */
function describe({event: kind, view}, subject) {
  if (view) return ["info", `View ${view.view} has ${plural(view.size, "member")}, led by ${view.leader}`];
  const phrase = PHRASES.get(kind);
  if (phrase) return [phrase[0], subject || "This node", ` ${phrase[1]}`];
  const tone = STATE_TONES.get(kind);
  if (tone) return [tone, subject, ` is ${kind}`];
  return ["warn", kind.replaceAll("_", " "), subject && ": ", subject];
}

/** @param {ClusterEvent} event */
function remarks({event: kind, reason, cause, state, view}) {
  return [
    !view && reason !== kind && reason,
    cause?.accusers.length && `accusers: ${names(cause.accusers)}`,
    state && names([...state.set, ...state.deleted]),
    view?.added.length && `added ${names(view.added)}`,
    view?.removed.length && `removed ${names(view.removed)}`,
  ].filter(Boolean).join("; ");
}

/**
 * @param {ClusterEvent} event
 * @param {Set<string>} listed the ids of the members
 */
function row(event, listed) {
  const {id, member, endpoint} = event;
  const subject = id && listed.has(id) ? memberLink({id, name: member ?? ""}) : member || endpoint || "";
  const [tone, ...words] = describe(event, subject);
  const topic = (event.user_event ?? event.message)?.name;
  const remark = remarks(event);
  return moment(`${event.time} ${event.seq}`, event.time, tone,
    words, topic && [" ", chip(topic)], remark && el("span", {class: "muted"}, " · ", el("bdi", {}, remark)));
}

/** @param {Snapshot} snapshot */
export function showEvents({events, members}) {
  const listed = new Set(members.map(({id}) => id));
  show("events", events.length > 0
    ? el("ol", {class: "timeline"}, events.map((event) => row(event, listed)).reverse())
    : el("p", {class: "empty"}, "No events yet."));
}
