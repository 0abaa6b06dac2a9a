import { Key } from "../../components/key.js";
import { Card, Meter } from "../../components/layout.js";
import { ShowMore, useLimit } from "../../components/show-more.js";
import { Table } from "../../components/table.js";
import { call } from "../../lib/api.js";
import { escapeText, fromBase64, toBase64 } from "../../lib/bytes.js";
import { formatBytes, formatPercent, num } from "../../lib/format.js";
import { useLoad } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { session } from "../../lib/session.js";
import { html } from "../../vendor/preact.js";
import { spaceHref } from "./part.js";

/** @import { Bytes } from "../../lib/bytes.js" */

/** @typedef {{ id: string, name: import("preact").ComponentChildren, bytes: number }} Row */

const LISTED_ROWS = 5;

/** The most that the server ranks. */
const MAX_RANKED = 100;

const MAX_SKIPPED_LEVELS = 8;

/**
 * What has caused the history under a prefix. The server reports it only to users with the root role.
 *
 * @param {{ prefix: Bytes, metric: import("./usage.js").Metric, refreshes: number }} props
 */
export function HistoryUsage({ prefix, metric, refreshes }) {
  const { data } = useLoad(
    async (signal) => (session.value.unprivileged ? undefined : load(prefix, signal)),
    [prefix, refreshes],
    { keepData: true },
  );
  const total = num(data?.history_bytes);
  if (!data || total === 0) {
    return null;
  }
  const children = (data.children ?? []).map(({ key: id, directory, usage }) => {
    const key = fromBase64(id);
    const target = directory ? spaceHref(key, metric) : href("keys", { key, tab: "history" });
    const name = html`<a href=${target}><${Key} value=${key} /></a>`;
    return { id, name, bytes: num(usage.history_bytes) };
  });
  const writers = (data.writers ?? []).map(({ principal = "", history_bytes }) => ({
    id: principal,
    name: principal
      ? html`<bdi>${escapeText(principal)}</bdi>`
      : html`<span class="muted">anonymous or unknown</span>`,
    bytes: num(history_bytes),
  }));
  return html`
    <div class="columns">
      <${Ranking} subject="Prefix" rows=${children} total=${total} />
      <${Ranking} subject="Writer" rows=${writers} total=${total} />
    </div>
  `;
}

/** @param {{ subject: string, rows: Row[], total: number }} props */
function Ranking({ subject, rows, total }) {
  const [limit, showMore] = useLimit(LISTED_ROWS);
  const unranked = total - rows.reduce((sum, { bytes }) => sum + bytes, 0);
  const title = `History by ${subject.toLowerCase()}`;
  /** @type {import("../../components/table.js").Column<Row>[]} */
  const columns = [
    { title: subject, fill: true, cell: ({ name }) => name },
    { title: "Size", numeric: true, cell: ({ bytes }) => formatBytes(bytes) },
    {
      title: "Share",
      numeric: true,
      secondary: true,
      cell: ({ bytes }) => html`
        <div class="gauge"><${Meter} fraction=${bytes / total} /><span>${formatPercent(bytes / total)}</span></div>
      `,
    },
  ];
  return html`
    <${Card} flush title=${title} note="Estimated, of ${formatBytes(total)}">
      <${Table} label=${title} columns=${columns} rows=${rows.slice(0, limit)} rowKey=${(/** @type {Row} */ { id }) => id} />
      <${ShowMore} shown=${limit} total=${rows.length} noun="source" onMore=${showMore} />
      ${rows.length === MAX_RANKED && html`<p class="list-end">Only the ${MAX_RANKED} largest are ranked. Any others have caused ${formatBytes(Math.max(0, unranked))}.</p>`}
    <//>
  `;
}

/**
 * Skips the directories that have all of the history, as `/` does in Kubernetes.
 *
 * @param {Bytes} prefix
 * @param {AbortSignal} signal
 */
async function load(prefix, signal) {
  let usage = await call("HistoryUsage", { prefix: toBase64(prefix) }, { signal });
  for (let skipped = 0; skipped < MAX_SKIPPED_LEVELS; skipped++) {
    const [only, other] = usage.children ?? [];
    if (other || !only?.directory) break;
    usage = await call("HistoryUsage", { prefix: only.key }, { signal });
  }
  return usage;
}
