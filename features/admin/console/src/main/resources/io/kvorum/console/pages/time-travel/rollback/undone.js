import { asApiError, call } from "../../../lib/api.js";
import { num } from "../../../lib/format.js";
import { session } from "../../../lib/session.js";
import { Store, useStore } from "../../../lib/store.js";
import { namespaceKey } from "./namespace.js";

/** @import { RevisionTime } from "../../../lib/messages.js" */
/** @import { Entry } from "../../keys/entry.js" */
/** @import { Scope } from "./run.js" */

/**
 * A rollback of the revisions after `revision`, up to `until`.
 *
 * @typedef {object} Undo
 * @property {Scope} scope
 * @property {number} revision
 * @property {number} until
 * @property {boolean} complete whether it reverted every key
 * @property {number} millis the cluster's time at its end. A cluster that is restored from a backup
 *   uses the same revisions again, but later.
 */

const MAX_UNDOS = 200;

/** The tab's session storage has a user's undos under this prefix and the name. */
const STORAGE_PREFIX = "kvorum.undone.";

const storageKey = () => STORAGE_PREFIX + (session.value.user ?? "");

/** To the cluster, a rollback is a series of ordinary writes, so only this tab knows what it undid. */
const undos = new Store(/** @type {Undo[]} */ ([]));

session.subscribe(() => undos.set(JSON.parse(sessionStorage.getItem(storageKey()) ?? "[]")));

/** @param {Omit<Undo, "millis">} undo */
export async function rememberUndo(undo) {
  const key = storageKey();
  try {
    const millis = num((await call("Revisions")).current.time_millis);
    if (key !== storageKey()) return;
    undos.set([...undos.value, { ...undo, millis }].slice(-MAX_UNDOS));
    sessionStorage.setItem(key, JSON.stringify(undos.value));
  } catch (error) {
    asApiError(error); // Only the mark is lost.
  }
}

/**
 * Returns a function that tells whether a revision's changes to an entry were undone in this tab.
 *
 * @returns {(entry: Entry, revision: RevisionTime) => "Undone" | "Partly undone" | undefined}
 */
export function useUndone() {
  const all = useStore(undos);
  return (entry, { revision, time_millis }) => {
    const covering = all.filter(
      (undo) =>
        undo.revision < num(revision) &&
        num(revision) <= undo.until &&
        num(time_millis) <= undo.millis &&
        covers(undo.scope, entry),
    );
    if (covering.some(({ complete }) => complete)) return "Undone";
    // An incomplete rollback of several revisions may have left any one of them untouched.
    return covering.some((undo) => undo.until === undo.revision + 1) ? "Partly undone" : undefined;
  };
}

/** @type {(scope: Scope, entry: Entry) => boolean} */
function covers(scope, { key, directory }) {
  if ("prefix" in scope) return key.startsWith(scope.prefix);
  return !directory && key === ("key" in scope ? scope.key : namespaceKey(scope.namespace));
}
