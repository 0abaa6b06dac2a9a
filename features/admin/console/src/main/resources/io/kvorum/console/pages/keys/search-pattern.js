import { decodeText, encodeText, parseKey } from "../../lib/bytes.js";
import { unescapeCharacters } from "./value/escapes.js";

/** The most that the member accepts. */
const MAX_PATTERN_BYTES = 1024;

/**
 * Returns the fields of a Search request for a text that is not a regular expression. Its escape
 * sequences may have been copied from a key or from a value, or a value may contain them literally,
 * so the request finds all three.
 *
 * @param {string} text
 */
export function literalPattern(text) {
  const readings = new Set([text, decodeText(parseKey(text)), unescapeCharacters(text)]);
  const pattern = [...readings].map(quote).join("|");
  return readings.size > 1 && encodeText(pattern).length <= MAX_PATTERN_BYTES
    ? { pattern, regex: true }
    : { pattern: text, regex: false };
}

/**
 * The member also decodes invalid bytes as U+FFFD, but not always as the same number of them.
 *
 * @param {string} text
 */
function quote(text) {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&").replace(/\ufffd+/g, "\ufffd+");
}
