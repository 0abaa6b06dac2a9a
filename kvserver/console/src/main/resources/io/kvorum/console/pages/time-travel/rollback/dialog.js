import { Button, Checkbox } from "../../../components/controls.js";
import { ConfirmDialog } from "../../../components/dialog.js";
import { Async, Notice } from "../../../components/states.js";
import { formatCount, formatTime, plural } from "../../../lib/format.js";
import { useLoad } from "../../../lib/poll.js";
import { useStore } from "../../../lib/store.js";
import { html, useState } from "../../../vendor/preact.js";
import { Actions, Scope, Totals } from "./report.js";
import { previewRollback, rollback, startRollback, writtenKeys } from "./run.js";

/** @import { Bytes } from "../../../lib/bytes.js" */
/** @import { Report } from "./run.js" */

/** @param {{ prefix: Bytes, revision?: number }} props */
export function RollbackButton(props) {
  const [asking, setAsking] = useState(false);
  return html`
    <${Button} icon="undo" disabled=${!props.revision} onClick=${() => setAsking(true)}>Roll back<//>
    ${asking && html`<${RollbackDialog} onClose=${() => setAsking(false)} ...${props} />`}
  `;
}

/**
 * Previews a rollback with a dry run, and starts it.
 *
 * @param {{ prefix: Bytes, revision: number, onClose: () => void }} props
 */
function RollbackDialog({ prefix, revision, onClose }) {
  const [includeLeased, setIncludeLeased] = useState(false);
  const target = { prefix, revision, includeLeased };
  const query = useLoad(
    (signal) => previewRollback(target, signal),
    [prefix, revision, includeLeased],
  );
  const preview = query.data;
  const count = preview?.summary.state === "COMPLETE" ? writtenKeys(preview.summary) : 0;
  const isBusy = Boolean(useStore(rollback)?.stop);

  async function start() {
    if (preview) startRollback(target, preview);
  }

  return html`
    <${ConfirmDialog}
      wide
      title="Roll back to revision ${formatCount(revision)}?"
      confirmLabel=${count ? `Roll back ${plural(count, "key")}` : "Roll back"}
      disabled=${count === 0 || isBusy}
      onConfirm=${start}
      onClose=${onClose}
    >
      <p>
        This returns <${Scope} prefix=${prefix} /> to their state at that revision
        ${preview?.millis && ` (${formatTime(preview.millis)})`}. It makes new writes, so it can itself be rolled back.
      </p>
      <${Checkbox} checked=${includeLeased} onValue=${setIncludeLeased}>Include keys with a lease, such as locks and sessions<//>
      ${isBusy && html`<${Notice} tone="warning">Another rollback is still running.<//>`}
      <${Async} query=${query}>${describe}<//>
    <//>
  `;
}

/** @param {Report} preview */
function describe({ summary, actions }) {
  if (summary.state !== "COMPLETE") {
    const reason =
      summary.state === "COMPACTED"
        ? "This revision has been compacted."
        : "These keys changed during the preview. Close this dialog and try again.";
    return html`<${Notice} tone="warning">${reason}<//>`;
  }
  const listed = actions.filter((action) => !action.result).length;
  const unlisted = writtenKeys(summary) - listed;
  return html`
    <${Totals} summary=${summary} />
    <${Actions} label="Affected keys" actions=${actions} />
    ${unlisted > 0 && html`<p class="hint">And ${plural(unlisted, "more key")}.</p>`}
    ${
      listed === 0
        ? html`<${Notice}>There is nothing to roll back.<//>`
        : summary.atomic
          ? html`<${Notice}>Atomic: this is one transaction. If any of these keys changes after this preview, nothing is written.<//>`
          : html`<${Notice} tone="warning">Not atomic: this takes several transactions, and clients can see the states in between. Keys that change after this preview are left alone.<//>`
    }
  `;
}
