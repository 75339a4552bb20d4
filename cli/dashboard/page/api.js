// Reads the dashboard's routes. The types list the fields that the page uses; node/api/json/objects.h defines them.
// 64-bit numbers arrive as strings.

/**
 * @typedef {{id: string, name: string, state: string, zone: string, endpoints: string[], roles: string[],
 *   tags: Record<string, string>, self: boolean, failed: boolean, lapsed: boolean, since_ms: number,
 *   round_trip_us: ?number, path: ?string, relay: ?string, release: string, generation: string,
 *   incarnation: string, superseded: boolean, not_after?: string, checks?: Record<string, string>}} Member
 * @typedef {{view: ?string, leader: ?string, size: number, member: boolean, in_touch: boolean, voters: number,
 *   voters_reachable: number, quorum: number, reason: ?string}} Views
 * @typedef {{id: string, name: string, label: string, generation: string, joined: boolean, uptime_ms: number,
 *   observers: {k: number, tolerated: number}, counters: {bytes_in: string, bytes_out: string},
 *   views?: Views}} Status
 * @typedef {{subject: string, ok: boolean, warning?: boolean, text: string}} Finding
 * @typedef {{epoch: string, state: string, age_ms: number, signer: string, holders: number}} Epoch
 * @typedef {{epochs: Epoch[], alive: number, rotates_in_ms: ?number, laggards: string[], unheard: string[],
 *   expired: string[]}} Keys
 * @typedef {{id: string, name: string, refused: number, share: number,
 *   channels: Record<string, {refused: number}>}} Peer
 * @typedef {{name: string}} UserEvent
 * @typedef {{seq: string, time: string, event: string, member: ?string, id: ?string, endpoint: ?string,
 *   reason: ?string, cause: ?{accusers: string[], needed: number}, user_event: ?UserEvent, message: ?UserEvent,
 *   state: ?{set: string[], deleted: string[]},
 *   view: ?{view: string, size: number, leader: string, added: string[], removed: string[]}}} ClusterEvent
 * @typedef {{id: string, name: string, self: boolean, heard_ms: number, counts: boolean, why_not: ?string}} Accuser
 * @typedef {{id: string, name: string, self: boolean, state: string, failed: boolean, since_ms: number,
 *   defense: boolean, missing: string[], accusers: Accuser[], tally: {counting: number, needed: number},
 *   silent_observers: {id: string, name: string, state: string, self: boolean}[],
 *   history: {time: string, state: string, reason: string}[], last_heard_ms: ?number,
 *   last_probe: {result: string}}} Why
 * @typedef {{keys: {key: string, size: number, value?: string}[]}} MemberState
 * @typedef {{name: string, cluster: string, own: boolean, live: ?number, failed: ?number, disagree: boolean,
 *   gateways: {name: string, live: number, failed: number}[], unfollowed_term?: ?number}} Site
 * @typedef {{role: string, zone: string, leader: string}} LeasedScope
 * @typedef {{leads: boolean, held: boolean, token: number | string, wait_ms: number, reason?: string,
 *   in_use?: LeasedScope[]}} Lease
 * @typedef {{status: Status, members: Member[], keys: Keys, peers: Peer[], events: ClusterEvent[], sites: Site[],
 *   lease: ?Lease, findings: Finding[]}} Snapshot
 */

const TIMEOUT_MS = 10_000;
const TOKEN_KEY = "quorumor-token";

export class ApiError extends Error {
  /** @param {number} status the HTTP status, or 0 if there was no answer */
  constructor(status) {
    super(`HTTP status ${status}`);
    this.status = status;
  }
}

/** Storage throws if the browser blocks site data. The token then lasts until the next reload. */
function storage() {
  try {
    return window.sessionStorage;
  } catch {
    return null;
  }
}

let token = storage()?.getItem(TOKEN_KEY) ?? "";

export function hasToken() {
  return token !== "";
}

/** @param {string} value */
export function setToken(value) {
  token = value;
  storage()?.setItem(TOKEN_KEY, value);
}

/** Moves a token from the page's address into the storage, so that a copied link or a bookmark lacks it. */
export function takeTokenFromAddress() {
  const given = new URLSearchParams(location.search).get("token");
  if (given === null) return;
  if (/^[!-~]+$/.test(given)) setToken(given);
  history.replaceState(null, "", location.pathname + location.hash);
}

/** @param {string} route */
async function get(route) {
  let status = 0;
  try {
    const headers = new Headers(token ? {Authorization: `Bearer ${token}`} : {});
    const response = await fetch(`api/${route}`, {headers, signal: AbortSignal.timeout(TIMEOUT_MS)});
    if (response.ok) return await response.json();
    status = response.status;
  } catch {
    // No complete answer: the status stays 0.
  }
  throw new ApiError(status);
}

/**
 * Null if the agent does not know the subject, or the cluster lacks the feature.
 * @param {string} route
 */
function getIfOffered(route) {
  return get(route).catch((error) => {
    if (error instanceof ApiError && (error.status === 404 || error.status === 409)) return null;
    throw error;
  });
}

/** @returns {Promise<Snapshot>} */
export async function fetchSnapshot() {
  const status = await get("status");  // first and alone, so that an outage costs one request
  const [{findings}, members, keys, {peers}, events, federation, lease] = await Promise.all([
    get("check"), get("members"), get("keys"), get("peers"), get("events"),
    getIfOffered("sites"), status.views?.view ? getIfOffered("lease") : null,
  ]);
  return {status, members, keys, peers, events, sites: federation?.sites ?? [], lease, findings};
}

/**
 * @param {string} id
 * @returns {Promise<Why>}
 */
export function fetchWhy(id) {
  return get(`why?name=${encodeURIComponent(id)}`);
}

/**
 * @param {string} id
 * @returns {Promise<?MemberState>}
 */
export function fetchState(id) {
  return getIfOffered(`state?member=${encodeURIComponent(id)}`);
}
