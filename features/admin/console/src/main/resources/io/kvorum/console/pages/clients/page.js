import { Button } from "../../components/controls.js";
import { Filter, filterOf, matchesFilter } from "../../components/filter.js";
import { Badge, Card, PageHeader, Stats } from "../../components/layout.js";
import { ShowMore, useLimit } from "../../components/show-more.js";
import { Async, Denied, Empty, Notice } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { encodeText, escapeText } from "../../lib/bytes.js";
import {
  formatBytes,
  formatCount,
  formatDuration,
  formatId,
  memberName,
  num,
  plural,
} from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { href, updateParams } from "../../lib/router.js";
import { session } from "../../lib/session.js";
import { html } from "../../vendor/preact.js";
import { ConnectionDialog } from "./connection.js";
import { loadClients, MAX_REPORTED_LEASES } from "./model.js";

/** @import { Column } from "../../components/table.js" */
/** @import { Connection, MemberClients } from "../../lib/messages.js" */
/** @import { Params } from "../../lib/router.js" */

/**
 * A connection or, with a `count`, the sum of a client's connections.
 *
 * @typedef {Connection & { member: string, count?: number, lagging: boolean, moreLeases: boolean }} Row
 */

/** @typedef {{ revision: number, members: MemberClients[], notableLag: number }} Listing */

const INTERVAL_MILLIS = 2000;
const LISTED_ROWS = 200;

// Under load, a healthy watch is often a few revisions behind.
const MIN_NOTABLE_LAG = 100;

const DENIED = "Only users with the root role can see the clients.";

/** @param {{ params: Params }} props */
export function ClientsPage({ params }) {
  return html`
    <${PageHeader} title="Clients" description="Who is connected to each member, and whether their watches keep up." />
    ${session.value.unprivileged ? html`<${Denied}>${DENIED}<//>` : html`<${LiveClients} params=${params} />`}
  `;
}

/** @param {{ params: Params }} props */
function LiveClients({ params }) {
  const query = usePoll(load, [], { interval: INTERVAL_MILLIS, costly: true });
  return html`
    <${Async} query=${query} denied=${DENIED}>
      ${(/** @type {Listing} */ listing) =>
        html`<${Clients} ...${listing} params=${params} onChange=${query.refresh} />`}
    <//>
  `;
}

/**
 * A few revisions can be megabytes, so a watch also lags if it still lacks a revision that existed at
 * the previous poll.
 *
 * @type {import("../../lib/poll.js").Loader<Listing>}
 */
async function load(signal, previous) {
  const { revision, members } = await loadClients(signal);
  const written = Math.max(0, revision - (previous?.revision ?? -Infinity));
  return { revision, members, notableLag: Math.min(MIN_NOTABLE_LAG, written + 1) };
}

/** @param {Listing & { params: Params, onChange: () => void }} props */
function Clients({ members, notableLag, params, onChange }) {
  const rows = members.flatMap(({ member, connections = [] }) =>
    connections.map((connection) => ({
      ...connection,
      member: memberName(member),
      lagging: lagOf(connection) >= notableLag,
      moreLeases: connection.leases?.length === MAX_REPORTED_LEASES,
    })),
  );
  const total = sum(members, (member) => num(member.connection_count));
  const silent = members
    .filter(({ reachable }) => !reachable)
    .map(({ member }) => memberName(member));
  const stats = [
    { label: "Connections", value: formatCount(total) },
    {
      label: "Hosts",
      value: formatCount(new Set(rows.map(hostOf)).size),
    },
    { label: "Watches", value: formatCount(sum(rows, (row) => num(row.watch_count))) },
    {
      label: "Largest watch lag",
      value: plural(
        rows.reduce((lag, row) => Math.max(lag, lagOf(row)), 0),
        "revision",
      ),
    },
  ];
  return html`
    ${silent.length > 0 && html`<${Notice} tone="warning">The clients of ${silent.join(", ")} are missing, because there was no response.<//>`}
    ${
      rows.length < total &&
      html`
      <${Notice} tone="warning">
        The list and its figures leave out ${plural(total - rows.length, "connection")}, which changed while it was loading, or which an older member cannot list.
      <//>
    `
    }
    <${Stats} items=${stats} />
    <${Connections} rows=${rows} filter=${filterOf(params)} params=${params} />
    ${
      params.connection &&
      html`
      <${ConnectionDialog}
        key=${params.connection}
        connection=${rows.find(({ id }) => formatId(id) === params.connection)}
        onClose=${() => updateParams({ connection: undefined })}
        onDisconnected=${onChange}
      />
    `
    }
  `;
}

/** @param {{ rows: Row[], filter: string, params: Params }} props */
function Connections({ rows, filter, params }) {
  const [limit, showMore] = useLimit(LISTED_ROWS);
  const matching = rows.filter((row) =>
    [row.address, row.principal ?? "anonymous", row.user_agent ?? "", row.member].some((text) =>
      matchesFilter(text, filter),
    ),
  );
  // Sorting by traffic would move the rows under the pointer.
  const sorted = (
    params.client
      ? matching.filter((row) => clientOf(row) === params.client)
      : groupByClient(matching)
  ).sort(
    (a, b) =>
      Number(b.lagging) - Number(a.lagging) ||
      Math.sign(num(b.load.writes)) - Math.sign(num(a.load.writes)) ||
      (a.user_agent ?? "").localeCompare(b.user_agent ?? "") ||
      num(a.id) - num(b.id),
  );
  const shown = sorted.slice(0, limit);
  const actions = html`
    ${params.client && html`<${Button} icon="chevron-left" href=${href("clients")}>All clients<//>`}
    <${Filter} label="Filter connections" value=${filter} />
  `;
  return html`
    <${Card} title=${params.client ? "Connections" : "Connections by client"} note=${matching.length < rows.length && `${formatCount(matching.length)} of ${plural(rows.length, "connection")}`} actions=${actions} flush>
      ${
        shown.length > 0
          ? html`<${Table} label="Connections" columns=${columns(params)} rows=${shown} rowKey=${(/** @type {Row} */ row) => row.id} />`
          : html`<${Empty} icon="search" title="No connection matches" />`
      }
      <${ShowMore} shown=${shown.length} total=${sorted.length} noun=${params.client ? "connection" : "client"} onMore=${showMore} />
    <//>
  `;
}

/** @type {(connection: Connection) => string} */
const hostOf = ({ address }) => address.replace(/:\d+$/, "");

/** @type {(connection: Connection) => import("../../lib/bytes.js").Bytes} */
const clientOf = (row) => encodeText([hostOf(row), row.principal, row.user_agent].join("\n"));

/**
 * Merges the connections with the same host, user, and user agent.
 *
 * @param {Row[]} rows
 * @returns {Row[]}
 */
function groupByClient(rows) {
  /** @type {Map<string, Row[]>} */
  const clients = new Map();
  for (const row of [...rows].sort((a, b) => num(b.age_millis) - num(a.age_millis))) {
    clients.get(clientOf(row))?.push(row) ?? clients.set(clientOf(row), [row]);
  }
  return [...clients.values()].map((group) => {
    if (group.length === 1) return group[0];
    /** @type {(figure: (row: Row) => string | undefined) => string} */
    const total = (figure) => String(sum(group, (row) => num(figure(row))));
    return {
      ...group[0],
      count: group.length,
      lagging: group.some((row) => row.lagging),
      moreLeases: group.some((row) => row.moreLeases),
      address: hostOf(group[0]),
      member: [...new Set(group.map((row) => row.member))].sort().join(", "),
      load: {
        reads: total((row) => row.load.reads),
        writes: total((row) => row.load.writes),
        sent_bytes: total((row) => row.load.sent_bytes),
      },
      watch_count: total((row) => row.watch_count),
      watches: group.flatMap((row) => row.watches ?? []),
      leases: [...new Set(group.flatMap((row) => row.leases ?? []))],
    };
  });
}

/**
 * @param {Params} params
 * @returns {Column<Row>[]}
 */
function columns(params) {
  return [
    {
      title: "Client",
      cell: (row) => html`
        <div class="client">
          ${
            row.count
              ? html`<a href=${href("clients", { ...params, client: clientOf(row) })}>${row.address} <${Badge}>${plural(row.count, "connection")}<//></a>`
              : html`<a href=${href("clients", { ...params, connection: formatId(row.id) })}>${row.address}</a>`
          }
          <span class="muted truncate" title=${row.user_agent}>${row.user_agent}</span>
        </div>
      `,
    },
    {
      title: "User",
      cell: ({ principal }) =>
        principal ? escapeText(principal) : html`<span class="muted">anonymous</span>`,
    },
    { title: "Member", secondary: true, cell: (row) => row.member },
    { title: "Age", numeric: true, secondary: true, cell: (row) => formatDuration(row.age_millis) },
    { title: "Reads", numeric: true, secondary: true, cell: (row) => count(row.load.reads) },
    { title: "Writes", numeric: true, secondary: true, cell: (row) => count(row.load.writes) },
    {
      title: "Sent",
      numeric: true,
      secondary: true,
      cell: (row) => formatBytes(row.load.sent_bytes),
    },
    {
      title: "Leases",
      numeric: true,
      secondary: true,
      cell: (row) => [count(row.leases?.length), row.moreLeases && "+"],
    },
    {
      title: "Watches",
      numeric: true,
      cell: (row) =>
        html`${row.lagging && html`<${Badge} tone="warning">${formatCount(lagOf(row))} behind<//> `}${count(row.watch_count)}`,
    },
  ];
}

/** @param {import("../../lib/format.js").Numeric} value */
function count(value) {
  return num(value) ? formatCount(value) : html`<span class="muted">–</span>`;
}

/** @param {Connection} connection */
function lagOf({ watches = [] }) {
  return watches.reduce((lag, watch) => Math.max(lag, num(watch.lag_revisions)), 0);
}

/**
 * @template T
 * @param {T[]} items
 * @param {(item: T) => number} measure
 */
function sum(items, measure) {
  return items.reduce((total, item) => total + measure(item), 0);
}
