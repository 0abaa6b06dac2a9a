import { Button } from "../../components/controls.js";
import { ConfirmDialog } from "../../components/dialog.js";
import { Key } from "../../components/key.js";
import { Async, Notice } from "../../components/states.js";
import { toast } from "../../components/toast.js";
import { call } from "../../lib/api.js";
import { formatCount, formatId, plural } from "../../lib/format.js";
import { useWritable } from "../../lib/permissions.js";
import { usePoll } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { html, useState } from "../../vendor/preact.js";
import { loadLeases } from "./leases.js";

/** @import { Int64 } from "../../lib/messages.js" */
/** @import { Lease } from "./leases.js" */

const LISTED_KEYS = 5;

/**
 * Revoking a lease deletes its keys, so the user must be allowed to write all of them.
 *
 * @param {{ lease: Pick<Lease, "id" | "keys"> & Partial<Lease>, filtered?: boolean, small?: boolean,
 *   onRevoked: () => void }} props unless the lease's keys were `filtered` by a prefix, its other
 *   keys are ones that the user may not read
 */
export function RevokeButton({ lease: { id, keys, hasOtherKeys }, filtered, small, onRevoked }) {
  const writable = useWritable();
  const mightWriteOthers = filtered ? writable.any("") : writable.anyUnreadable;
  const denied = !keys.every(writable.key) || (hasOtherKeys && !mightWriteOthers);
  const [asking, setAsking] = useState(false);
  return html`
    <${Button} small=${small} denied=${denied} aria-label="Revoke lease ${formatId(id)}" onClick=${() => setAsking(true)}>Revoke<//>
    ${asking && html`<${RevokeDialog} id=${id} onRevoked=${onRevoked} onClose=${() => setAsking(false)} />`}
  `;
}

/** @param {{ id: Int64, onRevoked: () => void, onClose: () => void }} props */
function RevokeDialog({ id, onRevoked, onClose }) {
  // The page may be filtered by a prefix, so the keys are counted again.
  const query = usePoll(
    async (signal) => (await loadLeases({ id, key_limit: LISTED_KEYS }, [], signal)).leases,
    [id],
  );

  async function revoke() {
    await call("LeaseRevoke", { ID: id });
    toast(`Revoked lease ${formatId(id)}.`);
    onRevoked();
  }

  return html`
    <${ConfirmDialog}
      title="Revoke lease ${formatId(id)}?"
      confirmLabel="Revoke"
      disabled=${!query.data?.length}
      onConfirm=${revoke}
      onClose=${onClose}
    >
      <${Async} query=${query}>${(/** @type {Lease[]} */ leases) => consequences(leases, onClose)}<//>
    <//>
  `;
}

/**
 * @param {Lease[]} leases
 * @param {() => void} onClose
 */
function consequences([lease], onClose) {
  if (!lease) {
    return html`<p>The lease has already ended.</p>`;
  }
  const { id, keys, keyCount, hasOtherKeys } = lease;
  return html`
    <p>
      This deletes <strong>${hasOtherKeys && "more than "}${plural(keyCount, "key")}</strong>.${" "}
      The client that owns the lease loses any lock or leadership that it holds with it.
    </p>
    ${
      keys.length > 0 &&
      html`
      <ul class="key-sample">
        ${keys.map((key) => html`<li><${Key} value=${key} /></li>`)}
        ${keyCount > keys.length && html`<li class="muted">and <a href=${href("leases", { lease: formatId(id) })} onClick=${onClose}>${formatCount(keyCount - keys.length)} more</a></li>`}
      </ul>
    `
    }
    ${hasOtherKeys && html`<${Notice} tone="warning">The lease also has keys that you may not read.<//>`}
  `;
}
