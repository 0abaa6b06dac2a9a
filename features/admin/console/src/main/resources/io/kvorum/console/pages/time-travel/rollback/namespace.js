import { ApiError, stream } from "../../../lib/api.js";
import { fromBase64, toBase64 } from "../../../lib/bytes.js";
import { num } from "../../../lib/format.js";
import { MAX_VALUE_BYTES, show } from "../../keys/show.js";

/** @import { Bytes } from "../../../lib/bytes.js" */

/** Marks a Kubernetes object that is being deleted, in decoded Protobuf and in JSON. */
const TERMINATING = /^ {2}deletionTimestamp: |"deletionTimestamp":"/m;

/** @type {(name: string) => Bytes} */
export const namespaceKey = (name) => `/registry/namespaces/${name}`;

/**
 * Returns the name of the Kubernetes namespace that a key stores, if any.
 *
 * @type {(key: Bytes) => string | undefined}
 */
export const namespaceOf = (key) => /^\/registry\/namespaces\/([a-z0-9-]{1,63})$/.exec(key)?.[1];

/**
 * Returns whether an object is gone, or on its way out.
 *
 * @type {(version?: import("../../../lib/messages.js").KeyVersion) => boolean}
 */
export const isDeleted = (version) =>
  !version || TERMINATING.test(fromBase64(version.value.content));

/**
 * Finds the latest deletion of a namespace. Kubernetes first marks it as terminating, then deletes
 * its objects, and finally the namespace itself.
 *
 * @param {string} name
 * @param {number | undefined} until ignores later revisions
 * @param {AbortSignal} signal
 * @returns {Promise<{ revision: number, until: number }>} the revision before it, and its last one
 */
export async function findDeletion(name, until, signal) {
  const request = {
    selector: { keys: [toBase64(namespaceKey(name))] },
    until: { revision: until },
    values: { max_bytes: MAX_VALUE_BYTES },
  };
  let deletion;
  for await (const { header, changes = [] } of stream("History", request, { signal })) {
    for (const { revision, version } of changes) {
      if (isDeleted(version)) {
        deletion ??= { revision: 0, until: num((version ? header : revision).revision) };
        deletion.revision = num(revision.revision) - 1;
      } else if (deletion) {
        return checkStart(name, deletion, signal);
      }
    }
  }
  if (deletion) return checkStart(name, deletion, signal);
  throw new ApiError("failed", "The history has no deletion of this namespace.");
}

/**
 * Returns the deletion, provided that the namespace is known not to have been terminating before it.
 *
 * @param {string} name
 * @param {{ revision: number, until: number }} deletion
 * @param {AbortSignal} signal
 */
async function checkStart(name, deletion, signal) {
  const { version } = await show(namespaceKey(name), { revision: deletion.revision, signal });
  if (version?.value.kubernetes && !isDeleted(version)) return deletion;
  throw new ApiError(
    "failed",
    "The start of the deletion is unknown: the namespace is encrypted, or its history is incomplete.",
  );
}
