import { Breadcrumbs } from "../../components/key.js";
import { href } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { entryParams } from "./entry.js";

/** @import { ComponentChildren } from "preact" */
/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Entry } from "./entry.js" */

/** @param {Entry} entry */
const keysHref = (entry) => href("keys", entryParams(entry));

/**
 * A card that is headed by the path to a key or a directory.
 *
 * @param {{ entry: Entry, hrefFor?: (entry: Entry) => string, actions?: ComponentChildren,
 *   children: ComponentChildren }} props
 */
export function EntryCard({ entry, hrefFor = keysHref, actions, children }) {
  /** @param {Bytes} key */
  const link = (key) => hrefFor(key === entry.key ? entry : { key, directory: true });
  return html`
    <section class="card" aria-label=${entry.directory ? "Directory" : "Key"}>
      <header class="card-header">
        <${Breadcrumbs} prefix=${entry.key} hrefFor=${link} />
        <div class="row">${actions}</div>
      </header>
      <div class="card-body stack">${children}</div>
    </section>
  `;
}

/**
 * A row of labeled facts.
 *
 * @param {{ items: Record<string, ComponentChildren> }} props
 */
export function Facts({ items }) {
  const facts = Object.entries(items).filter(([, value]) => value);
  return html`
    <dl class="facts">
      ${facts.map(([name, value]) => html`<div key=${name}><dt>${name}</dt><dd>${value}</dd></div>`)}
    </dl>
  `;
}
