import { Button } from "../../../components/controls.js";
import { Card, Meter } from "../../../components/layout.js";
import { Notice } from "../../../components/states.js";
import { formatCount, plural } from "../../../lib/format.js";
import { href } from "../../../lib/router.js";
import { useStore } from "../../../lib/store.js";
import { html, useEffect, useRef } from "../../../vendor/preact.js";
import { Actions, Scope, Totals, undoneRevisions } from "./report.js";
import {
  isUnfinished,
  rollback,
  setRollback,
  skippedKeys,
  startRollback,
  writtenKeys,
} from "./run.js";

/** On a page that does not show the progress, points out a rollback that has stopped halfway. */
export function UnfinishedRollback() {
  const run = useStore(rollback);
  if (!run || run.stop || !isUnfinished(run)) return null;
  return html`
    <${Notice} tone="warning">
      ${run.target.until ? "An undo" : "A rollback"} stopped before it was complete.${" "}
      <a href=${href("time-travel")}>Resume or dismiss it</a>
    <//>
  `;
}

/** The progress of the latest rollback, and then its result. */
export function RollbackProgress() {
  const run = useStore(rollback);
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  // The button that started the rollback can be far below, especially on a phone.
  useEffect(() => element.current?.focus(), [run?.preview]);
  if (!run) return null;
  const { target, preview, report, resumed, stop } = run;
  const written = writtenKeys(report.summary);
  const planned = writtenKeys(preview.summary);
  const actions = stop
    ? html`<${Button} small onClick=${stop}>Stop<//>`
    : html`
        ${isUnfinished(run) && html`<${Button} small onClick=${() => startRollback(target, preview, { resumed: true })}>Resume<//>`}
        <${Button} small variant="quiet" onClick=${() => setRollback()}>Dismiss<//>
      `;
  const note = target.until
    ? `of ${undoneRevisions(target)}`
    : html`of <${Scope} scope=${target.scope} /> to revision ${formatCount(target.revision)}`;
  const skipped = report.actions.filter(({ result }) => result);
  const prefix = "prefix" in target.scope ? target.scope.prefix : "";
  const rest = html`<a href=${href("time-travel", { prefix, revision: target.revision })}>See what still differs</a>`;
  const { tone, text } = outcomeOf(run);
  return html`
    <div ref=${element} class="rollback" tabindex="-1">
      <${Card} title=${target.until ? "Undo" : "Rollback"} note=${note} actions=${actions}>
        <div class="stack">
          ${
            stop
              ? html`<p>${formatCount(written)} of ${plural(planned, "key")}…</p><${Meter} fraction=${written / planned} />`
              : html`<${Notice} tone=${tone}>${text}<//>`
          }
          <${Totals} summary=${report.summary} />
          ${resumed && html`<p class="hint">The figures leave out the keys that were rolled back before the interruption.</p>`}
          <${Actions} label="Conflicts and skipped keys" actions=${skipped} summary=${report.summary} rest=${rest} />
        </div>
      <//>
    </div>
  `;
}

/** @param {import("./run.js").Run} run */
function outcomeOf({ preview, report: { summary }, resumed, error, interrupted }) {
  const keys = plural(writtenKeys(summary), "key");
  const conflicts = plural(summary.conflicts, "key");
  const skipped = skippedKeys(summary).map(
    ({ count, reason }) => `It skipped ${plural(count, "key")} ${reason}.`,
  );
  switch (summary.state) {
    case "COMPLETE":
      return {
        tone: skipped.length > 0 ? "warning" : "ok",
        text: [`Rolled back ${keys}.`, ...skipped].join(" "),
      };
    case "ABORTED":
      return {
        tone: "danger",
        text: `Nothing ${resumed ? "more " : ""}was written, because ${conflicts} changed after the preview.`,
      };
    case "COMPACTED":
      return {
        tone: "danger",
        text: `The revision left the history after ${keys}, so the rest cannot be rolled back.`,
      };
    default:
      return !error || error.outcomeUnknown
        ? {
            tone: "warning",
            text: `${error?.message ?? (interrupted ? "Interrupted by a reload or the end of the session." : "Stopped.")} Rolled back at least ${formatCount(writtenKeys(summary))} of ${plural(writtenKeys(preview.summary), "key")}; the outcome of the last transactions is unknown.`,
          }
        : { tone: "danger", text: `${error.message} Rolled back ${keys} before that.` };
  }
}
