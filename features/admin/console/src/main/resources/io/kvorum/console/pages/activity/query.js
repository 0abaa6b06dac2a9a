// The member selects changes by exact bytes and by a user's name. Activity's filters also ignore
// case, and accept what stands in for an author, such as "anonymous". The member is therefore asked
// for a few too many changes, and the console tests each of them.
//
// For example, the filter `/Web-1` asks for the keys that contain `/web-1`, `/weB-1`, `/wEb-1`, and
// so on. Each letter doubles the number of those globs, so a longer filter asks only for its end.

import { authorName, UNNAMED_AUTHORS } from "../../lib/author.js";
import {
  charactersOf,
  decodeText,
  encodeText,
  escapeKey,
  fromBase64,
  hexByte,
  parseKey,
  toBase64,
} from "../../lib/bytes.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { KeyChange } from "../../lib/messages.js" */

/**
 * The changes that the user wants to see. `filter` and `author` are as they were typed. With `until`,
 * the tail ends at that revision instead of following the present.
 *
 * @typedef {{ prefix: Bytes, filter: string, author: string, onlyDeleted: boolean, until?: number }} Selection
 */

/**
 * @typedef {object} ChangeQuery
 * @property {{ prefixes?: string[], globs?: string[], author: string, only_deleted: boolean }} selector
 *   selects at least the wanted changes
 * @property {(change: KeyChange) => boolean} [accepts] picks them out, if it can select others too
 */

/** The member matches each key against each spelling. With fewer, it sends more keys in vain. */
const MAX_SPELLINGS = 16;

/** The most that the member accepts in one selector. */
const MAX_GLOB_BYTES = 1024;

/** @type {(selection: Selection) => ChangeQuery} */
export function queryOf({ prefix, filter, author, onlyDeleted }) {
  const characters = charactersOf(parseKey(filter)).map(casesOf);
  const pattern = patternOf(characters);
  const globs = globsOf(prefix, characters);
  const name = parseKey(author);
  const shownName = escapeKey(name);
  const isUnnamed = Object.values(UNNAMED_AUTHORS).includes(shownName);
  /** @param {KeyChange} change */
  const accepts = ({ key, revision }) =>
    pattern.test(fromBase64(key)) && (!isUnnamed || authorName(revision) === shownName);
  return {
    selector: {
      ...(globs ? { globs: globs.map(toBase64) } : { prefixes: [toBase64(prefix)] }),
      author: isUnnamed ? "" : decodeText(name),
      only_deleted: onlyDeleted,
    },
    accepts: filter || isUnnamed ? accepts : undefined,
  };
}

/** @type {(character: Bytes) => Bytes[]} */
function casesOf(character) {
  const text = decodeText(character);
  if (encodeText(text) !== character) return [character];
  const upper = text.toUpperCase();
  // The Greek sigma has another lower case at the end of a word.
  const final = `a${upper}`.toLowerCase().slice(1);
  return [...new Set([text, text.toLowerCase(), upper, final])].map(encodeText);
}

/** @param {Bytes[][]} characters the cases of each */
function patternOf(characters) {
  const quote = (/** @type {Bytes} */ bytes) =>
    bytes.replace(/[^]/g, (byte) => `\\x${hexByte(byte)}`);
  return new RegExp(characters.map((cases) => `(?:${cases.map(quote).join("|")})`).join(""));
}

/**
 * Returns globs for as much of the end of a filter as fits, if any does.
 *
 * @param {Bytes} prefix
 * @param {Bytes[][]} characters the cases of each
 */
function globsOf(prefix, characters) {
  let globs;
  let spellings = [""];
  for (const cases of characters.toReversed()) {
    spellings = cases.flatMap((first) => spellings.map((rest) => first + rest));
    const longer = spellings.flatMap((part) => globsContaining(prefix, part));
    if (spellings.length > MAX_SPELLINGS || longer.join("").length > MAX_GLOB_BYTES) break;
    globs = longer;
  }
  return globs;
}

/**
 * Returns globs for the keys with a prefix that contain `part`: within the prefix, after it, or
 * across its end.
 *
 * @type {(prefix: Bytes, part: Bytes) => Bytes[]}
 */
function globsContaining(prefix, part) {
  const quote = (/** @type {Bytes} */ bytes) => bytes.replace(/[*?\\]/g, "\\$&");
  if (prefix.includes(part)) return [`${quote(prefix)}*`];
  const globs = [`${quote(prefix)}*${quote(part)}*`];
  for (let i = 1; i < part.length; i++) {
    if (prefix.endsWith(part.slice(0, i))) globs.push(`${quote(prefix + part.slice(i))}*`);
  }
  return globs;
}
