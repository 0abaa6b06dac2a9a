import { Button, Segmented } from "../../components/controls.js";
import { Key } from "../../components/key.js";
import { Badge } from "../../components/layout.js";
import { Async, Empty } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { formatBytes, formatCount } from "../../lib/format.js";
import { useLoad } from "../../lib/poll.js";
import { href, updateParams } from "../../lib/router.js";
import { html, useState } from "../../vendor/preact.js";
import { EntryCard } from "../keys/entry-card.js";
import { countDifferences, listDifferences } from "./differences.js";
import { RollbackButton } from "./rollback/dialog.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Entry } from "../keys/entry.js" */
/** @import { Difference, Kind } from "./differences.js" */

const MAX_COUNTED = 10_000;
const MAX_LISTED = 100;

const KINDS = {
  deleted: { label: "Deleted", tone: "danger" },
  changed: { label: "Changed", tone: "neutral" },
  added: { label: "Added", tone: "ok" },
};

/**
 * What has happened to a directory since a revision.
 *
 * @param {{ entry: Entry, revision?: number, params: import("../../lib/router.js").Params,
 *   hrefFor: (entry: Entry) => string }} props
 */
export function DirectoryThen({ entry, revision, params, hrefFor }) {
  // The key closes an open dialog, which must not come to ask about another revision.
  const actions = html`<${RollbackButton} key=${revision} plan=${{ scope: { prefix: entry.key }, revision }} disabled=${!revision} />`;
  return html`
    <${EntryCard} entry=${entry} hrefFor=${hrefFor} actions=${actions}>
      ${
        revision
          ? html`<${Differences} prefix=${entry.key} revision=${revision} only=${params.only} />`
          : html`
            <${Empty} icon="history" title="This is the present">
              Move the slider to see the keys as they were, and what has happened to them since.
            <//>
          `
      }
    <//>
  `;
}

/** @param {{ prefix: Bytes, revision: number, only?: string }} props */
function Differences({ prefix, revision, only = "" }) {
  const query = useLoad(
    (signal) => countDifferences(prefix, revision, { limit: MAX_COUNTED, signal }),
    [prefix, revision],
  );

  /** @param {NonNullable<typeof query.data>} result */
  function content({ counts, comparedWith, more }) {
    const options = Object.entries(KINDS).map(([kind, { label }]) => ({
      value: kind,
      label: `${label} ${formatCount(counts[/** @type {Kind} */ (kind)])}${more ? "+" : ""}`,
    }));
    return html`
      <div class="toolbar">
        <${Segmented}
          label="Kind of difference"
          options=${[{ value: "", label: "All" }, ...options]}
          value=${only}
          onValue=${(/** @type {string} */ only) => updateParams({ only }, { replace: true })}
        />
        <span class="row hint">
          Compared with revision ${formatCount(comparedWith)}
          <${Button} small onClick=${query.refresh}>Refresh<//>
        </span>
      </div>
      ${more && html`<p class="hint">Only the first ${formatCount(MAX_COUNTED)} differences are counted. The preview of a rollback counts them all.</p>`}
      <${Pages} key="${only}:${comparedWith}" prefix=${prefix} revision=${revision} to=${comparedWith} only=${only} />
    `;
  }
  return html`<${Async} query=${query}>${content}<//>`;
}

/** @param {{ prefix: Bytes, revision: number, to: number, only: string }} props */
function Pages({ prefix, revision, to, only }) {
  const [starts, setStarts] = useState(/** @type {Bytes[]} */ ([]));
  const query = useLoad(
    (signal) =>
      listDifferences(prefix, revision, {
        to,
        only,
        start: starts.at(-1),
        limit: MAX_LISTED,
        signal,
      }),
    [starts],
  );

  /** @param {NonNullable<typeof query.data>} page */
  function content({ differences, next }) {
    if (differences.length === 0) {
      return html`<${Empty} icon="ok" title=${only ? "No such differences" : "No differences since this revision"} />`;
    }
    return html`
      <div class="bleed"><${DifferenceTable} prefix=${prefix} revision=${revision} rows=${differences} /></div>
      ${
        (next || starts.length > 0) &&
        html`
        <div class="list-end">
          ${starts.length > 0 && html`<${Button} small onClick=${() => setStarts(starts.slice(0, -1))}>Previous keys<//>`}
          ${next && html`<${Button} small onClick=${() => setStarts([...starts, next])}>Next keys<//>`}
        </div>
      `
      }
    `;
  }
  return html`<${Async} query=${query}>${content}<//>`;
}

/** @param {{ prefix: Bytes, revision: number, rows: Difference[] }} props */
function DifferenceTable({ prefix, revision, rows }) {
  const size = (/** @type {number | undefined} */ bytes) =>
    bytes === undefined ? "–" : formatBytes(bytes);
  /** @type {import("../../components/table.js").Column<Difference>[]} */
  const columns = [
    {
      title: "Key",
      cell: ({ key }) => html`
        <a href=${href("time-travel", { key, revision, tab: "diff" })}>
          <${Key} value=${key.slice(prefix.length) || key} />
        </a>
      `,
    },
    {
      title: "Since",
      cell: ({ kind }) => html`<${Badge} tone=${KINDS[kind].tone}>${KINDS[kind].label}<//>`,
    },
    { title: "Then", numeric: true, secondary: true, cell: (row) => size(row.sizeThen) },
    { title: "Now", numeric: true, secondary: true, cell: (row) => size(row.sizeNow) },
  ];
  return html`<${Table} label="Differences" columns=${columns} rows=${rows} rowKey=${(/** @type {Difference} */ row) => row.key} />`;
}
