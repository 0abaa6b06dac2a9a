import { stream } from "../../../lib/api.js";
import { directoriesOf, fromBase64, toBase64 } from "../../../lib/bytes.js";
import { num } from "../../../lib/format.js";
import { KeyBudget } from "../../../lib/key-budget.js";
import { usePoll } from "../../../lib/poll.js";
import { useLayoutEffect, useMemo, useState } from "../../../vendor/preact.js";
import { entryId } from "../entry.js";
import { TreeModel } from "./tree-model.js";

/** @import { Bytes } from "../../../lib/bytes.js" */
/** @import { Listing } from "./tree-model.js" */

const PAGE_SIZE = 100;

/** The tree starts this many levels above a deeply nested selection, rather than at the top. */
const MAX_LEVELS = 12;

/**
 * Keeps a tree loaded and open at the selection. It is live unless a revision is given.
 *
 * @param {import("../entry.js").Entry} selection
 * @param {number | undefined} revision
 */
export function useTree(selection, revision) {
  const root = directoriesOf(selection.key).at(-MAX_LEVELS) ?? "";
  const selectedId = entryId(selection);
  const model = useMemo(() => new TreeModel(root), [root]);
  const [, setDraws] = useState(0);
  const redraw = () => setDraws((count) => count + 1);

  useLayoutEffect(() => model.invalidate(), [revision]);
  useLayoutEffect(() => {
    // Most stores keep all of their keys under "/", and a tree of one row shows nothing.
    model.reveal(selection.key ? selection : { key: "/", directory: true });
    redraw();
  }, [model, selectedId]);

  const live = revision === undefined;
  const query = usePoll(
    (signal) =>
      model.refresh((prefix, startAfter) => list(prefix, startAfter, revision, signal), {
        live,
        onLoad: redraw,
      }),
    [model, selectedId, revision],
    { interval: live ? undefined : Infinity },
  );
  return { model, query: { ...query, data: model.listing } };
}

/**
 * @param {Bytes} prefix
 * @param {Bytes} startAfter
 * @param {number | undefined} revision
 * @param {AbortSignal} signal
 * @returns {Promise<Listing>}
 */
async function list(prefix, startAfter, revision, signal) {
  const request = {
    prefix: toBase64(prefix),
    start_after: toBase64(startAfter),
    at: { revision },
    limit: PAGE_SIZE,
  };
  /** @type {Listing} */
  const listing = { children: [], more: false, keys: 0, bytes: 0 };
  const budget = new KeyBudget();
  for await (const { children = [], total, more = false } of stream("List", request, { signal })) {
    Object.assign(listing, { more }, total && usageOf(total));
    for (const child of children) {
      const key = fromBase64(child.key);
      if (!budget.admit(key)) return { ...listing, more: true };
      listing.children.push({ key, directory: Boolean(child.directory), ...usageOf(child.usage) });
    }
  }
  return listing;
}

/** @param {import("../../../lib/messages.js").Usage} usage */
function usageOf({ keys, bytes }) {
  return { keys: num(keys), bytes: num(bytes) };
}
