import { stream } from "../../lib/api.js";
import { directoriesOf, fromBase64, prefixRange, toBase64 } from "../../lib/bytes.js";
import { num } from "../../lib/format.js";
import { KeyBudget } from "../../lib/key-budget.js";
import { useLoad } from "../../lib/poll.js";
import { useMemo } from "../../vendor/preact.js";
import { entryId } from "../keys/entry.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Entry } from "../keys/entry.js" */

/** @typedef {"deleted" | "changed" | "added"} Kind what has happened to a key since a revision */
/** @typedef {{ key: Bytes, kind: Kind, sizeThen?: number, sizeNow?: number }} Difference */

/** With more differences than this, the tree has no marks, since partial ones would mislead. */
const MAX_MARKED_KEYS = 2000;

/** A key can be in as many directories as it has bytes. */
const MAX_MARKED_PREFIX_BYTES = 256;

/** @type {(difference: import("../../lib/messages.js").KeyDifference) => Kind} */
const kindOf = ({ from, to }) => (!to ? "deleted" : from ? "changed" : "added");

/**
 * Counts up to `limit` differences between a prefix at a revision and the present.
 *
 * @param {Bytes} prefix
 * @param {number} revision
 * @param {{ limit: number, signal: AbortSignal }} options
 */
export async function countDifferences(prefix, revision, { limit, signal }) {
  const result = { counts: { deleted: 0, changed: 0, added: 0 }, comparedWith: 0, more: false };
  const request = { selector: { prefixes: [toBase64(prefix)] }, from: { revision }, limit };
  for await (const response of stream("Diff", request, { signal })) {
    response.differences?.forEach((difference) => result.counts[kindOf(difference)]++);
    result.comparedWith = num(response.to.revision);
    result.more = Boolean(response.more);
  }
  return result;
}

/**
 * Lists up to `limit` differences between a prefix at a revision and the present, or revision `to`.
 *
 * @param {Bytes} prefix
 * @param {number} revision
 * @param {{ to?: number, only?: string, start?: Bytes, limit: number, signal: AbortSignal }} options
 *   `only` selects a kind
 * @returns {Promise<{ differences: Difference[], next?: Bytes }>} `next` starts the next page
 */
export async function listDifferences(prefix, revision, { to, only, start, limit, signal }) {
  const request = {
    selector: { spans: [{ ...prefixRange(prefix), ...(start && { key: toBase64(start) }) }] },
    from: { revision },
    to: { revision: to },
    limit: only ? 0 : limit + 1,
  };
  /** @type {Difference[]} */
  const differences = [];
  const budget = new KeyBudget();
  for await (const response of stream("Diff", request, { signal })) {
    for (const difference of response.differences ?? []) {
      const kind = kindOf(difference);
      if (only && kind !== only) continue;
      const key = fromBase64(difference.key);
      if (differences.length === limit || !budget.admit(key)) return { differences, next: key };
      const [sizeThen, sizeNow] = [difference.from, difference.to].map(
        (version) => version && num(version.value.size),
      );
      differences.push({ key, kind, sizeThen, sizeNow });
    }
  }
  return { differences };
}

/**
 * Returns `markOf`, which tells whether a row of the tree has been deleted or changed since a revision.
 *
 * @param {number | undefined} revision
 * @param {number} generation reloads the marks when it changes
 */
export function useMarks(revision, generation) {
  const { data } = useLoad(
    async (signal) =>
      revision ? listDifferences("", revision, { limit: MAX_MARKED_KEYS, signal }) : undefined,
    [revision, generation],
  );
  return useMemo(() => {
    /** @type {Map<string, Kind>} */
    const marks = new Map();
    for (const { key, kind } of data?.next ? [] : (data?.differences ?? [])) {
      marks.set(entryId({ key, directory: false }), kind);
      for (const prefix of directoriesOf(key.slice(0, MAX_MARKED_PREFIX_BYTES))) {
        marks.set(entryId({ key: prefix, directory: true }), "changed");
      }
    }
    const markOf = (/** @type {Entry} */ entry) => marks.get(entryId(entry));
    return { markOf, tooMany: Boolean(data?.next) };
  }, [data]);
}
