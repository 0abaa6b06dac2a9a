import { decodeText, encodeText, escapeText } from "../lib/bytes.js";
import { updateParams } from "../lib/router.js";
import { html } from "../vendor/preact.js";
import { Input } from "./controls.js";

/** @type {(params: import("../lib/router.js").Params) => string} */
export const filterOf = (params) => decodeText(params.filter ?? "");

/**
 * Returns whether a name contains a filter, either as it is or as the console shows it.
 *
 * @type {(name: string, filter: string) => boolean}
 */
export const matchesFilter = (name, filter) =>
  name.toLowerCase().includes(filter.toLowerCase()) ||
  (filter.includes("\\") && escapeText(name).toLowerCase().includes(filter.toLowerCase()));

/**
 * An input whose text is kept in the URL, as the parameter `filter`.
 *
 * @param {{ label: string, value: string }} props
 */
export function Filter({ label, value }) {
  const update = (/** @type {string} */ text) =>
    updateParams({ filter: encodeText(text) }, { replace: true });
  return html`<${Input} type="search" aria-label=${label} placeholder="Filter" value=${value} onValue=${update} />`;
}
