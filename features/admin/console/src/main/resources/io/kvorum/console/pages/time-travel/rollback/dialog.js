import { Button, Checkbox } from "../../../components/controls.js";
import { ConfirmDialog } from "../../../components/dialog.js";
import { useLimit } from "../../../components/show-more.js";
import { Async, Notice } from "../../../components/states.js";
import { formatCount, formatTime, plural } from "../../../lib/format.js";
import { useWritable } from "../../../lib/permissions.js";
import { useLoad } from "../../../lib/poll.js";
import { useStore } from "../../../lib/store.js";
import { html, useState } from "../../../vendor/preact.js";
import { findDeletion, namespaceKey } from "./namespace.js";
import { Actions, Scope, Totals, undoneRevisions } from "./report.js";
import {
  isUnfinished,
  previewRollback,
  REPORTED_KEYS,
  rollback,
  startRollback,
  writtenKeys,
} from "./run.js";

/** @import { Report, Target } from "./run.js" */

/**
 * What to ask about. For a namespace, the dialog finds the revisions of its deletion.
 *
 * @typedef {Pick<Target, "scope" | "until"> & { revision?: number }} Plan
 */

/** @typedef {{ target: Target, preview: Report }} Result */

/** @param {{ plan: Plan, disabled?: boolean, children?: string }} props */
export function RollbackButton({ plan, disabled, children = "Roll back" }) {
  const [asking, setAsking] = useState(false);
  const writable = useWritable();
  const { scope } = plan;
  const allowed =
    "prefix" in scope
      ? writable.any(scope.prefix)
      : writable.key("key" in scope ? scope.key : namespaceKey(scope.namespace));
  return html`
    <${Button} icon="undo" disabled=${disabled} denied=${!allowed} onClick=${() => setAsking(true)}>${children}<//>
    ${asking && html`<${RollbackDialog} plan=${plan} onClose=${() => setAsking(false)} />`}
  `;
}

/**
 * Previews a rollback or an undo with a dry run, and starts it. It keeps its first plan.
 *
 * @param {{ plan: Plan, onClose: () => void }} props
 */
export function RollbackDialog({ plan, onClose }) {
  const [{ scope, revision = 0, until }] = useState(plan);
  const [includeLeased, setIncludeLeased] = useState(false);
  const [listed, listMore] = useLimit(REPORTED_KEYS);
  const query = useLoad(
    async (signal) => {
      const span =
        "namespace" in scope
          ? await findDeletion(scope.namespace, until, signal)
          : { revision, until };
      const target = { scope, ...span, includeLeased };
      return { target, preview: await previewRollback(target, listed, signal) };
    },
    [includeLeased, listed],
  );
  const { target, preview } = query.data ?? {};
  const count = preview?.summary.state === "COMPLETE" ? writtenKeys(preview.summary) : 0;
  const latest = useStore(rollback);
  const isBusy = Boolean(latest?.stop);
  const [verb, subject] =
    "namespace" in scope
      ? ["Undo", `the deletion of ${scope.namespace}`]
      : until
        ? ["Undo", undoneRevisions({ revision, until })]
        : ["Roll back", `to revision ${formatCount(revision)}`];

  async function start() {
    if (target && preview) startRollback(target, preview);
  }

  return html`
    <${ConfirmDialog}
      wide
      title="${verb} ${subject}?"
      confirmLabel=${count ? `${verb} ${plural(count, verb === "Undo" ? "change" : "key")}` : verb}
      disabled=${count === 0 || isBusy}
      onConfirm=${start}
      onClose=${onClose}
    >
      ${isBusy && html`<${Notice} tone="warning">Another rollback is still running.<//>`}
      ${!isBusy && latest && isUnfinished(latest) && html`<${Notice} tone="warning">Another rollback stopped before it was complete. This one takes its place, so resume that first.<//>`}
      <${Async} query=${query}>${(/** @type {Result} */ result) => describe(result, listMore)}<//>
      <${Checkbox} checked=${includeLeased} onValue=${setIncludeLeased}>Include keys with a lease, such as sessions. A lock is never restored.<//>
    <//>
  `;
}

/**
 * @param {Result} result
 * @param {() => void} onMore
 */
function describe({ target, preview: { summary, actions, millis } }, onMore) {
  if (summary.state !== "COMPLETE") {
    const reason =
      summary.state === "COMPACTED"
        ? "This revision is no longer retained."
        : "These keys changed during the preview. Close this dialog and try again.";
    return html`<${Notice} tone="warning">${reason}<//>`;
  }
  const { scope, until } = target;
  const intent = until
    ? html`This reverts ${undoneRevisions(target)}${"namespace" in scope && html` in <${Scope} scope=${scope} />`}, and skips the keys that have changed since.`
    : html`This returns <${Scope} scope=${scope} /> to that revision${millis && ` (${formatTime(millis)})`}.`;
  return html`
    <p>${intent} It makes new writes, so it can itself be undone.</p>
    <${Totals} summary=${summary} />
    <${Actions} label="Affected keys" actions=${actions} summary=${summary} rest=${html`<${Button} small onClick=${onMore}>Show more<//>`} />
    ${
      writtenKeys(summary) === 0
        ? html`<${Notice}>There is nothing to ${until ? "undo" : "roll back"}.<//>`
        : summary.atomic
          ? html`<${Notice}>Atomic: this is one transaction. ${until ? "Keys that change after this preview are left alone." : "If any of these keys changes after this preview, nothing is written."}<//>`
          : html`<${Notice} tone="warning">Not atomic: this takes several transactions, and clients can see the states in between. Keys that change after this preview are left alone.<//>`
    }
  `;
}
