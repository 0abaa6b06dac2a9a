import { decodeText, encodeText } from "../../../lib/bytes.js";
import { fromHex, toHex } from "../value/hex.js";

/** @import { Bytes } from "../../../lib/bytes.js" */

/**
 * A value in a form that a textarea preserves. A textarea turns every line ending into LF, so the
 * draft remembers the original one, and what it cannot represent as text is edited in hexadecimal.
 *
 * @typedef {{ text: string, hex?: boolean, crlf?: boolean, bom?: boolean }} Draft
 */

const BOM = "\ufeff";

/**
 * @param {Bytes} bytes
 * @returns {Draft} a draft for which `draftBytes` returns exactly these bytes
 */
export function toDraft(bytes) {
  const decoded = decodeText(bytes);
  const bom = decoded.startsWith(BOM);
  const text = decoded.slice(bom ? BOM.length : 0).replaceAll("\r\n", "\n");
  const draft = { text, bom, crlf: decoded.includes("\r\n") };
  const isText = !/[^\P{Cc}\t\n]/u.test(text) && draftBytes(draft) === bytes;
  return isText ? draft : toHexDraft(bytes);
}

/** @type {(bytes: Bytes) => Draft} */
export const toHexDraft = (bytes) => ({ text: toHex(bytes), hex: true });

/**
 * @param {Draft} draft
 * @returns {Bytes | undefined} undefined if the hexadecimal is malformed
 */
export function draftBytes({ text, hex, crlf, bom }) {
  if (hex) return fromHex(text);
  return encodeText((bom ? BOM : "") + (crlf ? text.replaceAll("\n", "\r\n") : text));
}
