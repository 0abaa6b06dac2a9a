import { Button, Field } from "../../components/controls.js";
import { Breadcrumbs, isAbbreviated } from "../../components/key.js";
import { escapeKey } from "../../lib/bytes.js";
import { href } from "../../lib/router.js";
import { html, useState } from "../../vendor/preact.js";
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
      <div class="card-body stack">
        ${isAbbreviated(entry.key) && html`<${FullName} name=${entry.key} />`}
        ${children}
      </div>
    </section>
  `;
}

/**
 * A name can have a megabyte, so it is laid out only on request.
 *
 * @param {{ name: Bytes }} props
 */
function FullName({ name }) {
  const [shown, setShown] = useState(false);
  return shown
    ? html`<${Field} label="Full name"><textarea class="input mono full-name" readonly value=${escapeKey(name)} /><//>`
    : html`<div><${Button} small onClick=${() => setShown(true)}>Show the full name<//></div>`;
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
