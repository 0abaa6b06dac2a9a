import { Button } from "../../components/controls.js";
import { Key } from "../../components/key.js";
import { Badge, Card } from "../../components/layout.js";
import { Author, Time } from "../../components/revision.js";
import { Async, Empty } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { formatBytes, formatCount } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { html, useState } from "../../vendor/preact.js";
import { advanceTail } from "./tail.js";

/** @import { Column } from "../../components/table.js" */
/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Change, Gap, Tail } from "./tail.js" */

/** @type {Column<Change>[]} */
const COLUMNS = [
  { title: "Time", cell: ({ revision }) => html`<${Time} millis=${revision.time_millis} />` },
  { title: "Change", cell: kindOf },
  {
    title: "Key",
    fill: true,
    cell: ({ key }) =>
      html`<a href=${href("keys", { key, tab: "history" })}><${Key} value=${key} /></a>`,
  },
  {
    title: "Author",
    secondary: true,
    cell: ({ revision }) =>
      html`<div class="author truncate"><${Author} revision=${revision} /></div>`,
  },
  {
    title: "Size",
    numeric: true,
    secondary: true,
    cell: ({ version }) => version && formatBytes(version.value.size),
  },
];

/** @param {{ prefix: Bytes }} props */
export function Changes({ prefix }) {
  const [paused, setPaused] = useState(false);
  const query = usePoll(
    /** @type {(signal: AbortSignal, previous?: Tail) => Promise<Tail>} */
    async (signal, previous) =>
      paused && previous ? previous : advanceTail(prefix, previous, signal),
    [prefix],
    { interval: paused ? Infinity : undefined },
  );
  const toggle = html`
    <${Button} small icon=${paused ? "play" : "pause"} onClick=${() => setPaused(!paused)}>
      ${paused ? "Resume" : "Pause"}
    <//>
  `;
  const status = paused
    ? "Paused"
    : query.data?.sampling
      ? "Too fast to show every change"
      : "Live";
  return html`
    <${Card} flush class="changes" title="Changes" note=${!query.error && status} actions=${toggle}>
      <${Async} query=${query} denied="Your roles do not allow you to read any key with this prefix.">
        ${changeTable}
      <//>
    <//>
  `;
}

/** @param {Tail} tail */
function changeTable({ rows }) {
  if (rows.length === 0) {
    return html`<${Empty} icon="activity" title="No recent changes">Puts and deletes appear here as they happen.<//>`;
  }
  return html`
    <${Table}
      label="Recent changes"
      columns=${COLUMNS}
      rows=${rows}
      rowKey=${(/** @type {Change | Gap} */ row) => row.id}
      rowNote=${(/** @type {Change | Gap} */ row) => "gap" in row && describeGap(row)}
    />
  `;
}

/** @param {Change} change */
function kindOf({ version, revision }) {
  if (version) {
    return version.version === "1"
      ? html`<${Badge} tone="ok">Created<//>`
      : html`<${Badge}>Updated<//>`;
  }
  return revision.cause === "LEASE_EXPIRY"
    ? html`<${Badge} tone="warning">Expired<//>`
    : html`<${Badge} tone="danger">Deleted<//>`;
}

/** @param {Gap} gap */
function describeGap({ gap, first, last }) {
  const revisions =
    first === last
      ? `revision ${formatCount(first)}`
      : `revisions ${formatCount(first)} to ${formatCount(last)}`;
  return {
    skipped: `Skipped changes in ${revisions}: there were too many to show.`,
    unexamined: `Skipped any changes in ${revisions} to catch up.`,
    compacted: `Any changes in ${revisions} were compacted before they could be shown.`,
  }[gap];
}
