import { Key } from "../../components/key.js";
import { plural } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Metric, Part } from "./usage.js" */

/** @type {(prefix: Bytes, metric: Metric) => string} */
export const spaceHref = (prefix, metric) =>
  href("space", { prefix, by: metric === "keys" && metric });

/**
 * Returns where a part leads: down into a directory, or to a key. A group leads nowhere.
 *
 * @param {Part} part
 * @param {Metric} metric
 */
export function partHref({ kind, key }, metric) {
  if (kind === "directory") {
    return spaceHref(key, metric);
  }
  return kind === "key" ? href("keys", { key }) : undefined;
}

/** @param {{ part: Part, parent: Bytes }} props */
export function PartName({ part: { kind, key, count }, parent }) {
  if (kind === "smaller") {
    return plural(count, "other");
  }
  if (kind === "unexamined") {
    return "Not examined";
  }
  // A key can be equal to its directory.
  return html`<${Key} value=${key.slice(parent.length) || key} />`;
}
