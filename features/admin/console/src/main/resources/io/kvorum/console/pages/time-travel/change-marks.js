import { Button } from "../../components/controls.js";
import { asApiError, call, stream } from "../../lib/api.js";
import { formatCount, formatTime, num, plural } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { html, useState } from "../../vendor/preact.js";
import { selectorOf } from "./rollback/run.js";

/** @import { RevisionInfo } from "../../lib/messages.js" */
/** @import { Entry } from "../keys/entry.js" */

/**
 * The changes of one revision.
 *
 * @typedef {{ revision: RevisionInfo, count: number, deleted: boolean, partial?: boolean }} Change
 */

/** @typedef {{ changes: Change[], since: number, until: number }} Marked the changes are newest first */

const INTERVAL_MILLIS = 5000;
const MAX_CHANGES = 20_000;
const MAX_MARKS = 200;

// History reads the changes to all keys, so for a quiet prefix, the limit does not bound its cost.
const MAX_REVISIONS = 50_000;

/**
 * Marks the changes to an entry above the slider. The marks are for the pointer only: Activity and a
 * key's history list the same changes.
 *
 * @param {{ entry: Entry, oldest: number, current: number, onMove: (revision: number) => void }} props
 */
export function ChangeMarks({ entry, oldest, current, onMove }) {
  const [end, setEnd] = useState(/** @type {number | undefined} */ (undefined));
  /** @type {import("../../lib/poll.js").Query<Marked>} */
  const { data } = usePoll((signal, previous) => advance(entry, end, previous, signal), [end], {
    interval: end ? Infinity : INTERVAL_MILLIS,
    costly: true,
  });
  /** @type {(revision: number) => number} */
  const fraction = (revision) => Math.max(0, revision - oldest) / Math.max(1, current - oldest);
  /** @type {Map<number, Change[]>} */
  const marks = new Map();
  for (const change of data?.changes ?? []) {
    const revision = num(change.revision.revision);
    const slot = Math.round(Math.min(1, fraction(revision)) * MAX_MARKS);
    if (revision > oldest) marks.get(slot)?.push(change) ?? marks.set(slot, [change]);
  }
  const since = Math.max(oldest, data?.since ?? 0);
  return html`
    ${
      data &&
      (since > oldest || end) &&
      html`
      <div class="list-end">
        <span>Only revisions ${formatCount(since + 1)} to ${formatCount(data.until)} are marked.</span>
        ${since > oldest && html`<${Button} small onClick=${() => setEnd(since)}>Mark earlier changes<//>`}
        ${end && html`<${Button} small onClick=${() => setEnd(undefined)}>Mark the latest changes<//>`}
      </div>
    `
    }
    <div class="change-marks" aria-hidden="true">
      ${since > oldest && html`<div style=${{ width: `${fraction(since) * 100}%` }} />`}
      ${end && html`<div style=${{ left: `${fraction(end) * 100}%`, right: 0 }} />`}
      ${[...marks].map(([slot, changes]) => {
        const { revision, time_millis } = changes[changes.length - 1].revision;
        const when = time_millis ? formatTime(time_millis) : `revision ${formatCount(revision)}`;
        const count = changes.reduce((sum, change) => sum + change.count, 0);
        const bound = changes.some(({ partial }) => partial) ? "At least " : "";
        return html`
          <span
            class=${changes.some(({ deleted }) => deleted) ? "tone-danger" : "tone-accent"}
            style=${{ left: `${(slot / MAX_MARKS) * 100}%` }}
            title="${bound}${plural(count, "change")} at ${when}. Click to go to just before."
            onClick=${() => onMove(num(revision) - 1)}
          />
        `;
      })}
    </div>
  `;
}

/**
 * Adds the changes since the previous poll, or starts with the latest ones up to `end`.
 *
 * @param {Entry} entry
 * @param {number | undefined} end
 * @param {Marked | undefined} previous
 * @param {AbortSignal} signal
 * @returns {Promise<Marked>}
 */
async function advance(entry, end, previous, signal) {
  const bounds = await call("Revisions", {}, { signal });
  const oldest = num(bounds.oldest.revision);
  const until = Math.min(num(bounds.current.revision), end ?? Infinity);
  // The revision goes back if the cluster is restored from a backup.
  const known = previous && previous.until <= until ? previous : undefined;
  const since = Math.max(oldest, known?.until ?? 0, entry.directory ? until - MAX_REVISIONS : 0);
  let latest;
  try {
    latest = await loadChanges(entry, since, until, signal);
  } catch (error) {
    if (asApiError(error).kind !== "out-of-range") throw error;
    return advance(entry, end, previous, signal); // The history was trimmed between the calls.
  }
  if (latest.since !== known?.until) return latest;
  const changes = [...latest.changes, ...known.changes];
  const [dropped] = changes.splice(MAX_CHANGES);
  return { changes, since: dropped ? num(dropped.revision.revision) : known.since, until };
}

/**
 * @param {Entry} entry
 * @param {number} since
 * @param {number} until
 * @param {AbortSignal} signal
 * @returns {Promise<Marked>} with a later `since` if there are too many changes
 */
async function loadChanges({ key, directory }, since, until, signal) {
  /** @type {Change[]} */
  const changes = [];
  if (since >= until) return { changes, since, until };
  const request = {
    selector: selectorOf(directory ? { prefix: key } : { key }),
    since: { revision: since },
    until: { revision: until },
    limit: MAX_CHANGES,
  };
  for await (const response of stream("History", request, { signal })) {
    for (const { revision, version } of response.changes ?? []) {
      if (changes.at(-1)?.revision.revision !== revision.revision) {
        changes.push({ revision, count: 0, deleted: false });
      }
      const change = changes[changes.length - 1];
      change.count++;
      change.deleted ||= !version;
    }
    if (response.more) {
      const last = changes[changes.length - 1];
      last.partial = true;
      // The earlier marks then start with that revision again, unless it has filled the limit alone.
      return { changes, since: num(last.revision.revision) - (changes.length > 1 ? 0 : 1), until };
    }
  }
  return { changes, since, until };
}
