import { Button } from "../../components/controls.js";
import { Card, PageHeader } from "../../components/layout.js";
import { historyStart } from "../../components/revision.js";
import { Async, Empty } from "../../components/states.js";
import { formatCount, num } from "../../lib/format.js";
import { href, navigate } from "../../lib/router.js";
import { useStore } from "../../lib/store.js";
import { html, useMemo } from "../../vendor/preact.js";
import { Browser } from "../keys/browser.js";
import { entryId, entryParams, selectedEntry } from "../keys/entry.js";
import { useMarks } from "./differences.js";
import { DirectoryThen } from "./directory-then.js";
import { KeyThen } from "./key-then.js";
import { RollbackProgress } from "./rollback/progress.js";
import { endedRollbacks } from "./rollback/run.js";
import { Timeline, useHistoryBounds } from "./timeline.js";

/** @import { Entry } from "../keys/entry.js" */
/** @import { Params } from "../../lib/router.js" */

/** @param {{ params: Params }} props */
export function TimeTravelPage({ params }) {
  const revision = /^[1-9]\d{0,14}$/.test(params.revision ?? "")
    ? Number(params.revision)
    : undefined;
  const bounds = useHistoryBounds();
  // The bounds change every second, which concerns only the timeline.
  const snapshot = useMemo(
    () => html`<${Snapshot} params=${params} revision=${revision} />`,
    [params],
  );

  /** @param {NonNullable<typeof bounds.data>} history */
  const content = (history) => html`
    <${Timeline} history=${history} revision=${revision} entry=${selectedEntry(params)} />
    <${RollbackProgress} />
    ${
      revision && revision < num(history.oldest.revision)
        ? html`<${Compacted} params=${params} revision=${revision} oldest=${history.oldest.revision} />`
        : snapshot
    }
  `;
  return html`
    <${PageHeader} title="Time travel" description="See the keys as they were, compare them with now, and roll back." />
    <${Async} query=${bounds}>${content}<//>
  `;
}

/**
 * The store at a revision, or without one, as it is now.
 *
 * @param {{ params: Params, revision?: number }} props
 */
function Snapshot({ params, revision }) {
  const entry = selectedEntry(params);
  const rollbacks = useStore(endedRollbacks);
  const { markOf, tooMany } = useMarks(revision, rollbacks);
  /** @param {Entry} entry */
  const paramsFor = (entry) => ({ ...entryParams(entry), revision });
  /** @param {Entry} entry */
  const hrefFor = (entry) => href("time-travel", paramsFor(entry));
  /** @param {Entry} entry */
  const select = (entry) => navigate("time-travel", paramsFor(entry));
  return html`
    <${Browser} selection=${entry} revision=${revision} markOf=${markOf} onSelect=${select}>
      <${entry.directory ? DirectoryThen : KeyThen}
        key="${rollbacks}:${entryId(entry)}"
        entry=${entry}
        revision=${revision}
        params=${params}
        hrefFor=${hrefFor}
      />
      ${tooMany && html`<p class="hint">The differences since this revision are too many to mark in the tree. Select a directory to list its own.</p>`}
    <//>
  `;
}

/** @param {{ params: Params, revision: number, oldest: string }} props */
function Compacted({ params, revision, oldest }) {
  const action = html`
    <${Button} href=${href("time-travel", { ...params, revision: oldest })}>Go to the oldest revision<//>
  `;
  return html`
    <${Card}>
      <${Empty} icon="history" title="Revision ${formatCount(revision)} is no longer available" action=${action}>
        ${historyStart(oldest)}
      <//>
    <//>
  `;
}
