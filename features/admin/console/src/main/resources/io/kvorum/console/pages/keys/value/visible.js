import { DELIMITER, RTL_LETTER } from "../../../lib/bidi.js";
import { html } from "../../../vendor/preact.js";
import { escapeCharacter } from "./escapes.js";

/** Runs of characters that are invisible or reorder the text, other than tabs. */
const HIDDEN = /((?:[^\P{Cc}\t]|[\p{Cf}\u2028\u2029])+)/u;

/**
 * Renders text with escape sequences in place of the characters that could deceive a reader. Its
 * parts run from left to right, and right-to-left text is reversed only between two delimiters.
 *
 * @param {string} text
 * @param {string} line the whole line, if the text is a piece of one
 */
export function visible(text, line = text) {
  const hasRtl = RTL_LETTER.test(line);
  return text.split(HIDDEN).map((part, i) => {
    if (i % 2 === 0) return hasRtl ? withDelimitersMarked(part) : part;
    return html`<span class="escape">${Array.from(part, escapeCharacter).join("")}</span>`;
  });
}

/** @param {string} text */
function withDelimitersMarked(text) {
  return text
    .split(DELIMITER)
    .map((part, i) => (i % 2 ? html`<span class="delimiter">${part}</span>` : part));
}
