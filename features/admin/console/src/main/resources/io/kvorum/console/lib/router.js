import { encodeText, hexByte } from "./bytes.js";
import { Store } from "./store.js";

/** @import { Bytes } from "./bytes.js" */

/**
 * The parameters of a view. They are bytes, so that any key fits in a URL. Use `encodeText` and
 * `decodeText` for text that may not be ASCII.
 *
 * @typedef {Record<string, Bytes | undefined>} Params
 */

/**
 * Parameters for a link. Those that are empty, false, or undefined are left out.
 *
 * @typedef {Record<string, Bytes | number | boolean | undefined>} LinkParams
 */

/** @typedef {{ page: string, params: Params }} Route */

/** The current view, from a fragment of the form `#/page?name=value`. */
export const route = new Store(parseRoute(location.hash));

addEventListener("hashchange", () => route.set(parseRoute(location.hash)));

/**
 * @param {string} page
 * @param {LinkParams} params
 */
export function href(page, params = {}) {
  const query = Object.entries(params)
    .filter(([, value]) => value !== undefined && value !== "" && value !== false)
    .map(([name, value]) => `${name}=${percentEncode(String(value))}`)
    .join("&");
  return `#/${page}${query && `?${query}`}`;
}

/**
 * @param {string} page
 * @param {LinkParams} params
 * @param {{ replace?: boolean }} options `replace` adds no entry to the browser's history
 */
export function navigate(page, params = {}, { replace = false } = {}) {
  history[replace ? "replaceState" : "pushState"](null, "", href(page, params));
  route.set(parseRoute(location.hash));
}

/**
 * Changes some parameters of the current view.
 *
 * @param {LinkParams} changes
 * @param {{ replace?: boolean }} [options]
 */
export function updateParams(changes, options) {
  navigate(route.value.page, { ...route.value.params, ...changes }, options);
}

/**
 * @param {string} fragment
 * @returns {Route}
 */
function parseRoute(fragment) {
  const [, page = "", query = ""] = /^#\/([^?]*)\??(.*)/.exec(fragment) ?? [];
  const pairs = [...query.matchAll(/(\w+)=([^&]*)/g)];
  return {
    page: page || "overview",
    params: Object.fromEntries(pairs.map(([, name, value]) => [name, percentDecode(value)])),
  };
}

// The built-in functions for URLs reject or replace bytes that are not UTF-8.

/** @param {Bytes} bytes */
function percentEncode(bytes) {
  return bytes.replace(/[^\w/.:~-]/g, (byte) => `%${hexByte(byte).toUpperCase()}`);
}

/** @param {string} text */
function percentDecode(text) {
  return encodeText(text).replace(/%([0-9a-f]{2})/gi, (_, hex) =>
    String.fromCharCode(parseInt(hex, 16)),
  );
}
