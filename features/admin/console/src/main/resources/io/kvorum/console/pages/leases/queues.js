import { asApiError, call } from "../../lib/api.js";
import { fromBase64, parentPrefix, prefixRange } from "../../lib/bytes.js";
import { num } from "../../lib/format.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Int64, KeyValue, RevisionInfo } from "../../lib/messages.js" */

/**
 * @typedef {object} Contender
 * @property {Bytes} key
 * @property {Bytes} value its beginning
 * @property {Int64} createRevision its place in the queue, and its fencing token
 * @property {Int64} modRevision
 * @property {RevisionInfo} [modified]
 * @property {Int64} [lease] a durable permit has none
 */

/**
 * A lock, election, or semaphore: all keys with a prefix, in order of creation.
 *
 * @typedef {object} Queue
 * @property {Bytes} prefix
 * @property {"Lock" | "Election" | "Semaphore"} kind
 * @property {number} permits how many contenders at the front are holders
 * @property {number} length
 * @property {Contender[]} front
 */

const VALUE_BYTES = 128;

// The server reads a whole prefix to sort it, and one key can make any prefix look like a queue.
const MAX_PREVIEWED_KEYS = 10_000;
const PREVIEW_LENGTH = 2;

/**
 * @param {Bytes} prefix
 * @param {number} limit
 * @param {Contender[]} known contenders from the previous poll
 * @param {AbortSignal} signal
 * @returns {Promise<Queue>}
 */
export async function loadQueue(prefix, limit, known, signal) {
  const request = {
    ...prefixRange(prefix),
    limit,
    keys_only: true,
    sort_target: "CREATE",
    sort_order: "ASCEND",
  };
  const { kvs = [], count } = await call("Range", request, { signal });
  const front = (await Promise.all(kvs.map((kv) => readContender(kv, known, signal)))).flat();
  return { prefix, ...classify(front), length: num(count) - (kvs.length - front.length), front };
}

/**
 * Returns the front of the queue that the contenders under a prefix are in, unless the user may not
 * read all of it or it is too long.
 *
 * @param {Bytes} prefix
 * @param {Contender[]} known
 * @param {AbortSignal} signal
 */
export async function previewQueue(prefix, known, signal) {
  const queue = await tryPreview(prefix, known, signal);
  return queue && ((await enclosingSemaphore(queue, known, signal)) ?? queue);
}

/**
 * A key that waits for a durable permit is named `name/holder/lease`, so it seems to hold a semaphore
 * of its own. In that case, this returns the front of the semaphore `name`.
 *
 * @param {Queue} queue
 * @param {Contender[]} known
 * @param {AbortSignal} signal
 */
export async function enclosingSemaphore(queue, known, signal) {
  const parent = parentPrefix(queue.prefix);
  if (queue.kind !== "Semaphore" || queue.length > 1 || !parent.endsWith("/")) {
    return undefined;
  }
  const outer = await tryPreview(parent, known, signal);
  const isHeld =
    outer?.kind === "Semaphore" &&
    outer.permits === queue.permits &&
    outer.front.some(({ key, lease }) => !lease || parentPrefix(key) === parent);
  return isHeld ? outer : undefined;
}

/** @type {(prefix: Bytes, known: Contender[], signal: AbortSignal) => Promise<Queue | undefined>} */
async function tryPreview(prefix, known, signal) {
  try {
    const { count } = await call("Range", { ...prefixRange(prefix), count_only: true }, { signal });
    return num(count) > MAX_PREVIEWED_KEYS
      ? undefined
      : await loadQueue(prefix, PREVIEW_LENGTH, known, signal);
  } catch (error) {
    if (asApiError(error).kind !== "denied") {
      throw error;
    }
    return undefined;
  }
}

/**
 * Range would return whole values and no authors, so each key is read with Show, once.
 *
 * @param {KeyValue} kv
 * @param {Contender[]} known
 * @param {AbortSignal} signal
 * @returns {Promise<Contender[]>} nothing if the key has left the queue since
 */
async function readContender(kv, known, signal) {
  const key = fromBase64(kv.key);
  const unchanged = known.find(
    (other) => other.key === key && other.modRevision === kv.mod_revision,
  );
  if (unchanged) {
    return [unchanged];
  }
  const request = { key: kv.key, values: { max_bytes: VALUE_BYTES } };
  const { version, modified } = await call("Show", request, { signal });
  if (version?.create_revision !== kv.create_revision) {
    return [];
  }
  const { create_revision: createRevision, mod_revision: modRevision, lease } = version;
  return [
    { key, value: fromBase64(version.value.content), createRevision, modRevision, modified, lease },
  ];
}

/**
 * The values of a lock are empty, and those of a semaphore are its number of permits.
 *
 * @param {Contender[]} front
 * @returns {Pick<Queue, "kind" | "permits">}
 */
function classify(front) {
  const [value = "", ...others] = new Set(front.map((contender) => contender.value));
  if (others.length === 0 && /^[1-9]\d{0,9}$/.test(value)) {
    return { kind: "Semaphore", permits: Number(value) };
  }
  return { kind: value || others.length > 0 ? "Election" : "Lock", permits: 1 };
}

/** @type {(queue: Queue) => number} */
export const holderCount = ({ permits, length }) => Math.min(permits, length);

/** @type {(prefix: Bytes) => Bytes} */
export const queueName = (prefix) => prefix.slice(0, -1) || prefix;

/**
 * The key of a lock without a lease never expires. In a semaphore, it is a durable permit.
 *
 * @type {(queue: Pick<Queue, "kind">, contender: Contender) => boolean}
 */
export const isOrphan = ({ kind }, { key, lease }) =>
  kind === "Lock" && !lease && /\/-?[0-9a-f]{12,16}$/.test(key);
