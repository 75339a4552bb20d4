// Formats numbers, times and lists as text.

/** @param {number} n */
export function count(n) {
  return n.toLocaleString("en-US");
}

/**
 * @param {number} n
 * @param {string} noun
 */
export function plural(n, noun) {
  return `${count(n)} ${noun}${n === 1 ? "" : "s"}`;
}

/** @param {string} text */
export function capitalize(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** @param {number} ms */
export function duration(ms) {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  return seconds < 48 * 3600 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} days`;
}

/** @param {number} n */
export function bytes(n) {
  const units = ["B", "kB", "MB", "GB", "TB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(n, 1)) / 3));
  return `${Number((n / 1000 ** power).toFixed(power === 0 ? 0 : 1))} ${units[power]}`;
}

/** @param {?number} microseconds */
export function roundTrip(microseconds) {
  return microseconds === null ? "–" : `${(microseconds / 1000).toFixed(microseconds < 10_000 ? 1 : 0)} ms`;
}

const TIME = new Intl.DateTimeFormat("en-GB", {timeStyle: "medium"});
const DAY = new Intl.DateTimeFormat("en-GB", {month: "short", day: "numeric"});

/**
 * Local time, with the day unless it is today.
 * @param {Date} date
 */
export function clock(date) {
  const isToday = date.toDateString() === new Date().toDateString();
  return (isToday ? "" : `${DAY.format(date)} `) + TIME.format(date);
}

/** @param {string} end RFC 3339 */
export function expiryDate(end) {
  const left = Date.parse(end) - Date.now();
  return `${end.slice(0, 10)} (${left < 0 ? "expired" : `in ${duration(left)}`})`;
}

/**
 * @param {string[]} list
 * @param {number} total how many there are, if the list is incomplete
 */
export function names(list, total = list.length) {
  const shown = list.slice(0, 12);
  return shown.join(", ") + (total > shown.length ? ` and ${count(total - shown.length)} more` : "");
}

/** Sorts n2 before n10. */
export const compareNames = new Intl.Collator("en", {numeric: true}).compare;
