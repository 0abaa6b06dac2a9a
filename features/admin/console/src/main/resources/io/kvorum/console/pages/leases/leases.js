import { call, collect } from "../../lib/api.js";
import { fromBase64, toBase64 } from "../../lib/bytes.js";
import { num } from "../../lib/format.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Int64 } from "../../lib/messages.js" */

/**
 * A reading of a lease's TTL. Times are milliseconds of `performance.now()`.
 *
 * @typedef {{ readAt: number, remaining: number, granted: number }} Ttl
 */

/**
 * @typedef {object} Lease
 * @property {Int64} id a string, because a number cannot hold every ID
 * @property {Ttl} ttl
 * @property {string} [holder] who wrote the first of its keys
 * @property {number} keyCount
 * @property {Bytes[]} keys the first of its keys
 * @property {boolean} hasOtherKeys whether it has keys outside the prefix, or unreadable ones
 */

/** The server may read every key that has a lease before it responds. */
export const SCAN_TIMEOUT_MILLIS = 60_000;

const MAX_TTL_AGE_MILLIS = 10_000;

/**
 * Parses a lease ID in hexadecimal. A negative one can have a sign or be in two's complement.
 *
 * @param {string} text
 * @returns {Int64 | undefined}
 */
export function parseLeaseId(text) {
  const [, sign, digits = "0"] = /^(-?)([0-9a-f]{1,16})$/i.exec(text.trim()) ?? [];
  const id = BigInt.asIntN(64, BigInt(`0x${digits}`) * (sign ? -1n : 1n));
  return id ? String(id) : undefined;
}

/**
 * @param {{ prefix?: Bytes, id?: Int64, start_id?: Int64, limit?: number, key_limit?: number }} request
 * @param {Lease[]} previous the result of the previous poll
 * @param {AbortSignal} signal
 * @returns {Promise<{ leases: Lease[], nextId?: Int64 }>}
 */
export async function loadLeases(request, previous, signal) {
  const prefix = toBase64(request.prefix ?? "");
  const responses = await collect(
    "Leases",
    { ...request, prefix },
    { signal, timeout: SCAN_TIMEOUT_MILLIS },
  );
  const leases = responses
    .flatMap((response) => response.leases ?? [])
    .map(async ({ id, key_count, keys = [], has_other_keys = false, holder }) => {
      const ttl = await readTtl(id, previous.find((lease) => lease.id === id)?.ttl, signal);
      const keyCount = num(key_count);
      return ttl
        ? [{ id, ttl, holder, keyCount, keys: keys.map(fromBase64), hasOtherKeys: has_other_keys }]
        : [];
    });
  return { leases: (await Promise.all(leases)).flat(), nextId: responses.at(-1)?.next_id };
}

/**
 * Returns the TTL of a lease, unless the lease has ended. Clients renew a lease after a third of its
 * TTL, so the previous reading is reused for about that long.
 *
 * @param {Int64} id
 * @param {Ttl | undefined} previous
 * @param {AbortSignal} signal
 * @returns {Promise<Ttl | undefined>}
 */
export async function readTtl(id, previous, signal) {
  if (
    previous &&
    performance.now() - previous.readAt < Math.min(previous.remaining / 4, MAX_TTL_AGE_MILLIS)
  ) {
    return previous;
  }
  const { TTL, grantedTTL } = await call("LeaseTimeToLive", { ID: id }, { signal });
  return grantedTTL
    ? { readAt: performance.now(), remaining: num(TTL) * 1000, granted: num(grantedTTL) * 1000 }
    : undefined;
}
