import { Button, Checkbox, Input } from "../../components/controls.js";
import { Key } from "../../components/key.js";
import { Badge, Card } from "../../components/layout.js";
import { Author, historyStart, Time } from "../../components/revision.js";
import { Async, Empty } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { encodeText } from "../../lib/bytes.js";
import { formatBytes, formatCount, num, plural } from "../../lib/format.js";
import { useWritable } from "../../lib/permissions.js";
import { usePoll } from "../../lib/poll.js";
import { href, route, updateParams } from "../../lib/router.js";
import { html, useState } from "../../vendor/preact.js";
import { RollbackDialog } from "../time-travel/rollback/dialog.js";
import { namespaceOf } from "../time-travel/rollback/namespace.js";
import { useUndone } from "../time-travel/rollback/undone.js";
import { advanceTail } from "./tail.js";

/** @import { Column } from "../../components/table.js" */
/** @import { Plan } from "../time-travel/rollback/dialog.js" */
/** @import { Selection } from "./query.js" */
/** @import { Change, Gap, Tail } from "./tail.js" */

const TONES = {
  Created: "ok",
  Updated: "neutral",
  Deleted: "danger",
  Expired: "warning",
  Mixed: "accent",
};

/** @type {Column<Change>[]} */
const COLUMNS = [
  {
    title: "Time, revision",
    secondary: true,
    cell: ({ revision }) => html`
      <${Time} millis=${revision.time_millis} />
      <div class="hint" title="Revision">${formatCount(revision.revision)}</div>
    `,
  },
  { title: "Change", cell: ({ kind }) => html`<${Badge} tone=${TONES[kind]}>${kind}<//>` },
  {
    title: "Key",
    fill: true,
    cell: (change) => html`${keysOf(change)}<${UndoneMark} change=${change} />`,
  },
  {
    title: "Author",
    secondary: true,
    cell: ({ revision }) => html`<div class="author"><${Author} revision=${revision} /></div>`,
  },
  {
    title: "Size",
    numeric: true,
    secondary: true,
    cell: ({ bytes, partial }) =>
      bytes !== undefined && `${formatBytes(bytes)}${partial ? "+" : ""}`,
  },
];

/** @param {{ selection: Selection }} props */
export function Changes({ selection }) {
  // The dialog is not in its row, which newer changes can push out of the table.
  const [plan, setPlan] = useState(/** @type {Plan | undefined} */ (undefined));
  const writable = useWritable();
  const [paused, setPaused] = useState(false);
  const { until } = selection;
  const query = usePoll(
    /** @type {(signal: AbortSignal, previous?: Tail) => Promise<Tail>} */
    async (signal, previous) =>
      paused && previous ? previous : advanceTail(selection, previous, signal),
    Object.values(selection),
    { interval: paused || until ? Infinity : undefined, costly: true },
  );
  const toggle = until
    ? html`<${Button} small href=${pageUpTo(undefined)}>Newest changes<//>`
    : html`
    <${Button} small icon=${paused ? "play" : "pause"} onClick=${() => setPaused(!paused)}>
      ${paused ? "Resume" : "Pause"}
    <//>
  `;
  const status = until
    ? `Up to revision ${formatCount(until)}`
    : paused
      ? "Paused"
      : query.data?.sampling
        ? "Too fast to show every change"
        : "Live";
  /** @type {Column<Change>} */
  const undo = {
    title: "Actions",
    untitled: true,
    numeric: true,
    cell: (row) => html`
      <${Button}
        small
        variant="quiet"
        aria-label="Undo revision ${row.id}"
        denied=${!(isGroup(row) ? writable.any(row.key) : writable.key(row.key))}
        onClick=${() => setPlan(undoPlan(row))}
      >Undo<//>
    `,
  };
  return html`
    <${Card} flush class="changes" title="Changes" note=${!query.error && status} actions=${toggle}>
      <${Filters} selection=${selection} />
      <${Async} query=${query} denied="Your roles do not allow you to read any key with this prefix.">
        ${(/** @type {Tail} */ tail) => [changeTable(tail, [...COLUMNS, undo]), endOf(tail)]}
      <//>
    <//>
    ${plan && html`<${RollbackDialog} plan=${plan} onClose=${() => setPlan(undefined)} />`}
  `;
}

/** @param {{ selection: Selection }} props */
function Filters({ selection: { filter, author, onlyDeleted } }) {
  const update = (/** @type {import("../../lib/router.js").LinkParams} */ changes) =>
    updateParams(changes, { replace: true });
  return html`
    <div class="row change-filters">
      <${Input} type="search" aria-label="Key contains" placeholder="Key contains" value=${filter} onValue=${(/** @type {string} */ text) => update({ filter: encodeText(text) })} />
      <${Input} type="search" aria-label="Author" placeholder="Author (exact name)" value=${author} onValue=${(/** @type {string} */ text) => update({ author: encodeText(text) })} />
      <${Checkbox} checked=${onlyDeleted} onValue=${(/** @type {boolean} */ deleted) => update({ deleted })}>Only deletes<//>
    </div>
  `;
}

/**
 * @param {Tail} tail
 * @param {Column<Change>[]} columns
 */
function changeTable({ rows }, columns) {
  if (rows.length === 0) {
    return route.value.params.until
      ? html`<${Empty} icon="activity" title="No changes" />`
      : html`<${Empty} icon="activity" title="No recent changes">Puts and deletes appear here as they happen.<//>`;
  }
  return html`
    <${Table}
      label="Recent changes"
      columns=${columns}
      rows=${rows}
      rowKey=${(/** @type {Change | Gap} */ row) => row.id}
      rowNote=${(/** @type {Change | Gap} */ row) => "gap" in row && describeGap(row)}
    />
  `;
}

/**
 * Says what comes before the rows.
 *
 * @param {Tail} tail
 */
function endOf({ older, oldest }) {
  return older > oldest
    ? html`
        <div class="list-end">
          <span>Any changes up to revision ${formatCount(older)} are not shown.</span>
          <${Button} small href=${pageUpTo(older)}>Older changes<//>
        </div>
      `
    : oldest > 1 && html`<p class="list-end">${historyStart(oldest)}</p>`;
}

/** @param {number | undefined} until */
const pageUpTo = (until) => href("activity", { ...route.value.params, until });

/** @type {(change: Change) => boolean} */
const isGroup = ({ count, partial = false }) => count > 1 || partial;

/** @param {Change} change */
function keysOf(change) {
  const { key, count, partial, revision } = change;
  if (!isGroup(change)) {
    return html`<a href=${href("keys", { key, tab: "history" })}><${Key} value=${key} /></a>`;
  }
  return html`
    <a href=${href("time-travel", { prefix: key, revision: num(revision.revision) - 1 })}>
      ${partial && "More than "}${plural(count, "key")}${key && html` under <${Key} value=${key} />`}
    </a>
  `;
}

/** @param {{ change: Change }} props */
function UndoneMark({ change }) {
  const mark = useUndone()({ key: change.key, directory: isGroup(change) }, change.revision);
  return mark && html` <${Badge} tone=${mark === "Undone" ? "ok" : "warning"}>${mark}<//>`;
}

/**
 * The deletion of a Kubernetes namespace spans many revisions, which are of no use one by one.
 *
 * @type {(change: Change) => Plan}
 */
function undoPlan(change) {
  const { key, kind, revision } = change;
  const until = num(revision.revision);
  const namespace = kind === "Deleted" && !isGroup(change) && namespaceOf(key);
  return { scope: namespace ? { namespace } : { prefix: "" }, revision: until - 1, until };
}

/** @param {Gap} gap */
function describeGap({ gap, first, last }) {
  const revisions =
    first === last
      ? `revision ${formatCount(first)}`
      : `revisions ${formatCount(first)} to ${formatCount(last)}`;
  const text = {
    skipped: `Skipped changes in ${revisions}: there were too many to show.`,
    unexamined: `Skipped any changes in ${revisions} to catch up.`,
    dropped: `Any changes in ${revisions} left the history before they could be shown.`,
  }[gap];
  return html`${text} ${gap !== "dropped" && html`<a href=${pageUpTo(last)}>Show them</a>`}`;
}
