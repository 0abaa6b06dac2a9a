import { html } from "../../../vendor/preact.js";

/** Runs of characters that are invisible or reorder the text, other than tabs. */
const HIDDEN = /((?:[^\P{Cc}\t]|[\p{Cf}\u2028\u2029])+)/u;

/** @type {Record<string, string>} */
const SHORT_ESCAPES = { "\r": "\\r", "\n": "\\n" };

/**
 * Renders text with escape sequences in place of the characters that could deceive a reader.
 *
 * @param {string} text
 */
export function visible(text) {
  const parts = text.split(HIDDEN);
  return parts.length === 1
    ? text
    : parts.map((part, i) =>
        i % 2 === 0 ? part : html`<span class="escape">${Array.from(part, escape).join("")}</span>`,
      );
}

/** @param {string} character */
function escape(character) {
  return SHORT_ESCAPES[character] ?? `\\u{${character.codePointAt(0)?.toString(16)}}`;
}
