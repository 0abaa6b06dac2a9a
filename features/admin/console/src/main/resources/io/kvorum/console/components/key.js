import { escapeKey, segments } from "../lib/bytes.js";
import { html } from "../vendor/preact.js";

/** @import { Bytes } from "../lib/bytes.js" */

const DEFAULT_MAX_BYTES = 200;
const MAX_CRUMB_BYTES = 48;
const MAX_CRUMBS = 8;

/**
 * Displays a key or a prefix safely. One that is longer than `max` loses its middle.
 *
 * @param {{ value: Bytes, max?: number }} props
 */
export function Key({ value, max = DEFAULT_MAX_BYTES }) {
  const half = Math.floor(max / 2);
  const text =
    value.length <= max
      ? escapeKey(value)
      : `${escapeKey(value.slice(0, half))}…${escapeKey(value.slice(-half))}`;
  return html`<span class="key">${text}</span>`;
}

/**
 * Links to each directory above a prefix.
 *
 * @param {{ prefix: Bytes, hrefFor: (prefix: Bytes) => string }} props
 */
export function Breadcrumbs({ prefix, hrefFor }) {
  const names = segments(prefix);
  const skipped = Math.max(0, names.length - MAX_CRUMBS);
  const crumbs = names.slice(skipped).map((name, i) => ({
    label: html`<${Key} value=${name} max=${MAX_CRUMB_BYTES} />`,
    target: names.slice(0, skipped + i + 1).join(""),
  }));
  return html`
    <nav class="breadcrumbs" aria-label="Prefix">
      <a href=${hrefFor("")} aria-current=${prefix ? undefined : "location"}>All keys</a>
      ${skipped > 0 && html`<span>…</span>`}
      ${crumbs.map(
        ({ label, target }) => html`
          <a href=${hrefFor(target)} aria-current=${target === prefix ? "location" : undefined}>${label}</a>
        `,
      )}
    </nav>
  `;
}
