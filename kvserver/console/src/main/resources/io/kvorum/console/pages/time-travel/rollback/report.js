import { Key } from "../../../components/key.js";
import { Badge } from "../../../components/layout.js";
import { fromBase64 } from "../../../lib/bytes.js";
import { formatCount } from "../../../lib/format.js";
import { html } from "../../../vendor/preact.js";
import { Facts } from "../../keys/entry-card.js";

/** @import { RollbackAction, RollbackSummary } from "../../../lib/messages.js" */

const BADGES = {
  REVERT: { label: "Revert", tone: "warning" },
  RESTORE: { label: "Restore", tone: "ok" },
  DELETE: { label: "Delete", tone: "danger" },
  SKIPPED_LEASED: { label: "Leased", tone: "neutral" },
  SKIPPED_DENIED: { label: "Denied", tone: "neutral" },
  CONFLICT: { label: "Conflict", tone: "danger" },
};

/** @param {{ summary: RollbackSummary }} props */
export function Totals({ summary }) {
  const ifAny = (/** @type {string | undefined} */ count) => count && formatCount(count);
  const items = {
    Reverted: formatCount(summary.reverted),
    Restored: formatCount(summary.restored),
    Deleted: formatCount(summary.deleted),
    "Skipped, leased": ifAny(summary.skipped_leased),
    "Skipped, not writable": ifAny(summary.skipped_denied),
    Conflicts: ifAny(summary.conflicts),
  };
  return html`<${Facts} items=${items} />`;
}

/** @param {{ label: string, actions: RollbackAction[] }} props */
export function Actions({ label, actions }) {
  /** @param {RollbackAction} action */
  function row({ key, kind, result }) {
    const { label, tone } = BADGES[result ?? kind ?? "REVERT"];
    return html`<li><span><${Badge} tone=${tone}>${label}<//></span><${Key} value=${fromBase64(key)} /></li>`;
  }
  return (
    actions.length > 0 &&
    html`<ul class="rollback-actions" aria-label=${label} tabindex="0">${actions.map(row)}</ul>`
  );
}

/** @param {{ prefix: import("../../../lib/bytes.js").Bytes }} props */
export function Scope({ prefix }) {
  return prefix ? html`the keys under <${Key} value=${prefix} />` : html`<strong>all keys</strong>`;
}
