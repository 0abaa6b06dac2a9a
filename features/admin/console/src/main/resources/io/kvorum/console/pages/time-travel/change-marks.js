import { stream } from "../../lib/api.js";
import { formatCount, formatTime, num, plural } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { html } from "../../vendor/preact.js";
import { entryId } from "../keys/entry.js";
import { selectorOf } from "./rollback/run.js";

/** @import { RevisionInfo } from "../../lib/messages.js" */
/** @import { Entry } from "../keys/entry.js" */

/** @typedef {{ revision: RevisionInfo, deleted: boolean }} Change */

const INTERVAL_MILLIS = 5000;
const MAX_CHANGES = 1000;
const MAX_MARKS = 200;

// History reads the changes to all keys, so for a quiet prefix, the limit does not bound its cost.
const MAX_REVISIONS = 50_000;

/**
 * Marks the latest changes to an entry above the slider. It is for the pointer only: Activity and a
 * key's history list the same changes.
 *
 * @param {{ entry: Entry, oldest: number, current: number, onMove: (revision: number) => void }} props
 */
export function ChangeMarks({ entry, oldest, current, onMove }) {
  const since = entry.directory && current - MAX_REVISIONS > oldest ? current - MAX_REVISIONS : 0;
  const { data } = usePoll((signal) => loadChanges(entry, since, signal), [entryId(entry)], {
    interval: INTERVAL_MILLIS,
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
  const unexamined = fraction(data?.since ?? 0);
  return html`
    <div class="change-marks" aria-hidden="true">
      ${unexamined > 0 && html`<div style=${{ width: `${unexamined * 100}%` }} title="Earlier changes are not marked." />`}
      ${[...marks].map(([slot, changes]) => {
        const { revision, time_millis } = changes[changes.length - 1].revision;
        const when = time_millis ? formatTime(time_millis) : `revision ${formatCount(revision)}`;
        return html`
          <span
            class=${changes.some(({ deleted }) => deleted) ? "tone-danger" : "tone-accent"}
            style=${{ left: `${(slot / MAX_MARKS) * 100}%` }}
            title="${plural(changes.length, "change")} at ${when}. Click to go to just before."
            onClick=${() => onMove(num(revision) - 1)}
          />
        `;
      })}
    </div>
  `;
}

/**
 * @param {Entry} entry
 * @param {number} since 0 for the whole history
 * @param {AbortSignal} signal
 * @returns {Promise<{ changes: Change[], since: number }>} the changes after `since`, newest first
 */
async function loadChanges({ key, directory }, since, signal) {
  const selector = selectorOf(directory ? { prefix: key } : { key });
  const request = { selector, since: { revision: since || undefined }, limit: MAX_CHANGES };
  const changes = [];
  for await (const response of stream("History", request, { signal })) {
    for (const { revision, version } of response.changes ?? []) {
      changes.push({ revision, deleted: !version });
    }
    if (response.more) return { changes, since: num(changes.at(-1)?.revision.revision) };
  }
  return { changes, since };
}
