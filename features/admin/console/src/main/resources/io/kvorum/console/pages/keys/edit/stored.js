import { asApiError, call } from "../../../lib/api.js";
import { fromBase64, toBase64 } from "../../../lib/bytes.js";
import { num } from "../../../lib/format.js";
import { show } from "../show.js";

/** @import { Bytes } from "../../../lib/bytes.js" */

/**
 * The exact value of a key. If the key does not exist, `modRevision` is 0.
 *
 * @typedef {{ bytes: Bytes, modRevision: number, leased?: boolean, secret?: boolean }} Stored
 */

/** @type {Stored} */
export const ABSENT = { bytes: "", modRevision: 0 };

/**
 * Reads a value with Range, which unlike Show never truncates, masks, or decodes it.
 *
 * @param {Bytes} key
 * @param {{ revision?: number, signal?: AbortSignal }} options
 * @returns {Promise<Stored>}
 */
export async function readStored(key, { revision, signal } = {}) {
  const { header, kvs } = await call("Range", { key: toBase64(key), revision }, { signal });
  if (!kvs) return ABSENT;
  const { version } = await show(key, {
    revision: revision ?? num(header.revision),
    maxBytes: 1,
    signal,
  });
  return {
    bytes: fromBase64(kvs[0].value),
    modRevision: num(kvs[0].mod_revision),
    leased: Boolean(kvs[0].lease),
    secret: version?.value.masked,
  };
}

/**
 * Reads an earlier value. Show reaches past a compaction, but does not return every value exactly.
 *
 * @param {Bytes} key
 * @param {{ revision: number, signal: AbortSignal }} options
 * @returns {Promise<Stored | undefined>} undefined if only a rollback can restore the value
 */
export async function readEarlier(key, options) {
  const { version } = await show(key, options);
  if (!version) return ABSENT;
  const { format, content, truncated, masked } = version.value;
  if (format !== "KUBERNETES" && !truncated && !masked) {
    return { bytes: fromBase64(content), modRevision: num(version.mod_revision) };
  }
  try {
    return await readStored(key, options);
  } catch (error) {
    if (asApiError(error).kind === "out-of-range") return undefined;
    throw error;
  }
}

/**
 * Writes a value unless the key has changed since `base` was read, and keeps its lease. The guard
 * also makes it safe to repeat a write whose outcome is unknown.
 *
 * @param {Bytes} key
 * @param {Bytes} bytes
 * @param {Stored} base
 * @returns {Promise<boolean>} whether it was written
 */
export async function writeGuarded(key, bytes, { modRevision }) {
  const put = { key: toBase64(key), value: toBase64(bytes), ignore_lease: modRevision > 0 };
  const { succeeded = false } = await call("Txn", {
    compare: [{ key: put.key, target: "MOD", result: "EQUAL", mod_revision: modRevision }],
    success: [{ request_put: put }],
  });
  return succeeded;
}
