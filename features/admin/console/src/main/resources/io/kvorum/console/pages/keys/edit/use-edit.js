import { session } from "../../../lib/session.js";
import { useState } from "../../../vendor/preact.js";

/**
 * @typedef {object} Edit
 * @property {string} name the key, as the user typed it
 * @property {import("./draft.js").Draft} draft
 * @property {import("./stored.js").Stored} base the version that saving replaces
 * @property {boolean} [conflict] the base is newer than the version that the user started from
 */

/**
 * Only typing adds to these, so they need no limit, which would have to discard someone's work.
 *
 * @type {Map<string, Edit>}
 */
const unsaved = new Map();

addEventListener("beforeunload", (event) => {
  if (unsaved.size > 0) event.preventDefault();
});

/**
 * Holds an edit in memory until it is discarded, so that the user's text survives a click on
 * another key, or a session that expires.
 *
 * @param {string} subject what is being edited
 * @param {() => Edit} start
 */
export function useEdit(subject, start) {
  const id = JSON.stringify([session.value.user, subject]);
  const [edit, setEdit] = useState(() => unsaved.get(id) ?? start());
  const [resumed] = useState(unsaved.has(id));

  /** @param {Partial<Edit>} changes */
  function update(changes) {
    const next = { ...edit, ...changes };
    unsaved.set(id, next);
    setEdit(next);
  }

  return { edit, resumed, update, discard: () => unsaved.delete(id) };
}
