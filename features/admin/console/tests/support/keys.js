import { base64 } from "./cluster.js";

/** @import { Page } from "@playwright/test" */

const MAX_TXN_OPS = 128;

/**
 * Writes keys in as few transactions as possible.
 *
 * @param {import("./cluster.js").Cluster} cluster
 * @param {Record<string, string>} values by key
 * @returns {Promise<number>} the last revision
 */
export async function putAll(cluster, values) {
  const puts = Object.entries(values).map(([key, value]) => ({
    request_put: { key: base64(key), value: base64(value) },
  }));
  let response;
  while (puts.length > 0) {
    response = await cluster.call("v3/kv/txn", { success: puts.splice(0, MAX_TXN_OPS) });
  }
  return Number(response.header.revision);
}

/**
 * Finds a row of the tree of keys.
 *
 * @param {Page} page
 * @param {string} name
 */
export function row(page, name) {
  return page.getByRole("treeitem").filter({ has: page.getByText(name, { exact: true }) });
}

/**
 * @param {Page} page
 * @param {string} name
 */
export function button(page, name) {
  return page.getByRole("button", { name, exact: true });
}
