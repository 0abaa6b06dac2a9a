import { ApiError, asApiError, call } from "../../lib/api.js";
import { fromBase64, prefixRange, toBase64 } from "../../lib/bytes.js";
import { formatCount, num, plural } from "../../lib/format.js";
import { SCAN_TIMEOUT_MILLIS } from "./leases.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Int64, QueueEntry, RevisionInfo } from "../../lib/messages.js" */

/**
 * @typedef {object} Contender
 * @property {Bytes} key
 * @property {NonNullable<QueueEntry["state"]> | "WAITING"} state
 * @property {number} position its place among the waiters
 * @property {Bytes} value its beginning, if the queue is an election
 * @property {Int64} createRevision its fencing token
 * @property {RevisionInfo} [modified]
 * @property {Int64} [lease] a durable permit has none
 */

/**
 * A lock, election, or semaphore, as the server has recognized it.
 *
 * @typedef {object} Queue
 * @property {Bytes} prefix
 * @property {(typeof KINDS)[keyof typeof KINDS]} kind
 * @property {number} permits
 * @property {number} holders
 * @property {number} waiters
 * @property {number} length the number of entries, including those behind the front
 * @property {Contender[]} front
 */

const KINDS = /** @type {const} */ ({
  LOCK: "Lock",
  ELECTION: "Election",
  SEMAPHORE: "Semaphore",
  SEMAPHORE_OR_ELECTION: "Semaphore or election",
});

const VALUE_BYTES = 128;

// The server reads a whole prefix to sort it, and one key can make any prefix look like a queue.
const MAX_PREVIEWED_KEYS = 10_000;

/**
 * @param {Bytes} prefix the result has another one if this names the holder of a durable permit
 * @param {number} limit
 * @param {Contender[]} known contenders from the previous poll
 * @param {AbortSignal} signal
 * @returns {Promise<Queue>}
 */
export async function loadQueue(prefix, limit, known, signal) {
  const request = { queue: toBase64(prefix), key_limit: limit };
  const { queue } = await call("Locks", request, { signal, timeout: SCAN_TIMEOUT_MILLIS });
  if (!queue) {
    throw new ApiError("failed", "This member is too old to tell who holds a lock.");
  }
  const kind = KINDS[queue.kind ?? "LOCK"];
  const front = await Promise.all(
    (queue.entries ?? []).map(async (entry) => ({
      key: fromBase64(entry.key),
      state: entry.state ?? /** @type {const} */ ("WAITING"),
      position: num(entry.position),
      value:
        kind === "Election" && entry.state !== "OTHER" ? await readValue(entry, known, signal) : "",
      createRevision: entry.create_revision,
      modified: entry.modified,
      lease: entry.lease,
    })),
  );
  return {
    prefix: fromBase64(queue.prefix),
    kind,
    permits: num(queue.permits),
    holders: num(queue.holders),
    waiters: num(queue.waiters),
    length: front.length + num(queue.omitted),
    front,
  };
}

/**
 * Returns a queue with its first contender, unless the user may not read all of it or it is too
 * long.
 *
 * @type {(prefix: Bytes, known: Contender[], signal: AbortSignal) => Promise<Queue | undefined>}
 */
export async function previewQueue(prefix, known, signal) {
  try {
    const { count } = await call("Range", { ...prefixRange(prefix), count_only: true }, { signal });
    return num(count) > MAX_PREVIEWED_KEYS ? undefined : await loadQueue(prefix, 1, known, signal);
  } catch (error) {
    if (asApiError(error).kind !== "denied") {
      throw error;
    }
    return undefined;
  }
}

/**
 * Reads the beginning of a candidate's value, once for each version.
 *
 * @type {(entry: QueueEntry, known: Contender[], signal: AbortSignal) => Promise<Bytes>}
 */
async function readValue({ key, modified }, known, signal) {
  const unchanged = known.find(
    (other) =>
      other.value &&
      other.key === fromBase64(key) &&
      other.modified?.revision === modified?.revision,
  );
  if (unchanged) {
    return unchanged.value;
  }
  const { version } = await call("Show", { key, values: { max_bytes: VALUE_BYTES } }, { signal });
  return fromBase64(version?.value.content);
}

/**
 * Says how many permits are taken, unless the queue has one holder whatever its kind.
 *
 * @param {Queue} queue
 */
export function permitsTaken({ kind, holders, permits }) {
  const taken = `${formatCount(holders)} of ${plural(permits, "permit")} taken`;
  return kind === "Semaphore" ? taken : holders > 1 ? `If a semaphore, ${taken}` : "";
}

/** @type {(prefix: Bytes) => Bytes} */
export const queueName = (prefix) => prefix.slice(0, -1) || prefix;
