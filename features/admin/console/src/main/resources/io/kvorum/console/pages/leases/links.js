import { Button } from "../../components/controls.js";
import { Key } from "../../components/key.js";
import { escapeText } from "../../lib/bytes.js";
import { formatId } from "../../lib/format.js";
import { href, route } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";

/** @import { ComponentChildren } from "preact" */
/** @import { Bytes } from "../../lib/bytes.js" */

/** @type {(id: import("../../lib/messages.js").Int64) => ComponentChildren} */
export const leaseLink = (id) =>
  html`<a class="mono lease-id" href=${href("leases", { lease: formatId(id) })}>${formatId(id)}</a>`;

/** @type {(key: Bytes) => ComponentChildren} */
export const keyLink = (key) => html`<a href=${href("keys", { key })}><${Key} value=${key} /></a>`;

/** @type {(name?: string) => ComponentChildren} */
export const holderName = (name) => name && html`<bdi>${escapeText(name)}</bdi>`;

export const BackLink = () =>
  html`<${Button} icon="chevron-left" href=${href("leases")}>All leases and locks<//>`;

/**
 * Links to the first and the next page of a list, whose position is the URL parameter `param`.
 *
 * @param {{ param: string, next?: Bytes }} props
 */
export function Pager({ param, next }) {
  const { params } = route.value;
  const pageAt = (/** @type {Bytes} */ start) => href("leases", { ...params, [param]: start });
  return html`
    ${params[param] && html`<${Button} small href=${pageAt("")}>First page<//>`}
    ${next && html`<${Button} small href=${pageAt(next)}>Next page<//>`}
  `;
}
