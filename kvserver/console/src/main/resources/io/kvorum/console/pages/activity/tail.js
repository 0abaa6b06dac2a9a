import { asApiError, call, stream } from "../../lib/api.js";
import { fromBase64, toBase64 } from "../../lib/bytes.js";
import { num } from "../../lib/format.js";
import { KeyBudget, MAX_KEY_BYTES } from "../../lib/key-budget.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { KeyVersion, RevisionInfo } from "../../lib/messages.js" */

/** @typedef {{ id: string, key: Bytes, revision: RevisionInfo, version?: KeyVersion }} Change */

/**
 * Revisions whose changes are not all shown. `skipped`: there were more than one poll fetches.
 * `unexamined`: the tail had fallen too far behind to look.
 *
 * @typedef {{ id: string, gap: "skipped" | "unexamined" | "compacted", first: number, last: number }} Gap
 */

/**
 * @typedef {object} Tail
 * @property {number} revision the latest revision that has been examined
 * @property {(Change | Gap)[]} rows newest first
 * @property {boolean} sampling whether the latest poll skipped changes
 */

const CHANGES_PER_POLL = 50;
const MAX_ROWS = 200;

// History reads the changes to all keys, so for a quiet prefix, the limit does not bound its cost.
const MAX_REVISIONS_PER_POLL = 50_000;

/**
 * Adds the changes since the previous poll, or starts with the most recent ones.
 *
 * @param {Bytes} prefix
 * @param {Tail | undefined} previous
 * @param {AbortSignal} signal
 * @returns {Promise<Tail>}
 */
export async function advanceTail(prefix, previous, signal) {
  const bounds = await call("Revisions", {}, { signal });
  const oldest = num(bounds.oldest.revision);
  const until = num(bounds.current.revision);
  // The revision goes back if the cluster is restored from a backup.
  const tail = previous && previous.revision <= until ? previous : undefined;
  if (tail?.revision === until) {
    return tail.sampling ? { ...tail, sampling: false } : tail;
  }

  const since = Math.max(tail?.revision ?? 0, oldest, until - MAX_REVISIONS_PER_POLL);
  try {
    const { changes, more } = await readChanges(prefix, since, until, signal);
    if (!tail) {
      return { revision: until, rows: changes, sampling: false };
    }
    const gaps = [];
    if (more) {
      gaps.push(gap("skipped", since, num(changes[changes.length - 1].revision.revision)));
    }
    if (since > tail.revision) {
      gaps.push(gap(since === oldest ? "compacted" : "unexamined", tail.revision, since));
    }
    return { revision: until, rows: newest([...changes, ...gaps, ...tail.rows]), sampling: more };
  } catch (error) {
    if (asApiError(error).kind !== "out-of-range") {
      throw error;
    }
    return advanceTail(prefix, previous, signal); // A compaction came between the two calls.
  }
}

/**
 * @param {Bytes} prefix
 * @param {number} since
 * @param {number} until
 * @param {AbortSignal} signal
 */
async function readChanges(prefix, since, until, signal) {
  const request = {
    key: toBase64(prefix),
    prefix: true,
    since: { revision: since },
    until: { revision: until },
    limit: CHANGES_PER_POLL,
  };
  /** @type {Change[]} */
  const changes = [];
  const budget = new KeyBudget();
  let more = false;
  for await (const response of stream("History", request, { signal })) {
    for (const change of response.changes ?? []) {
      const key = fromBase64(change.key);
      if (!budget.admit(key)) {
        return { changes, more: true };
      }
      changes.push({ ...change, key, id: `${until}.${changes.length}` });
    }
    more = Boolean(response.more);
  }
  return { changes, more };
}

/** @type {(reason: Gap["gap"], after: number, last: number) => Gap} */
const gap = (reason, after, last) => ({
  id: `${reason}.${after}`,
  gap: reason,
  first: after + 1,
  last,
});

/** @param {Tail["rows"]} rows */
function newest(rows) {
  // This leaves room for all that one poll fetches, and for the gap after it.
  const budget = new KeyBudget(4 * MAX_KEY_BYTES);
  return rows.slice(0, MAX_ROWS).filter((row) => budget.admit("key" in row ? row.key : ""));
}
