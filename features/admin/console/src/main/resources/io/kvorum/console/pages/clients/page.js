import { Button } from "../../components/controls.js";
import { Filter, filterOf, matchesFilter } from "../../components/filter.js";
import { Badge, Card, PageHeader, Stats } from "../../components/layout.js";
import { Async, Denied, Empty, Notice } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { call } from "../../lib/api.js";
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

/** @import { Column } from "../../components/table.js" */
/** @import { ClientsResponse, Connection, MemberClients } from "../../lib/messages.js" */
/** @import { Params } from "../../lib/router.js" */

/**
 * A connection or, with a `count`, the sum of a client's connections.
 *
 * @typedef {Connection & { member: string, count?: number }} Row
 */

const INTERVAL_MILLIS = 2000;
const CONNECTIONS_PER_MEMBER = 1000;
const MAX_ROWS = 200;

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
  const query = usePoll(
    (signal) => call("Clients", { limit: CONNECTIONS_PER_MEMBER }, { signal }),
    [],
    {
      interval: INTERVAL_MILLIS,
    },
  );
  return html`
    <${Async} query=${query} denied=${DENIED}>
      ${(/** @type {ClientsResponse} */ { members }) =>
        html`<${Clients} members=${members} params=${params} onChange=${query.refresh} />`}
    <//>
  `;
}

/** @param {{ members: MemberClients[], params: Params, onChange: () => void }} props */
function Clients({ members, params, onChange }) {
  const rows = members.flatMap(({ member, connections = [] }) =>
    connections.map((connection) => ({ ...connection, member: memberName(member) })),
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
    { label: "Largest watch lag", value: plural(Math.max(0, ...rows.map(lagOf)), "revision") },
  ];
  return html`
    ${silent.length > 0 && html`<${Notice} tone="warning">The clients of ${silent.join(", ")} are missing, because there was no response.<//>`}
    <${Stats} items=${stats} />
    <${Connections} rows=${rows} total=${total} filter=${filterOf(params)} params=${params} />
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

/** @param {{ rows: Row[], total: number, filter: string, params: Params }} props */
function Connections({ rows, total, filter, params }) {
  const matching = rows.filter((row) =>
    matchesFilter([row.address, row.principal, row.user_agent, row.member].join("\n"), filter),
  );
  // Sorting by traffic would move the rows under the pointer.
  const shown = (
    params.client
      ? matching.filter((row) => clientOf(row) === params.client)
      : groupByClient(matching)
  )
    .sort(
      (a, b) =>
        Number(isLagging(b)) - Number(isLagging(a)) ||
        (a.user_agent ?? "").localeCompare(b.user_agent ?? "") ||
        num(a.id) - num(b.id),
    )
    .slice(0, MAX_ROWS);
  const covered = sum(shown, (row) => row.count ?? 1);
  const actions = html`
    ${params.client && html`<${Button} icon="chevron-left" href=${href("clients")}>All clients<//>`}
    <${Filter} label="Filter connections" value=${filter} />
  `;
  return html`
    <${Card} title=${params.client ? "Connections" : "Connections by client"} note=${covered < total && `${formatCount(covered)} of ${formatCount(total)}`} actions=${actions} flush>
      ${
        shown.length > 0
          ? html`<${Table} label="Connections" columns=${columns(params)} rows=${shown} rowKey=${(/** @type {Row} */ row) => row.id} />`
          : html`<${Empty} icon="search" title="No connection matches" />`
      }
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
    { title: "Leases", numeric: true, secondary: true, cell: (row) => count(row.leases?.length) },
    {
      title: "Watches",
      numeric: true,
      cell: (row) =>
        html`${isLagging(row) && html`<${Badge} tone="warning">${formatCount(lagOf(row))} behind<//> `}${count(row.watch_count)}`,
    },
  ];
}

/** @param {import("../../lib/format.js").Numeric} value */
function count(value) {
  return num(value) ? formatCount(value) : html`<span class="muted">–</span>`;
}

/** @type {(connection: Connection) => boolean} */
const isLagging = (connection) => lagOf(connection) >= MIN_NOTABLE_LAG;

/** @param {Connection} connection */
function lagOf({ watches = [] }) {
  return Math.max(0, ...watches.map((watch) => num(watch.lag_revisions)));
}

/**
 * @template T
 * @param {T[]} items
 * @param {(item: T) => number} measure
 */
function sum(items, measure) {
  return items.reduce((total, item) => total + measure(item), 0);
}
