// The member list: grouped by zone, with a search and a filter by state.
import {el, find, show} from "./dom.js";
import {compareNames, count, plural} from "./format.js";
import {
  STATE_TONES, checksNote, checksOf, chip, conditionOf, failsCheck, icon, memberLink, pathText, roundTripText,
  stateBadges, statesOf, tagTexts, toneOf,
} from "./parts.js";

/** @import {Member, Snapshot} from "./api.js" */

const PAGE_ROWS = 50;
const ROW_TAGS = 3;
const FAILING = "failing a check";  // a filter in addition to the states

const search = find("search", HTMLInputElement);
const more = find("more", HTMLButtonElement);

/** @type {Member[]} sorted by zone and name */
let members = [];
let leader = "";
let filter = "all";
let limit = PAGE_ROWS;

/**
 * @param {Member} member
 * @param {string} state
 */
function hasState(member, state) {
  return state === FAILING ? failsCheck(member) : state === "all" || conditionOf(member) === state;
}

/**
 * An id must match from its start and with 8 digits or more, because a short word is part of many ids.
 * @param {Member} member
 * @param {string[]} words
 */
function matches(member, words) {
  const {name, zone, roles, endpoints} = member;
  const parts = [name, zone, ...statesOf(member), pathText(member), ...roles, ...endpoints, ...tagTexts(member)];
  const text = [...parts, ...checksOf(member).flat()].join(" ").toLowerCase();
  return words.every((word) => text.includes(word) || (word.length >= 8 && member.id.startsWith(word)));
}

/** @param {Member[]} list */
function byZone(list) {
  /** @type {Map<string, Member[]>} */
  const zones = new Map(list.map((member) => [member.zone, []]));
  for (const member of list) zones.get(member.zone)?.push(member);
  return [...zones];
}

/**
 * Chooses the rows of a long list: members with a problem first, then an equal share of each zone.
 * @param {Member[][]} zones
 */
function chooseRows(zones) {
  const hasProblem = (/** @type {Member} */ member) =>
    Number(member.failed || toneOf(member.state) === "warn" || failsCheck(member));
  const ranked = zones.flatMap((zone) => zone.map((member, place) => ({member, place, problem: hasProblem(member)})));
  ranked.sort((a, b) => b.problem - a.problem || a.place - b.place);
  return new Set(ranked.slice(0, limit).map(({member}) => member));
}

/** @param {Member} member */
function row(member) {
  const labels = [...member.roles, ...tagTexts(member)];
  const short = labels.slice(0, ROW_TAGS).map((text) => (text.length > 40 ? `${text.slice(0, 39)}…` : text));
  return el("tr", {class: "member", "data-key": member.id},
    el("th", {scope: "row"}, el("span", {class: "chips"},
      memberLink(member), member.self && chip("this node"),
      member.superseded ? chip("superseded") : member.name === leader && chip("leader")),
    el("div", {class: "address muted"}, member.endpoints.at(0))),
    el("td", {}, stateBadges(member), checksNote(member)),
    el("td", {class: "wide"}, pathText(member)),
    el("td", {class: "wide"}, roundTripText(member)),
    el("td", {class: "wide"}, el("span", {class: "chips"},
      short.map(chip), labels.length > ROW_TAGS && chip(`+${labels.length - ROW_TAGS}`))));
}

/**
 * Counts all members of the zone, whatever the search and the filter show.
 * @param {string} zone
 */
function zoneRow(zone) {
  const list = members.filter((member) => member.zone === zone);
  const alive = list.filter((member) => hasState(member, "alive")).length;
  const total = el("span", {class: "muted"}, ` · ${count(alive)} of ${count(list.length)} alive`);
  // Narrow screens hide the last three columns, and a cell that spanned them would bring them back.
  return el("tr", {class: "zone"},
    el("th", {scope: "rowgroup", colspan: 2}, el("strong", {}, zone || "No zone"), total),
    el("td", {class: "wide", colspan: 3}));
}

/**
 * @param {[string, Member[]][]} zones
 * @param {Set<Member>} rows
 */
function table(zones, rows) {
  const hasZones = members.some((member) => member.zone);
  const titles = ["Name and address", "State", "Path", "RTT", "Roles and tags"];
  const head = titles.map((title, index) => el("th", {scope: "col", class: index < 2 ? "" : "wide"}, title));
  return el("table", {},
    el("thead", {}, el("tr", {}, head)),
    zones.map(([zone, list]) => {
      const shown = list.filter((member) => rows.has(member));
      return shown.length > 0 && el("tbody", {"data-key": `zone ${zone}`}, hasZones && zoneRow(zone), shown.map(row));
    }));
}

function filterButtons() {
  return ["all", ...STATE_TONES.keys(), FAILING].map((state) => {
    const n = members.filter((member) => hasState(member, state)).length;
    const isPressed = state === filter;
    if (n === 0 && state !== "all" && !isPressed) return null;
    return el("button", {type: "button", "data-key": state, "aria-pressed": String(isPressed)},
      state !== "all" && icon(state === FAILING ? "bad" : toneOf(state)),
      `${count(n)} ${state === "all" ? "in all" : state}`);
  });
}

function render() {
  const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
  const found = words.length > 0 ? members.filter((member) => matches(member, words)) : members;
  const selected = found.filter((member) => hasState(member, filter));
  const zones = byZone(selected);
  const rows = chooseRows(zones.map(([, list]) => list));
  show("filters", filterButtons());
  show("members", rows.size > 0 ? table(zones, rows) : el("p", {class: "empty"}, "No member matches."));
  show("shown", rows.size < members.length
    ? `Showing ${count(rows.size)} of ${plural(members.length, "member")}`
    : "Select a member to see why it has its state.");
  more.hidden = rows.size === selected.length;
}

/** @param {Snapshot} snapshot */
export function showMembers(snapshot) {
  members = [...snapshot.members].sort((a, b) => compareNames(a.zone, b.zone) || compareNames(a.name, b.name));
  leader = snapshot.status.views?.leader ?? "";
  render();
}

search.addEventListener("input", () => {
  limit = PAGE_ROWS;
  render();
});
more.addEventListener("click", () => {
  limit *= 2;
  render();
});
find("filters", Element).addEventListener("click", ({target}) => {
  const state = target instanceof Element && target.closest("button")?.dataset.key;
  if (!state) return;
  filter = state === filter ? "all" : state;
  render();
});
document.addEventListener("keydown", (event) => {
  if (event.key !== "/" || event.target instanceof HTMLInputElement || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  search.focus();
});
