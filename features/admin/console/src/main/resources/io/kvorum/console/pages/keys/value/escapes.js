/** @type {Record<string, string>} */
const SHORT_ESCAPES = { "\r": "\\r", "\n": "\\n" };

const ESCAPE = /\\[rn]|\\u\{([0-9a-f]{1,5})\}/g;

/**
 * Returns the text that stands for an invisible character of a value.
 *
 * @param {string} character
 */
export function escapeCharacter(character) {
  return SHORT_ESCAPES[character] ?? `\\u{${character.codePointAt(0)?.toString(16)}}`;
}

/**
 * Replaces each result of `escapeCharacter` in a text with its character.
 *
 * @param {string} text
 */
export function unescapeCharacters(text) {
  return text.replace(ESCAPE, (escape, hex) =>
    hex ? String.fromCodePoint(parseInt(hex, 16)) : JSON.parse(`"${escape}"`),
  );
}
