import { stream } from "../../lib/api.js";
import { directoriesOf, fromBase64, toBase64 } from "../../lib/bytes.js";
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

/**
 * Compares a prefix at a revision with the present. It counts up to `limit` differences, and keeps
 * the first `keep` of each kind.
 *
 * @param {Bytes} prefix
 * @param {number} revision
 * @param {{ limit: number, keep: number, signal: AbortSignal }} options
 */
export async function loadDifferences(prefix, revision, { limit, keep, signal }) {
  const result = {
    differences: /** @type {Difference[]} */ ([]),
    counts: { deleted: 0, changed: 0, added: 0 },
    comparedWith: 0,
    more: false,
  };
  const request = { selector: { prefixes: [toBase64(prefix)] }, from: { revision }, limit };
  const budget = new KeyBudget();
  for await (const response of stream("Diff", request, { signal })) {
    result.comparedWith = num(response.to.revision);
    for (const { key, from, to } of response.differences ?? []) {
      const kind = !to ? "deleted" : from ? "changed" : "added";
      if (++result.counts[kind] <= keep) {
        const name = fromBase64(key);
        if (!budget.admit(name)) return { ...result, more: true };
        const [sizeThen, sizeNow] = [from, to].map((version) => version && num(version.value.size));
        result.differences.push({ key: name, kind, sizeThen, sizeNow });
      }
    }
    result.more = Boolean(response.more);
  }
  return result;
}

/**
 * Returns a function that tells whether a row of the tree has been deleted or changed since a revision.
 *
 * @param {number | undefined} revision
 * @param {number} generation reloads the marks when it changes
 */
export function useMarks(revision, generation) {
  const options = { limit: MAX_MARKED_KEYS, keep: MAX_MARKED_KEYS };
  const { data } = useLoad(
    async (signal) =>
      revision ? loadDifferences("", revision, { ...options, signal }) : undefined,
    [revision, generation],
  );
  return useMemo(() => {
    /** @type {Map<string, Kind>} */
    const marks = new Map();
    for (const { key, kind } of data?.more ? [] : (data?.differences ?? [])) {
      marks.set(entryId({ key, directory: false }), kind);
      for (const prefix of directoriesOf(key.slice(0, MAX_MARKED_PREFIX_BYTES))) {
        marks.set(entryId({ key: prefix, directory: true }), "changed");
      }
    }
    return (/** @type {Entry} */ entry) => marks.get(entryId(entry));
  }, [data]);
}
