import { hexByte } from "../../../lib/bytes.js";

/** @import { Bytes } from "../../../lib/bytes.js" */

const LINE_BYTES = 16;
const DIGITS = Array.from({ length: 256 }, (_, byte) => hexByte(String.fromCharCode(byte)));

/**
 * Formats bytes as lines of offset, hexadecimal, and ASCII.
 *
 * @param {Bytes} bytes
 */
export function hexDump(bytes, firstOffset = 0) {
  const format = (/** @type {Bytes} */ line, /** @type {number} */ i) => {
    const offset = (firstOffset + i * LINE_BYTES).toString(16).padStart(6, "0");
    return `${offset}  ${digits(line).padEnd(3 * LINE_BYTES)} ${line.replace(/[^ -~]/g, ".")}\n`;
  };
  return lines(bytes).map(format).join("");
}

/** @param {Bytes} bytes */
export function toHex(bytes) {
  return lines(bytes).map(digits).join("\n");
}

/**
 * The inverse of `toHex`.
 *
 * @param {string} text
 * @returns {Bytes | undefined} undefined unless the text is pairs of digits and whitespace
 */
export function fromHex(text) {
  const bytes = text.replace(/\s+/g, "");
  if (bytes.length % 2 !== 0 || /[^0-9a-f]/i.test(bytes)) return undefined;
  return bytes.replace(/../g, (pair) => String.fromCharCode(parseInt(pair, 16)));
}

/** @param {Bytes} bytes */
function lines(bytes) {
  return bytes.match(new RegExp(`[^]{1,${LINE_BYTES}}`, "g")) ?? [];
}

/** @param {Bytes} line */
function digits(line) {
  let text = DIGITS[line.charCodeAt(0)];
  for (let i = 1; i < line.length; i++) text += " " + DIGITS[line.charCodeAt(i)];
  return text;
}
