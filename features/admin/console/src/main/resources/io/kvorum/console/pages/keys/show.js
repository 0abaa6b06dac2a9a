import { call } from "../../lib/api.js";
import { toBase64 } from "../../lib/bytes.js";
import { usePoll } from "../../lib/poll.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { ShowResponse } from "../../lib/messages.js" */

/** The most that a member sends. */
export const MAX_VALUE_BYTES = 2 << 20;

/**
 * Reads a key for display. The content may be cut off, masked, or decoded, so it must not be edited.
 *
 * @param {Bytes} key
 * @param {{ revision?: number, revealed?: boolean, maxBytes?: number, signal?: AbortSignal }} options
 */
export function show(key, { revision, revealed, maxBytes = MAX_VALUE_BYTES, signal }) {
  const values = { max_bytes: maxBytes, reveal_secrets: revealed };
  return call("Show", { key: toBase64(key), at: { revision }, values }, { signal });
}

/**
 * Follows a key, and transfers its value only when it has changed. At a revision, it reads it once.
 *
 * @param {Bytes} key
 * @param {{ revision?: number, revealed?: boolean, maxBytes?: number }} options
 */
export function useKey(key, { revision, revealed, maxBytes }) {
  /** @type {(signal: AbortSignal, previous?: ShowResponse) => Promise<ShowResponse>} */
  const load = async (signal, previous) => {
    if (previous) {
      const { version } = await show(key, { maxBytes: 0, signal });
      if (version?.mod_revision === previous.version?.mod_revision) return previous;
    }
    return show(key, { revision, revealed, maxBytes, signal });
  };
  const interval = revision === undefined ? undefined : Infinity;
  return usePoll(load, [key, revision, revealed], { interval, keepData: true });
}
