import { asApiError, stream } from "../../../lib/api.js";
import { toBase64 } from "../../../lib/bytes.js";
import { num } from "../../../lib/format.js";
import { session } from "../../../lib/session.js";
import { Store } from "../../../lib/store.js";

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
 */

/** For each kind and result, such as an applied delete. */
const MAX_REPORTED_KEYS = 50;

/** A step waits for a transaction, which the member gives up on well before this. */
const STEP_TIMEOUT_MILLIS = 60_000;

/** The latest rollback. It is kept outside the page, so that leaving the page does not interrupt it. */
export const rollback = new Store(/** @type {Run | undefined} */ (undefined));

/** Counts the rollbacks that have ended, after which comparisons with the present are out of date. */
export const endedRollbacks = new Store(0);

// The report names keys that the next user may not be allowed to see.
session.subscribe(() => {
  rollback.value?.stop?.();
  rollback.set(undefined);
});

/**
 * @param {Target} target
 * @param {AbortSignal} signal
 */
export function previewRollback(target, signal) {
  return callRollback(target, { dry_run: true, base_revision: target.until }, signal, () => {});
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
  rollback.set(run);

  /** @param {Partial<Run>} changes */
  function update(changes) {
    if (rollback.value !== run) return;
    run = { ...run, ...changes };
    rollback.set(run);
  }

  try {
    const guard = { base_revision: preview.baseRevision };
    await callRollback(target, guard, controller.signal, (report) => update({ report }));
  } catch (error) {
    if (!controller.signal.aborted) update({ error: asApiError(error) });
  }
  update({ stop: undefined });
  endedRollbacks.set(endedRollbacks.value + 1);
}

/** @param {RollbackSummary} summary */
export function writtenKeys({ reverted, restored, deleted }) {
  return num(reverted) + num(restored) + num(deleted);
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
    report_limit: MAX_REPORTED_KEYS,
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
