import { asApiError, stream } from "../../../lib/api.js";
import { toBase64 } from "../../../lib/bytes.js";
import { num } from "../../../lib/format.js";
import { session } from "../../../lib/session.js";
import { Store } from "../../../lib/store.js";
import { rememberUndo } from "./undone.js";

/** @import { ApiError } from "../../../lib/api.js" */
/** @import { Bytes } from "../../../lib/bytes.js" */
/** @import { RollbackAction, RollbackSummary } from "../../../lib/messages.js" */

/** @typedef {{ prefix: Bytes } | { key: Bytes } | { namespace: string }} Scope */

/**
 * Returns some keys to `revision`. With `until`, it is an undo: it reverts only the changes up to that
 * revision, and skips the keys that have changed since.
 *
 * @typedef {{ scope: Scope, revision: number, until?: number, includeLeased: boolean }} Target
 */

/**
 * What a rollback has done, or what a dry run would do.
 *
 * @typedef {{ summary: RollbackSummary, actions: RollbackAction[], baseRevision?: string, millis?: string }} Report
 */

/**
 * @typedef {object} Run
 * @property {Target} target
 * @property {Report} preview
 * @property {Report} report
 * @property {boolean} resumed whether an earlier attempt may have written keys that the report omits
 * @property {() => void} [stop] set while it is running
 * @property {ApiError} [error]
 * @property {boolean} [interrupted] a reload or the end of the session has stopped it
 */

/** For each kind and result, such as an applied delete. */
export const REPORTED_KEYS = 50;

/** The tab's session storage has a user's unfinished rollback under this prefix and the name. */
const STORAGE_PREFIX = "kvorum.rollback.";

/** A step waits for a transaction, which the member gives up on well before this. */
const STEP_TIMEOUT_MILLIS = 60_000;

/** The latest rollback. It is kept outside the page, so that leaving the page does not interrupt it. */
export const rollback = new Store(/** @type {Run | undefined} */ (undefined));

/** Counts the rollbacks that have ended, after which comparisons with the present are out of date. */
export const endedRollbacks = new Store(0);

// The report names keys that the next user may not be allowed to see.
session.subscribe(({ state }) => {
  rollback.value?.stop?.();
  const stored = state !== "signed-out" && sessionStorage.getItem(storageKey());
  rollback.set(stored ? { ...JSON.parse(stored), interrupted: true } : undefined);
});

// The member stops a rollback when its call ends.
addEventListener("beforeunload", (event) => {
  if (rollback.value?.stop) event.preventDefault();
});

const storageKey = () => STORAGE_PREFIX + (session.value.user ?? "");

/** @type {(run: Run) => boolean} */
export const isUnfinished = ({ report }) => !report.summary.state;

/**
 * Shows a rollback, or none. While it is unfinished, it is also stored, so that it can be resumed
 * after a reload or a new sign-in.
 *
 * @param {Run} [run]
 */
export function setRollback(run) {
  rollback.set(run);
  sessionStorage.removeItem(storageKey());
  if (run && isUnfinished(run)) {
    const { target, resumed } = run;
    const [preview, report] = [run.preview, run.report].map((full) => ({ ...full, actions: [] }));
    sessionStorage.setItem(storageKey(), JSON.stringify({ target, preview, report, resumed }));
  }
}

/**
 * @param {Target} target
 * @param {number} reportedKeys
 * @param {AbortSignal} signal
 */
export function previewRollback(target, reportedKeys, signal) {
  const fields = { dry_run: true, base_revision: target.until, report_limit: reportedKeys };
  return callRollback(target, fields, signal, () => {});
}

/**
 * Carries out a preview. Its base revision keeps the rollback from undoing any later change, so
 * repeating this resumes an interrupted one.
 *
 * @param {Target} target
 * @param {Report} preview
 */
export async function startRollback(target, preview, { resumed = false } = {}) {
  const controller = new AbortController();
  /** @type {Run} */
  let run = {
    target,
    preview,
    resumed,
    report: { summary: {}, actions: [] },
    stop: () => controller.abort(),
  };
  setRollback(run);

  /** @param {Partial<Run>} changes */
  function update(changes) {
    if (rollback.value !== run) return;
    run = { ...run, ...changes };
    setRollback(run);
  }

  try {
    const guard = { base_revision: preview.baseRevision };
    await callRollback(target, guard, controller.signal, (report) => update({ report }));
  } catch (error) {
    if (!controller.signal.aborted) update({ error: asApiError(error) });
  }
  update({ stop: undefined });
  endedRollbacks.set(endedRollbacks.value + 1);

  const { summary } = run.report;
  const complete = summary.state === "COMPLETE" && skippedKeys(summary).length === 0;
  // After a sign-out, the rollback is no longer the current user's.
  if (rollback.value === run && (complete || writtenKeys(summary) > 0)) {
    const { scope, revision } = target;
    await rememberUndo({ scope, revision, until: num(preview.baseRevision), complete });
  }
}

/** @param {RollbackSummary} summary */
export function writtenKeys({ reverted, restored, deleted }) {
  return num(reverted) + num(restored) + num(deleted);
}

/**
 * Counts the keys that were left as they are, for each reason that applies.
 *
 * @param {RollbackSummary} summary
 */
export function skippedKeys({ conflicts, skipped_changed, skipped_leased, skipped_denied }) {
  return [
    { count: num(conflicts) + num(skipped_changed), reason: "that had changed" },
    { count: num(skipped_leased), reason: "with a lease" },
    { count: num(skipped_denied), reason: "that you may not write" },
  ].filter(({ count }) => count > 0);
}

/** @param {Scope} scope */
export function selectorOf(scope) {
  if ("namespace" in scope) {
    return { namespaces: [scope.namespace] };
  }
  return "key" in scope ? { keys: [toBase64(scope.key)] } : { prefixes: [toBase64(scope.prefix)] };
}

/**
 * @param {Target} target
 * @param {object} fields
 * @param {AbortSignal} signal
 * @param {(report: Report) => void} onProgress
 */
async function callRollback({ scope, revision, until, includeLeased }, fields, signal, onProgress) {
  const request = {
    selector: selectorOf(scope),
    to: { revision },
    skip_changed: until !== undefined,
    include_leased: includeLeased,
    report_limit: REPORTED_KEYS,
    ...fields,
  };
  /** @type {Report} */
  let report = { summary: {}, actions: [] };
  for await (const response of stream("Rollback", request, {
    signal,
    timeout: STEP_TIMEOUT_MILLIS,
  })) {
    report = {
      summary: response.summary,
      actions: [...report.actions, ...(response.actions ?? [])],
      baseRevision: response.base_revision,
      millis: response.to.time_millis,
    };
    onProgress(report);
  }
  return report;
}
