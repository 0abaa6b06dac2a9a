import { Key } from "../../components/key.js";
import { Card } from "../../components/layout.js";
import { ShowMore, useLimit } from "../../components/show-more.js";
import { Async, Empty, Notice } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { call } from "../../lib/api.js";
import { escapeText, fromBase64 } from "../../lib/bytes.js";
import { formatDecimal, formatDuration, memberName, num } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { session } from "../../lib/session.js";
import { html } from "../../vendor/preact.js";

/** @import { Column } from "../../components/table.js" */
/** @import { ClientLoad, Load, PrefixLoad, TopResponse } from "../../lib/messages.js" */

/** The most that the server ranks. */
const MAX_RANKED = 100;

const LISTED = 6;

/** Readers tend to outnumber writers, but it is a writer that changes the store. */
const LISTED_WRITERS = 3;

const INTERVAL_MILLIS = 2000;

/** The clients and prefixes with the most requests in the whole cluster. */
export function Busiest() {
  return session.value.unprivileged ? html`<${RootOnly} />` : html`<${Rankings} />`;
}

function RootOnly() {
  return html`<${Notice}>Only users with the root role can see the busiest clients and prefixes.<//>`;
}

function Rankings() {
  const query = usePoll((signal) => call("Top", { limit: MAX_RANKED }, { signal }), [], {
    interval: INTERVAL_MILLIS,
  });
  if (query.error?.kind === "denied") {
    return html`<${RootOnly} />`;
  }
  const note =
    query.data && `Requests per second, last ${formatDuration(query.data.window_millis)}`;
  const silent = query.data?.members.filter((member) => !member.reachable) ?? [];
  return html`
    <div class="stack">
      ${
        silent.length > 0 &&
        html`
        <${Notice} tone="warning">
          These figures leave out ${silent.map(({ member }) => memberName(member)).join(" and ")}, which did not respond.
        <//>
      `
      }
      <${Card} flush title="Busiest prefixes" note=${note}><${Async} query=${query}>${prefixTable}<//><//>
      <${Card} flush title="Busiest clients" note=${note}><${Async} query=${query}>${clientTable}<//><//>
    </div>
  `;
}

/** @param {TopResponse} top */
function prefixTable(top) {
  if (!top.prefixes) {
    return html`<${Empty} icon="activity" title="No reads or writes" />`;
  }
  /** @type {Column<PrefixLoad>[]} */
  const columns = [
    { title: "Prefix", fill: true, cell: ({ prefix }) => prefixLink(fromBase64(prefix)) },
    rateColumn("Reads", "reads", top),
    rateColumn("Writes", "writes", top),
  ];
  const rowKey = (/** @type {PrefixLoad} */ { prefix = "" }) => prefix;
  return html`
    <${Ranking} noun="prefix" nouns="prefixes" columns=${columns} rows=${top.prefixes} rowKey=${rowKey}>
      To follow another, enter it as the key prefix.
    <//>
  `;
}

/**
 * Shows the busiest sources, and the busiest writers wherever they rank.
 *
 * @template {{ load: Load }} Row
 * @param {{ noun: string, nouns?: string, columns: Column<Row>[], rows: Row[],
 *   rowKey: (row: Row) => string, children: import("preact").ComponentChildren }} props the
 *   children lead to the sources that the server does not rank
 */
function Ranking({ noun, nouns, columns, rows, rowKey, children }) {
  const [limit, showMore] = useLimit(LISTED);
  const writers = rows
    .filter(({ load }) => load.writes)
    .sort((a, b) => num(b.load.writes) - num(a.load.writes))
    .slice(0, LISTED_WRITERS);
  const shown = rows.filter((row, i) => i < limit || writers.includes(row));
  return html`
    <${Table} label="Load by ${noun}" columns=${columns} rows=${shown} rowKey=${rowKey} />
    <${ShowMore} shown=${shown.length} total=${rows.length} noun=${noun} nouns=${nouns} onMore=${showMore} />
    ${rows.length === MAX_RANKED && html`<p class="list-end">Only the ${MAX_RANKED} busiest are ranked. ${children}</p>`}
  `;
}

/** @param {import("../../lib/bytes.js").Bytes} prefix */
function prefixLink(prefix) {
  return html`<a href=${href("activity", { prefix })}>${prefix ? html`<${Key} value=${prefix} />` : "All keys"}</a>`;
}

/** @param {TopResponse} top */
function clientTable(top) {
  if (!top.clients) {
    return html`<${Empty} icon="clients" title="No requests" />`;
  }
  /** @type {Column<ClientLoad>[]} */
  const columns = [
    { title: "Client", fill: true, cell: clientName },
    rateColumn("Reads", "reads", top),
    rateColumn("Writes", "writes", top),
    rateColumn("Other", "other", top),
  ];
  const rowKey = (/** @type {ClientLoad} */ client) =>
    JSON.stringify([client.host, client.principal, client.user_agent]);
  return html`
    <${Ranking} noun="client" columns=${columns} rows=${top.clients} rowKey=${rowKey}>
      <a href=${href("clients")}>See all clients</a>
    <//>
  `;
}

/** @param {ClientLoad} client */
function clientName({ host, principal, user_agent }) {
  return html`
    <div>${principal && html`<bdi>${escapeText(principal)}</bdi>@`}${host}</div>
    <div class="truncate hint" title=${user_agent}>${user_agent}</div>
  `;
}

/** @type {(title: string, field: keyof Load, top: TopResponse) => Column<{ load: Load }>} */
const rateColumn = (title, field, top) => ({
  title,
  numeric: true,
  cell: ({ load }) => formatDecimal((num(load[field]) * 1000) / num(top.window_millis)),
});
