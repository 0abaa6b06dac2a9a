/**
 * A byte string: each character is one byte, from 0 to 255. Unlike a Uint8Array, it works with
 * `===`, `<`, `startsWith`, and `Map`, and it sorts in the store's order. It is not text, so pass it
 * through `escapeKey` to display it.
 *
 * @typedef {string} Bytes
 */

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

// Characters that are invisible, look like a space, or reorder the text around them.
const DECEPTIVE = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\ufffd]/u;

const MULTIBYTE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}/;
const MAX_CHARACTER_BYTES = 4;

// A multibyte UTF-8 sequence, or any other byte.
const CHARACTER = new RegExp(`${MULTIBYTE.source}|[^]`, "g");

// The same, except for plain ASCII.
const NEEDS_ATTENTION = new RegExp(`${MULTIBYTE.source}|[^ -~]|\\\\`, "g");

/** @type {(base64?: string) => Bytes} */
export const fromBase64 = (base64 = "") => atob(base64);

/** @type {(bytes: Bytes) => string} */
export const toBase64 = (bytes) => btoa(bytes);

/** @param {Bytes} bytes */
export function toArray(bytes) {
  const array = new Uint8Array(bytes.length);
  for (let i = 0; i < bytes.length; i++) {
    array[i] = bytes.charCodeAt(i);
  }
  return array;
}

/** @type {(array: Uint8Array) => Bytes} */
export const fromArray = (array) => Array.from(array, (byte) => String.fromCharCode(byte)).join("");

/** @type {(text: string) => Bytes} */
export const encodeText = (text) => fromArray(encoder.encode(text));

/**
 * Decodes UTF-8. Invalid sequences become U+FFFD.
 *
 * @type {(bytes: Bytes) => string}
 */
export const decodeText = (bytes) => decoder.decode(toArray(bytes));

/** @type {(byte: string) => string} */
export const hexByte = (byte) => byte.charCodeAt(0).toString(16).padStart(2, "0");

/**
 * Returns the text that stands for a key. Visible characters stand for themselves, a backslash is
 * doubled, and any other byte is written as `\xNN`. Different keys never have the same text.
 *
 * @param {Bytes} key
 */
export function escapeKey(key) {
  return key.replace(NEEDS_ATTENTION, (sequence) => {
    if (sequence === "\\") {
      return "\\\\";
    }
    const text = decodeText(sequence);
    return DECEPTIVE.test(text) ? sequence.replace(/[^]/g, (byte) => `\\x${hexByte(byte)}`) : text;
  });
}

/**
 * The inverse of `escapeKey`. A backslash that starts no escape sequence stands for itself.
 *
 * @param {string} text
 * @returns {Bytes}
 */
export function parseKey(text) {
  return encodeText(text).replace(/\\(?:\\|x([0-9a-fA-F]{2}))/g, (_, hex) =>
    hex ? String.fromCharCode(parseInt(hex, 16)) : "\\",
  );
}

/**
 * Escapes a string that a client chose, such as a user name.
 *
 * @type {(text: string) => string}
 */
export const escapeText = (text) => escapeKey(encodeText(text));

/**
 * Returns the end of the range of keys with a prefix. A zero byte means the end of the key space.
 *
 * @param {Bytes} prefix
 * @returns {Bytes}
 */
export function prefixEnd(prefix) {
  for (let i = prefix.length - 1; i >= 0; i--) {
    if (prefix[i] !== "\xff") {
      return prefix.slice(0, i) + String.fromCharCode(prefix.charCodeAt(i) + 1);
    }
  }
  return "\0";
}

/**
 * Returns the fields of a KV request that select the keys with a prefix.
 *
 * @param {Bytes} prefix
 */
export function prefixRange(prefix) {
  return { key: toBase64(prefix || "\0"), range_end: toBase64(prefixEnd(prefix)) };
}

/**
 * Returns the directories that contain a key, outermost first: "", "/", and "/a/" for "/a/b". As in
 * List, a colon also ends a directory, unless a slash comes before it.
 *
 * @param {Bytes} key
 */
export function directoriesOf(key) {
  const firstSlash = `${key}/`.indexOf("/");
  const separators = [...key.matchAll(/[/:]/g)].filter(
    ({ index }) => index < firstSlash || key[index] === "/",
  );
  return ["", ...separators.map(({ index }) => key.slice(0, index + 1))];
}

/**
 * Splits a key after each directory: `/a/b` becomes `/`, `a/`, and `b`.
 *
 * @param {Bytes} key
 */
export function segments(key) {
  const starts = directoriesOf(key).map(({ length }) => length);
  return starts.map((start, i) => key.slice(start, starts[i + 1])).filter(Boolean);
}

/**
 * Returns the directory that contains a key or a directory.
 *
 * @type {(key: Bytes) => Bytes}
 */
export const parentPrefix = (key) => segments(key).slice(0, -1).join("");

/**
 * Like `escapeKey`, but a key of more than `max` characters loses its middle. A byte that is not
 * part of a character counts as one.
 *
 * @param {Bytes} key
 * @param {number} max
 */
export function abbreviateKey(key, max) {
  if (!isLongerThan(key, max)) return escapeKey(key);
  const half = Math.floor(max / 2);
  const head = charactersOf(key.slice(0, half * MAX_CHARACTER_BYTES)).slice(0, half);
  const tail = charactersOf(key.slice(-half * MAX_CHARACTER_BYTES)).slice(-half);
  return `${escapeKey(head.join(""))}…${escapeKey(tail.join(""))}`;
}

/** @type {(key: Bytes, characters: number) => boolean} */
export const isLongerThan = (key, characters) =>
  key.length > characters &&
  (key.length > characters * MAX_CHARACTER_BYTES || charactersOf(key).length > characters);

/** @type {(bytes: Bytes) => Bytes[]} */
export const charactersOf = (bytes) => bytes.match(CHARACTER) ?? [];

/**
 * Removes the incomplete character that a cut at an arbitrary byte can leave at the end.
 *
 * @type {(bytes: Bytes) => Bytes}
 */
export const trimCutCharacter = (bytes) =>
  bytes.replace(/(?:[\xc2-\xdf]|[\xe0-\xef][\x80-\xbf]?|[\xf0-\xf4][\x80-\xbf]{0,2})$/, "");
