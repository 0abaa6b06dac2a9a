/**
 * The API sends 64-bit integers as strings and omits zeros, so these functions accept both.
 *
 * @typedef {string | number | undefined} Numeric
 */

const LOCALE = "en-US";
const integers = new Intl.NumberFormat(LOCALE, { maximumFractionDigits: 0 });
const decimals = new Intl.NumberFormat(LOCALE, { maximumFractionDigits: 1 });
const days = new Intl.DateTimeFormat(LOCALE, { month: "short", day: "numeric" });
const clock = new Intl.DateTimeFormat(LOCALE, { timeStyle: "medium", hourCycle: "h23" });

const SIZE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

/** @type {(value: Numeric) => number} */
export const num = (value) => Number(value ?? 0);

/** @type {(value: Numeric) => string} */
export const formatCount = (value) => integers.format(num(value));

/**
 * Formats a measurement, with one decimal if it is below 100.
 *
 * @type {(value: number) => string}
 */
export const formatDecimal = (value) => (value < 100 ? decimals : integers).format(value);

/**
 * Formats a count with its noun: "1 key", "1,024 keys".
 *
 * @param {Numeric} count
 * @param {string} noun
 */
export function plural(count, noun, nouns = `${noun}s`) {
  return `${formatCount(count)} ${num(count) === 1 ? noun : nouns}`;
}

/** @param {Numeric} bytes */
export function formatBytes(bytes) {
  let size = num(bytes);
  let unit = 0;
  for (; size >= 1024 && unit < SIZE_UNITS.length - 1; unit++) {
    size /= 1024;
  }
  return `${formatDecimal(size)} ${SIZE_UNITS[unit]}`;
}

/** @param {number} fraction */
export function formatPercent(fraction) {
  return fraction > 0 && fraction < 0.001 ? "<0.1%" : `${formatDecimal(fraction * 100)}%`;
}

/** @param {Numeric} micros */
export function formatLatency(micros) {
  const value = num(micros);
  if (value < 1000) {
    return `${formatCount(value)} µs`;
  }
  return value < 1e6 ? `${formatDecimal(value / 1e3)} ms` : `${formatDecimal(value / 1e6)} s`;
}

/**
 * Formats a duration in its two largest units: "45s", "3m 20s", "2d 4h".
 *
 * @param {Numeric} millis
 */
export function formatDuration(millis) {
  const seconds = Math.max(0, Math.floor(num(millis) / 1000));
  const parts = [
    `${Math.floor(seconds / 86400)}d`,
    `${Math.floor(seconds / 3600) % 24}h`,
    `${Math.floor(seconds / 60) % 60}m`,
    `${seconds % 60}s`,
  ];
  const isSignificant = (/** @type {string} */ part) => !part.startsWith("0");
  const first = parts.findIndex(isSignificant);
  const largest = first < 0 ? [] : parts.slice(first, first + 2);
  return largest.filter(isSignificant).join(" ") || "0s";
}

/**
 * Formats the local time of day: "14:03:27".
 *
 * @type {(millis: Numeric) => string}
 */
export const formatClock = (millis) => clock.format(num(millis));

/**
 * Formats a local time, with the date unless it is today.
 *
 * @param {Numeric} millis
 */
export function formatTime(millis) {
  const date = new Date(num(millis));
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday ? clock.format(date) : `${days.format(date)}, ${clock.format(date)}`;
}

/**
 * Formats the ID of a lease, member, or connection in hexadecimal, as `kvorum ctl` does.
 *
 * @type {(id: Numeric) => string}
 */
export const formatId = (id) => BigInt(id ?? 0).toString(16);

/** @type {(member: import("./messages.js").MemberRef) => string} */
export const memberName = (member) => member.name || formatId(member.id);
