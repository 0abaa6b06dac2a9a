import { asApiError, call, stream } from "../../lib/api.js";
import { directoriesOf, fromBase64, toBase64 } from "../../lib/bytes.js";
import { num } from "../../lib/format.js";
import { KeyBudget, MAX_KEY_BYTES } from "../../lib/key-budget.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { KeyChange, RevisionInfo } from "../../lib/messages.js" */

/** @typedef {{ prefix: Bytes, filter: Bytes, author: string, onlyDeleted: boolean }} Selection */

/**
 * The selected changes of one revision.
 *
 * @typedef {object} Change
 * @property {string} id
 * @property {RevisionInfo} revision
 * @property {Bytes} key if there are several, the directory that contains them all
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
 * @property {boolean} sampling whether the latest poll skipped changes
 */

const ROWS_PER_POLL = 50;
const CALLS_PER_POLL = 4;
const CHANGES_PER_CALL = 250;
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
  const until = num(bounds.current.revision);
  // The revision goes back if the cluster is restored from a backup.
  const tail = previous && previous.revision <= until ? previous : undefined;
  if (tail?.revision === until) {
    return tail.sampling ? { ...tail, sampling: false } : tail;
  }

  const since = Math.max(tail?.revision ?? 0, oldest, until - MAX_REVISIONS_PER_POLL);
  try {
    const { rows, unread } = await readRows(selectorOf(selection), since, until, signal);
    if (!tail) {
      return { revision: until, rows, sampling: false };
    }
    const gaps = [];
    const sampling = unread > since;
    if (sampling) {
      gaps.push(gap("skipped", since, unread));
    }
    if (since > tail.revision) {
      gaps.push(gap(since === oldest ? "dropped" : "unexamined", tail.revision, since));
    }
    return { revision: until, rows: newest([...rows, ...gaps, ...tail.rows]), sampling };
  } catch (error) {
    if (asApiError(error).kind !== "out-of-range") {
      throw error;
    }
    return advanceTail(selection, previous, signal); // The history was trimmed between the calls.
  }
}

/** @param {Selection} selection */
function selectorOf({ prefix, filter, author, onlyDeleted }) {
  const literal = (/** @type {Bytes} */ bytes) => bytes.replace(/[*?\\]/g, "\\$&");
  const keys = filter
    ? { globs: [toBase64(`${literal(prefix)}*${literal(filter)}*`)] }
    : { prefixes: [toBase64(prefix)] };
  return { ...keys, author, only_deleted: onlyDeleted };
}

/**
 * Reads backward from `until`. A revision with many keys takes one call, so it hides no others.
 *
 * @param {object} selector
 * @param {number} since
 * @param {number} until
 * @param {AbortSignal} signal
 * @returns {Promise<{ rows: Change[], unread: number }>} `unread` is the latest revision left out
 */
async function readRows(selector, since, until, signal) {
  const rows = [];
  let unread = until;
  for (let calls = 0; calls < CALLS_PER_POLL && rows.length < ROWS_PER_POLL; calls++) {
    const range = { since: { revision: since }, until: { revision: unread } };
    const { page, more } = await readPage({ selector, ...range, limit: CHANGES_PER_CALL }, signal);
    const last = page[page.length - 1];
    if (more && page.length === 1) {
      last.partial = true;
    } else if (more) {
      page.pop();
    }
    rows.push(...page);
    unread = more ? num(last.revision.revision) - (last.partial ? 1 : 0) : since;
    if (unread <= since) break;
  }
  const omitted = rows.splice(ROWS_PER_POLL);
  return { rows, unread: omitted.length > 0 ? num(omitted[0].revision.revision) : unread };
}

/**
 * @param {object} request
 * @param {AbortSignal} signal
 */
async function readPage(request, signal) {
  /** @type {Change[]} */
  const page = [];
  const budget = new KeyBudget();
  let more = false;
  for await (const response of stream("History", request, { signal })) {
    for (const change of response.changes ?? []) {
      const row = rowOf(change);
      if (!budget.admit(row.key)) {
        return { page, more: true };
      }
      const last = page.at(-1);
      if (last?.id === row.id) {
        merge(last, row);
      } else {
        page.push(row);
      }
    }
    more = Boolean(response.more);
  }
  return { page, more };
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
  const directories = directoriesOf(row.key.slice(0, MAX_DIRECTORY_BYTES));
  row.key = directories.filter((directory) => key.startsWith(directory)).at(-1) ?? "";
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

/** @param {Tail["rows"]} rows */
function newest(rows) {
  // This leaves room for all that one poll fetches, and for the gap after it.
  const budget = new KeyBudget(4 * MAX_KEY_BYTES);
  return rows.slice(0, MAX_ROWS).filter((row) => budget.admit("key" in row ? row.key : ""));
}
