/** @import { Bytes } from "../../lib/bytes.js" */

/**
 * A key, or a directory: all keys with a prefix.
 *
 * @typedef {{ key: Bytes, directory: boolean }} Entry
 */

/**
 * Returns the entry that a URL selects, which is the whole store by default.
 *
 * @param {import("../../lib/router.js").Params} params
 * @returns {Entry}
 */
export function selectedEntry({ key, prefix = "" }) {
  return key ? { key, directory: false } : { key: prefix, directory: true };
}

/**
 * The inverse of `selectedEntry`.
 *
 * @param {Entry} entry
 */
export function entryParams({ key, directory }) {
  return directory ? { prefix: key } : { key };
}

/**
 * A key can have the same name as the directory that it is in, so the name alone is no ID.
 *
 * @param {Entry} entry
 */
export function entryId({ key, directory }) {
  return `${directory ? "directory" : "key"}:${key}`;
}
