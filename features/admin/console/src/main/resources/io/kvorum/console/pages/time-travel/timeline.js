import { Button } from "../../components/controls.js";
import { Time } from "../../components/revision.js";
import { asApiError, call } from "../../lib/api.js";
import { formatCount, formatTime, num } from "../../lib/format.js";
import { useLoad, usePoll } from "../../lib/poll.js";
import { updateParams } from "../../lib/router.js";
import { html, useLayoutEffect, useState } from "../../vendor/preact.js";
import { entryId } from "../keys/entry.js";
import { ChangeMarks } from "./change-marks.js";
import { GoToTime } from "./go-to-time.js";

/** @import { RevisionsResponse, RevisionTime } from "../../lib/messages.js" */

const TICK_FRACTIONS = [0.25, 0.5, 0.75];

/** The tree follows the slider only once it has rested this long. */
const SETTLE_MILLIS = 120;

/** Follows the bounds of the history. The `revisions` of the result are the ticks between them. */
export function useHistoryBounds() {
  return usePoll(async (signal) => {
    const bounds = await call("Revisions", {}, { signal });
    const oldest = num(bounds.oldest.revision);
    const span = num(bounds.current.revision) - oldest;
    const selectors = TICK_FRACTIONS.map((at) => ({ revision: oldest + Math.round(at * span) }));
    try {
      return {
        ...bounds,
        revisions: (await call("Revisions", { selectors }, { signal })).revisions,
      };
    } catch (error) {
      // The history was trimmed between the two calls.
      if (asApiError(error).kind === "out-of-range") return bounds;
      throw error;
    }
  }, []);
}

/**
 * A slider over the retained revisions. Its right end is the present, which keeps moving.
 *
 * @param {{ history: RevisionsResponse, revision?: number, entry: import("../keys/entry.js").Entry }} props
 */
export function Timeline({ history, revision, entry }) {
  const oldest = num(history.oldest.revision);
  const current = num(history.current.revision);
  const [position, setPosition] = useSettledPosition(revision);
  const value = position ?? current;
  const moveTo = (/** @type {number} */ target) =>
    setPosition(target < current ? Math.max(target, oldest) : undefined);
  const millis = useRevisionTime(position && position >= oldest ? position : undefined);
  const when = position ? millis && formatTime(millis) : "Now";

  return html`
    <section class="card time-slider" aria-label="Timeline">
      <div class="toolbar">
        <p class="time-slider-position">
          ${when && html`<strong>${when}</strong> `}
          <span class="muted">revision ${formatCount(value)}</span>
        </p>
        <div class="row">
          <${GoToTime} millis=${millis} />
          <${Button} icon="chevron-left" label="Previous revision" disabled=${value <= oldest} onClick=${() => moveTo(value - 1)} />
          <${Button} icon="chevron-right" label="Next revision" disabled=${!position} onClick=${() => moveTo(value + 1)} />
          <${Button} disabled=${!position} onClick=${() => moveTo(current)}>Now<//>
        </div>
      </div>
      <${ChangeMarks} key=${entryId(entry)} entry=${entry} oldest=${oldest} current=${current} onMove=${moveTo} />
      <input
        type="range"
        aria-label="Revision"
        aria-valuetext=${[`Revision ${value}`, when].filter(Boolean).join(", ")}
        min=${oldest}
        max=${current}
        value=${value}
        disabled=${oldest === current}
        onInput=${(/** @type {{ currentTarget: HTMLInputElement }} */ event) => moveTo(event.currentTarget.valueAsNumber)}
      />
      <ol class="time-slider-ticks hint" aria-hidden="true">
        ${[history.oldest, ...(history.revisions ?? [])].map(tick)}
        <li>Now</li>
      </ol>
      <p class="hint">
        Undo reaches back to ${reach(history.oldest)}. The marks are changes to the selected ${entry.directory ? "directory" : "key"}; red ones include deletes.
      </p>
    </section>
  `;
}

/** @param {RevisionTime} oldest */
function reach({ revision, time_millis }) {
  const time = time_millis ? ` (${formatTime(time_millis)})` : "";
  return num(revision) === 1 ? "the start" : `revision ${formatCount(revision)}${time}`;
}

/** @param {RevisionTime} tick */
function tick({ revision, time_millis }) {
  const label = num(revision) === 1 ? "Start" : `revision ${formatCount(revision)}`;
  return html`<li>${time_millis ? html`<${Time} millis=${time_millis} />` : label}</li>`;
}

/**
 * Holds the position of the slider, and moves the URL there once it rests.
 *
 * @param {number | undefined} revision
 */
function useSettledPosition(revision) {
  const state = useState(revision);
  const [position, setPosition] = state;
  useLayoutEffect(() => setPosition(revision), [revision]);
  useLayoutEffect(() => {
    if (position === revision) return undefined;
    const timer = setTimeout(
      () => updateParams({ revision: position }, { replace: true }),
      SETTLE_MILLIS,
    );
    return () => clearTimeout(timer);
  }, [position, revision]);
  return state;
}

/**
 * Returns the time of a revision, if it has one.
 *
 * @param {number | undefined} revision
 */
function useRevisionTime(revision) {
  const { data } = useLoad(
    async (signal) =>
      revision
        ? (await call("Revisions", { selectors: [{ revision }] }, { signal })).revisions
        : [],
    [revision],
    { keepData: true },
  );
  return data?.[0]?.time_millis;
}
