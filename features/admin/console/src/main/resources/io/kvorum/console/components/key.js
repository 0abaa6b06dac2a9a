import { RTL_PHRASE } from "../lib/bidi.js";
import { abbreviateKey, isLongerThan, segments } from "../lib/bytes.js";
import { html } from "../vendor/preact.js";

/** @import { Bytes } from "../lib/bytes.js" */

const DEFAULT_MAX_CHARACTERS = 200;
const MAX_CRUMB_CHARACTERS = 48;
const MAX_CRUMBS = 8;

/**
 * Displays a key or a prefix safely. One with more than `max` characters loses its middle. Its parts
 * run from left to right, and only a right-to-left phrase is reversed, within its own place.
 *
 * @param {{ value: Bytes, max?: number }} props
 */
export function Key({ value, max = DEFAULT_MAX_CHARACTERS }) {
  const parts = abbreviateKey(value, max).split(RTL_PHRASE);
  return html`<span class="key">${parts.map((part, i) => (i % 2 ? html`<bdi>${part}</bdi>` : part))}</span>`;
}

/**
 * Returns whether `Breadcrumbs` leaves out a part of a key.
 *
 * @param {Bytes} key
 */
export function isAbbreviated(key) {
  const names = segments(key);
  return (
    names.length > MAX_CRUMBS || names.some((name) => isLongerThan(name, MAX_CRUMB_CHARACTERS))
  );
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
    label: html`<${Key} value=${name} max=${MAX_CRUMB_CHARACTERS} />`,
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
