import { Author, Time } from "../../components/revision.js";
import { escapeText } from "../../lib/bytes.js";
import { formatBytes, formatCount, formatId } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { Facts } from "./entry-card.js";
import { ValueView } from "./value/value-view.js";

/** @import { KeyVersion, KubernetesObject, RevisionInfo } from "../../lib/messages.js" */

/**
 * One version of a key: its metadata and its value.
 *
 * @param {{ version: KeyVersion, modified?: RevisionInfo, revealed: boolean,
 *   onReveal: (revealed: boolean) => void }} props
 */
export function VersionView({ version, modified, revealed, onReveal }) {
  const { value } = version;
  const lease = version.lease && formatId(version.lease);
  const facts = {
    Modified: modified?.time_millis && html`<${Time} millis=${modified.time_millis} />`,
    By: modified?.cause && html`<${Author} revision=${modified} />`,
    Revision: formatCount(version.mod_revision),
    Version: formatCount(version.version),
    "Value size": formatBytes(value.size),
    Lease: lease && html`<a class="mono" href=${href("leases", { lease })}>${lease}</a>`,
    Object: value.kubernetes && describe(value.kubernetes),
  };
  return html`
    <${Facts} items=${facts} />
    <${ValueView} value=${value} revealed=${revealed} onReveal=${onReveal} />
  `;
}

/** @param {KubernetesObject} object */
function describe({ kind = "", namespace, name }) {
  return escapeText(`${kind} ${[namespace, name].filter(Boolean).join("/")}`.slice(0, 200));
}
