import { asApiError, call, stream } from "../../lib/api.js";
import { directoriesOf, fromBase64, toBase64 } from "../../lib/bytes.js";
import { num } from "../../lib/format.js";
import { KeyBudget, MAX_KEY_BYTES } from "../../lib/key-budget.js";
import { queryOf } from "./query.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { KeyChange, RevisionInfo } from "../../lib/messages.js" */
/** @import { ChangeQuery, Selection } from "./query.js" */

/**
 * The selected changes of one revision.
 *
 * @typedef {object} Change
 * @property {string} id
 * @property {RevisionInfo} revision
 * @property {Bytes} key if there are several, a prefix of them all, including any that were not counted
 * @property {number} count
 * @property {boolean} [partial] there are more than were counted
 * @property {"Created" | "Updated" | "Deleted" | "Expired" | "Mixed"} kind
 * @property {number} [bytes] the size of the values that were put
 */

/**
 * Revisions whose changes are not shown. `skipped`: there were more than one poll fetches.
 * `unexamined`: the tail had fallen too far behind to look.
 *
 * @typedef {{ id: string, gap: "skipped" | "unexamined" | "dropped", first: number, last: number }} Gap
 */

/**
 * @typedef {object} Tail
 * @property {number} revision the latest revision that has been examined
 * @property {(Change | Gap)[]} rows newest first
 * @property {number} older the latest revision before those that the rows cover
 * @property {number} oldest where the history starts
 * @property {boolean} sampling whether the latest poll skipped changes
 */

const ROWS_PER_POLL = 50;
const CALLS_PER_POLL = 4;

/** Enough for a poll in which most revisions have one key. The further calls are for large ones. */
const CHANGES_IN_FIRST_CALL = 250;

/** Counting the keys of a revision means downloading them, and one delete can have millions. */
const MAX_COUNTED_CHANGES = 10_000;
const MAX_COUNTED_KEY_BYTES = 4 * MAX_KEY_BYTES;

const MAX_ROWS = 200;

/** A key can be in as many directories as it has bytes. */
const MAX_DIRECTORY_BYTES = 256;

// History reads the changes to all keys, so for a quiet prefix, the limit does not bound its cost.
const MAX_REVISIONS_PER_POLL = 50_000;

/**
 * Adds the changes since the previous poll, or starts with the most recent ones.
 *
 * @param {Selection} selection
 * @param {Tail | undefined} previous
 * @param {AbortSignal} signal
 * @returns {Promise<Tail>}
 */
export async function advanceTail(selection, previous, signal) {
  const bounds = await call("Revisions", {}, { signal });
  const oldest = num(bounds.oldest.revision);
  const until = Math.min(num(bounds.current.revision), selection.until ?? Infinity);
  if (until <= oldest && !previous) {
    return { revision: until, rows: [], older: until, oldest, sampling: false };
  }
  // The revision goes back if the cluster is restored from a backup.
  const tail = previous && previous.revision <= until ? previous : undefined;
  if (tail?.revision === until) {
    // Revoking a role creates no revision. This call fails if the user may no longer read the keys.
    await call("List", { prefix: toBase64(selection.prefix), limit: 1 }, { signal });
    return { ...tail, oldest, sampling: false };
  }

  const since = Math.max(tail?.revision ?? 0, oldest, until - MAX_REVISIONS_PER_POLL);
  try {
    const { rows, unread } = await readRows(selection, since, until, signal);
    if (!tail) {
      return { revision: until, rows, older: unread, oldest, sampling: false };
    }
    const gaps = [];
    const sampling = unread > since;
    if (sampling) {
      gaps.push(gap("skipped", since, unread));
    }
    if (since > tail.revision) {
      gaps.push(gap(since === oldest ? "dropped" : "unexamined", tail.revision, since));
    }
    const kept = newest([...rows, ...gaps, ...tail.rows], tail.older);
    return { revision: until, ...kept, oldest, sampling };
  } catch (error) {
    if (asApiError(error).kind !== "out-of-range") {
      throw error;
    }
    return advanceTail(selection, previous, signal); // The history was trimmed between the calls.
  }
}

/**
 * Reads backward from `until`. A revision that a call cuts short is read again by the next one.
 *
 * @param {Selection} selection
 * @param {number} since
 * @param {number} until
 * @param {AbortSignal} signal
 * @returns {Promise<{ rows: Change[], unread: number }>} `unread` is the latest revision left out
 */
async function readRows(selection, since, until, signal) {
  const query = queryOf(selection);
  /** @type {Change[]} */
  const rows = [];
  let unread = until;
  for (let i = 0; i < CALLS_PER_POLL && rows.length < ROWS_PER_POLL && unread > since; i++) {
    const bounds = {
      since,
      until: unread,
      maxChanges: i === 0 ? CHANGES_IN_FIRST_CALL : MAX_COUNTED_CHANGES + 1,
      maxRows: ROWS_PER_POLL - rows.length,
    };
    const { page, cut } = await readPage(query, bounds, signal);
    rows.push(...page);
    unread = cut ? num(cut.id) : since;
    if (cut && i > 0 && page.length === 0) {
      // The keys that were not read can be anywhere in the selection.
      rows.push({ ...cut, key: selection.prefix, count: cut.count - 1, partial: true });
      unread--;
    }
  }
  return { rows, unread };
}

/**
 * @param {ChangeQuery} query
 * @param {{ since: number, until: number, maxChanges: number, maxRows: number }} bounds
 * @param {AbortSignal} signal
 * @returns {Promise<{ page: Change[], cut?: Change }>} the complete rows and, if there are more
 *   changes, what was read of the next one
 */
async function readPage({ selector, accepts }, { since, until, maxChanges, maxRows }, signal) {
  const request = {
    selector,
    since: { revision: since },
    until: { revision: until },
    // The member would also count the changes that are not accepted.
    limit: accepts ? 0 : maxChanges + 1,
  };
  let count = 0;
  /** @type {Change[]} */
  const page = [];
  const budget = new KeyBudget(MAX_COUNTED_KEY_BYTES);
  const cutShort = () => ({ page: page.slice(0, -1), cut: page.at(-1) });
  for await (const response of stream("History", request, { signal })) {
    for (const change of response.changes ?? []) {
      if (accepts && !accepts(change)) continue;
      if (++count > maxChanges) return cutShort();
      const row = rowOf(change);
      const last = page.at(-1);
      const fits = budget.admit(row.key);
      if (last?.id !== row.id) {
        if (!fits || page.length === maxRows) return { page, cut: row };
        page.push(row);
      } else if (fits) {
        merge(last, row);
      } else {
        return cutShort();
      }
    }
  }
  return { page };
}

/** @type {(change: KeyChange) => Change} */
function rowOf({ key, revision, version }) {
  const put = version?.version === "1" ? "Created" : "Updated";
  const removal = revision.cause === "LEASE_EXPIRY" ? "Expired" : "Deleted";
  return {
    id: revision.revision,
    revision,
    key: fromBase64(key),
    count: 1,
    kind: version ? put : removal,
    bytes: version && num(version.value.size),
  };
}

/** @type {(row: Change, other: Change) => void} */
function merge(row, { key, kind, bytes }) {
  if (row.count === 1 || !key.startsWith(row.key)) {
    const directories = directoriesOf(row.key.slice(0, MAX_DIRECTORY_BYTES));
    row.key = directories.filter((directory) => key.startsWith(directory)).at(-1) ?? "";
  }
  row.count++;
  row.kind = row.kind === kind ? kind : "Mixed";
  row.bytes = bytes === undefined ? row.bytes : num(row.bytes) + bytes;
}

/** @type {(reason: Gap["gap"], after: number, last: number) => Gap} */
const gap = (reason, after, last) => ({
  id: `${reason}.${after}`,
  gap: reason,
  first: after + 1,
  last,
});

/**
 * Drops the oldest rows if there are too many.
 *
 * @param {Tail["rows"]} rows
 * @param {number} older
 * @returns {Pick<Tail, "rows" | "older">}
 */
function newest(rows, older) {
  const budget = new KeyBudget(MAX_COUNTED_KEY_BYTES);
  const end = rows.findIndex(
    (row, i) => i === MAX_ROWS || !budget.admit("key" in row ? row.key : ""),
  );
  if (end < 0) return { rows, older };
  const dropped = rows[end];
  return { rows: rows.slice(0, end), older: "gap" in dropped ? dropped.last : num(dropped.id) };
}
