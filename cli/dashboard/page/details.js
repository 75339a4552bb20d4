// The dialog about one member: why it has its state, its checks, its published keys, its observers and its history.
// The URL's fragment selects the member, so links and the Back button work.
import {ApiError, fetchState, fetchWhy} from "./api.js";
import {el, find, show} from "./dom.js";
import {bytes, capitalize, count, duration, expiryDate} from "./format.js";
import {
  badge, checksOf, chip, conditionOf, facts, memberLink, moment, pathText, roundTripText, stateBadges, tagTexts, toneOf,
  withCode,
} from "./parts.js";

/** @import {Accuser, Member, MemberState, Why} from "./api.js" */

const KEYS_SHOWN = 50;
const WHY_NOT = new Map([
  ["not_an_observer", "not an observer"], ["out_of_reach", "unreachable itself"], ["not_a_member", "not a member"],
]);
const PROBE_RESULTS = new Map([
  ["due", "waiting"], ["running", "in progress"], ["answered", "answered"], ["failed", "no answer"],
]);

const dialog = find("member", HTMLDialogElement);

function selectedId() {
  return new URLSearchParams(location.hash.slice(1)).get("member");
}

/** @param {Why} why */
function explanation(why) {
  const last = why.history.at(-1);
  const isDoubted = toneOf(why.state) === "warn";
  return [
    el("h3", {}, `Why it is ${conditionOf(why)}`),
    last?.state === conditionOf(why) && last.reason && el("p", {}, "Last change: ", last.reason, "."),
    why.failed && el("p", {}, "It does not answer this node's probes."),
    ...(isDoubted && why.missing.length > 0
      ? [el("p", {}, "Still needed to declare it dead:"),
        el("ul", {class: "bullets"}, why.missing.map((text) => el("li", {}, withCode(text))))]
      : why.missing.map((text) => el("p", {}, withCode(`${capitalize(text)}.`)))),
    why.state === "dead" && el("p", {}, "It becomes alive again when its agent returns."),
  ];
}

/** @param {Member} member */
function healthChecks(member) {
  const rows = checksOf(member).map(([name, result]) => el("li", {class: "spread", "data-key": name},
    el("bdi", {}, name), badge(result, result === "passing" ? "good" : "bad")));
  return rows.length > 0 ? [el("h3", {}, "Health checks"), el("ul", {id: "checks", class: "rows"}, rows)] : [];
}

/** @param {?MemberState} state */
function publishedState(state) {
  if (!state?.keys.length) return [];
  const rows = state.keys.slice(0, KEYS_SHOWN).map(({key, size, value}) => el("li", {class: "spread", "data-key": key},
    el("bdi", {}, key), value ? el("code", {}, el("bdi", {}, value)) : el("span", {class: "muted"}, bytes(size))));
  const more = state.keys.length - KEYS_SHOWN;
  return [
    el("h3", {}, "Published state"),
    el("ul", {id: "published", class: "rows"}, rows),
    more > 0 && el("p", {class: "muted"}, withCode(`\`quorumor state list\` shows ${count(more)} more.`)),
  ];
}

/** @param {Accuser} accuser */
function accusation({counts, why_not: whyNot, heard_ms: heard}) {
  if (counts) return badge(`accused it ${duration(heard)} ago`, "bad");
  return el("span", {class: "muted"}, `accusation ignored: ${WHY_NOT.get(whyNot ?? "") ?? whyNot}`);
}

/**
 * @param {{id: string, name: string, self: boolean}} observer
 * @param {Element} verdict
 */
function observerRow(observer, verdict) {
  return el("li", {class: "spread", "data-key": observer.id},
    el("span", {class: "chips"}, memberLink(observer), observer.self && chip("this node")), verdict);
}

/** @param {Why} why */
function observers({accusers, silent_observers: silent, tally, defense}) {
  const summary = defense
    ? `Accusations that count: ${tally.counting}. Needed to declare it dead: ${tally.needed}.`
    : "The quorum defense is off, so one accusation is enough.";
  return [
    el("h3", {}, "Observers"),
    el("p", {class: "muted"}, summary),
    el("ul", {id: "observers", class: "rows"},
      accusers.map((accuser) => observerRow(accuser, accusation(accuser))),
      silent.map((observer) => observerRow(observer,
        el("span", {class: "muted"}, "no accusation", observer.state !== "alive" && ` (${observer.state})`)))),
  ];
}

/** @param {Why} why */
function pastStates({history}) {
  const rows = history.map(({time, state, reason}) => moment(`${time} ${state}`, time, toneOf(state),
    el("strong", {}, state), reason && el("span", {class: "muted"}, ` · ${reason}`)));
  return [
    el("h3", {}, "History"),
    rows.length > 0
      ? el("ol", {id: "history", class: "timeline"}, rows.reverse())
      : el("p", {class: "muted"}, "Its state has not changed since this node started."),
  ];
}

/**
 * @param {Member} member
 * @param {Why} why
 */
function properties(member, why) {
  const tags = tagTexts(member);
  return [el("h3", {}, "Details"), facts({
    "Zone": member.zone,
    "Address": member.endpoints.join(", "),
    "Path": !member.self && pathText(member),
    "Round trip": !member.self && roundTripText(member),
    "Last heard": !member.self && (why.last_heard_ms === null ? "never" : `${duration(why.last_heard_ms)} ago`),
    "Last probe": PROBE_RESULTS.get(why.last_probe.result),
    "Roles": member.roles.join(", "),
    "Credential expires": member.not_after && expiryDate(member.not_after),
    "Tags": tags.length > 0 && el("span", {class: "chips"}, tags.map(chip)),
    "Release": member.release && el("bdi", {}, member.release),
    "Generation": member.generation,
    "Incarnation": member.incarnation,
    "Id": el("code", {}, member.id),
  })];
}

/**
 * Opens, updates or closes the dialog, as the URL says.
 * @param {Member[]} members
 */
export async function showDetails(members) {
  const id = selectedId();
  if (!id) return dialog.close();
  const member = members.find((candidate) => candidate.id === id);
  const answers = member && await Promise.all([fetchWhy(id), fetchState(id)]).catch((error) => {
    if (error instanceof ApiError) return null;
    throw error;
  });
  if (id !== selectedId()) return;
  show("member-name", member?.name ?? "Unknown member");
  if (member && answers) {
    const [why, state] = answers;
    const since = el("p", {id: "member-state"},
      stateBadges(why), conditionOf(why) === why.state && ` for ${duration(why.since_ms)}`);
    const sections = [
      explanation(why), healthChecks(member), publishedState(state), observers(why), pastStates(why),
      properties(member, why),
    ];
    show("member-details", since, sections.map((section) => el("section", {}, section)));
  } else {
    show("member-details", el("p", {class: "empty"},
      member ? "Cannot load the details. Trying again." : "This node does not list this member."));
  }
  if (!dialog.open) dialog.showModal();
}

function close() {
  history.replaceState(null, "", location.pathname + location.search);
  dialog.close();
}

// The `close` event comes late, when an update may have opened the dialog again.
dialog.addEventListener("cancel", close);
find("close", Element).addEventListener("click", close);
dialog.addEventListener("click", ({target, offsetX}) => {
  if (target === dialog && offsetX < 0) close();  // on the backdrop
});
