// Polls the agent and shows the result, or why there is none.
import {ApiError, fetchSnapshot, hasToken, setToken, takeTokenFromAddress} from "./api.js";
import {showDetails} from "./details.js";
import {el, find, show} from "./dom.js";
import {showEvents} from "./events.js";
import {clock} from "./format.js";
import {showMembers} from "./members.js";
import {showKeys, showPeers, showView} from "./panels.js";
import {badge, icon, note, withCode} from "./parts.js";
import {showSites} from "./sites.js";
import {showSummary} from "./summary.js";
import {showTraffic} from "./traffic.js";

/** @import {Member} from "./api.js" */

const POLL_MS = 1000;
const PANELS = [showSummary, showMembers, showEvents, showSites, showTraffic, showView, showKeys, showPeers];

const cluster = find("cluster", HTMLElement);
const login = find("login", HTMLFormElement);
const token = find("token", HTMLInputElement);
const pause = find("pause", HTMLButtonElement);

/** @type {Member[]} */
let members = [];
/** @type {?Date} */
let updated = null;
let isPaused = false;

async function update() {
  const snapshot = await fetchSnapshot();
  if (isPaused) return;
  members = snapshot.members;
  updated = new Date();
  for (const panel of PANELS) panel(snapshot);
  show("connection", badge("Live", "good"));
  show("outage");
  cluster.hidden = pause.hidden = false;
  cluster.classList.remove("stale");
  await showDetails(members);
}

/** @param {unknown} error */
function outageText(error) {
  if (!(error instanceof ApiError)) return "The agent's answer has an unknown format. Use the same release for both.";
  if (error.status === 0) return "The dashboard does not answer. Check that `quorumor dashboard` is running.";
  if (error.status === 502) return "The agent does not answer. Check that `quorumor agent` is running.";
  return `The request failed with HTTP status ${error.status}.`;
}

/**
 * Withdraws the verdict on the cluster, because the data is no longer current.
 * @param {string} word
 * @param {"bad" | "quiet"} tone
 */
function showStale(word, tone) {
  document.title = `${word} · quorumor`;
  show("connection", badge(word, tone));
  show("headline", icon(tone), "The cluster's present state is unknown");
  cluster.classList.add("stale");
}

/** @param {unknown} error */
function showOutage(error) {
  if (!(error instanceof ApiError)) console.error(error);
  if (isPaused) return;
  showStale("Disconnected", "bad");
  show("outage", el("div", {class: "notice bad-notice"}, note("bad", withCode(outageText(error)),
    updated && ` The data below is from ${clock(updated)}.`, " This page reconnects by itself.")));
  if (updated) showDetails(members);  // the dialog covers the notice
}

function askForToken() {
  document.title = "quorumor";
  show("connection");
  show("outage");
  show("login-error", hasToken() && "That token is wrong.");
  find("member", HTMLDialogElement).close();
  cluster.hidden = pause.hidden = true;
  login.hidden = false;
  token.select();
}

/** A background tab polls too, for its title. A large cluster's answers take longer, and are requested less often. */
async function poll() {
  const begun = performance.now();
  try {
    if (!isPaused) await update();
  } catch (error) {
    if (error instanceof ApiError && error.status === 401) return askForToken();
    showOutage(error);
  }
  setTimeout(poll, Math.min(Math.max(POLL_MS, 4 * (performance.now() - begun)), 5 * POLL_MS));
}

login.addEventListener("submit", (event) => {
  event.preventDefault();
  setToken(token.value.trim());
  login.hidden = true;
  poll();
});
pause.addEventListener("click", () => {
  isPaused = !isPaused;
  show("pause", isPaused ? "Resume" : "Pause");
  showStale(isPaused ? "Paused" : "Connecting", "quiet");
  show("outage", isPaused && updated &&
    el("div", {class: "notice"}, note("warn", `Updates are paused. The data below is from ${clock(updated)}.`)));
});
window.addEventListener("hashchange", () => showDetails(members));

takeTokenFromAddress();
show("connection", badge("Connecting", "quiet"));
poll();
