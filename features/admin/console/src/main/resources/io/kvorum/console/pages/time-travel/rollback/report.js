import { Key } from "../../../components/key.js";
import { Badge } from "../../../components/layout.js";
import { Author, Time } from "../../../components/revision.js";
import { fromBase64 } from "../../../lib/bytes.js";
import { formatCount, num, plural } from "../../../lib/format.js";
import { html } from "../../../vendor/preact.js";
import { Facts } from "../../keys/entry-card.js";

/** @import { RollbackAction, RollbackSummary } from "../../../lib/messages.js" */
/** @import { Target } from "./run.js" */

/** Those that destroy data come first. */
const GROUPS = /** @type {const} */ ([
  { id: "DELETE", total: "deleted", label: "Delete", tone: "danger" },
  { id: "REVERT", total: "reverted", label: "Overwrite", tone: "warning" },
  { id: "CONFLICT", total: "conflicts", label: "Conflict", tone: "danger" },
  { id: "SKIPPED_CHANGED", total: "skipped_changed", label: "Changed since", tone: "neutral" },
  { id: "SKIPPED_LEASED", total: "skipped_leased", label: "Leased", tone: "neutral" },
  { id: "SKIPPED_DENIED", total: "skipped_denied", label: "Denied", tone: "neutral" },
  { id: "RESTORE", total: "restored", label: "Restore", tone: "ok" },
]);

/** @param {{ summary: RollbackSummary }} props */
export function Totals({ summary }) {
  const ifAny = (/** @type {string | undefined} */ count) => count && formatCount(count);
  const items = {
    Deleted: formatCount(summary.deleted),
    Overwritten: formatCount(summary.reverted),
    Restored: formatCount(summary.restored),
    "Skipped, changed since": ifAny(summary.skipped_changed),
    "Skipped, leased": ifAny(summary.skipped_leased),
    "Skipped, not writable": ifAny(summary.skipped_denied),
    Conflicts: ifAny(summary.conflicts),
  };
  return html`<${Facts} items=${items} />`;
}

/**
 * Lists keys by what happens to them, each with its latest change.
 *
 * @param {{ label: string, actions: RollbackAction[], summary: RollbackSummary,
 *   rest: import("preact").ComponentChildren }} props `rest` leads to the keys that are not listed
 */
export function Actions({ label, actions, summary, rest }) {
  const rows = GROUPS.flatMap(({ id, total, label, tone }) => {
    const listed = actions.filter(({ kind, result }) => (result ?? kind ?? "REVERT") === id);
    const unlisted = listed.length && num(summary[total]) - listed.length;
    const badge = html`<span><${Badge} tone=${tone}>${label}<//></span>`;
    return [
      ...listed.map(
        ({ key, last_change: change }) => html`
          <li>
            ${badge}<${Key} value=${fromBase64(key)} />
            ${change?.cause && html`<span class="hint truncate"><${Author} revision=${change} /> · <${Time} millis=${change.time_millis} /></span>`}
          </li>
        `,
      ),
      unlisted > 0 &&
        html`<li>${badge}<span class="muted">and ${plural(unlisted, "more key")}</span><span>${rest}</span></li>`,
    ];
  });
  return (
    actions.length > 0 &&
    html`<ul class="rollback-actions" aria-label=${label} tabindex="0">${rows}</ul>`
  );
}

/** @param {{ scope: Target["scope"] }} props */
export function Scope({ scope }) {
  if ("namespace" in scope) {
    return html`the namespace <${Key} value=${scope.namespace} /> and its objects`;
  }
  if ("key" in scope) {
    return html`<${Key} value=${scope.key} />`;
  }
  return scope.prefix
    ? html`the keys under <${Key} value=${scope.prefix} />`
    : html`<strong>all keys</strong>`;
}

/**
 * Names the revisions that an undo reverts.
 *
 * @param {Pick<Target, "revision" | "until">} target
 */
export function undoneRevisions({ revision, until }) {
  return until === revision + 1
    ? `revision ${formatCount(until)}`
    : `revisions ${formatCount(revision + 1)} to ${formatCount(until)}`;
}
