import { fromBase64, prefixEnd } from "../lib/bytes.js";
import { href } from "../lib/router.js";
import { html } from "../vendor/preact.js";
import { Key } from "./key.js";

/**
 * Describes the range of a watch or a permission.
 *
 * @param {{ range: { key?: string, range_end?: string } }} props
 */
export function KeyRange({ range }) {
  const key = fromBase64(range.key);
  const end = fromBase64(range.range_end);
  const start = html`<${Key} value=${key} />`;
  if (!end) {
    return html`<a href=${href("keys", { key })}>${start}</a>`;
  }
  if (end === "\0" && key <= "\0") {
    return html`<a href=${href("keys")}>All keys</a>`;
  }
  if (end === prefixEnd(key)) {
    return html`<span><a href=${href("keys", { prefix: key })}>${start}</a> <span class="hint">prefix</span></span>`;
  }
  return end === "\0"
    ? html`<span>${start} <span class="hint">and all later keys</span></span>`
    : html`<span>${start} <span class="hint">up to</span> <${Key} value=${end} /></span>`;
}
