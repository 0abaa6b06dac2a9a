import { Button } from "../../components/controls.js";
import { Key } from "../../components/key.js";
import { Badge, Card } from "../../components/layout.js";
import { Async, Empty } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { call } from "../../lib/api.js";
import { fromBase64, toBase64 } from "../../lib/bytes.js";
import { formatCount } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { html, useState } from "../../vendor/preact.js";
import { clientLink, useLeaseClients } from "./lease-clients.js";
import { SCAN_TIMEOUT_MILLIS } from "./leases.js";
import { holderName, keyLink, leaseLink, Pager } from "./links.js";
import { Orphans } from "./orphans.js";
import { permitsTaken, previewQueue, queueName } from "./queues.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { ClientOf } from "./lease-clients.js" */
/** @import { Queue } from "./queues.js" */

/** @typedef {{ prefix: Bytes, queue?: Queue }} Row */
/** @typedef {{ rows: Row[], next: Bytes }} QueuePage */

const PAGE_SIZE = 10;
const INTERVAL_MILLIS = 3000;

/** @type {(clientOf: ClientOf) => import("../../components/table.js").Column<Row>[]} */
const columnsOf = (clientOf) => [
  {
    title: "Name",
    fill: true,
    width: "50%",
    cell: ({ prefix }) =>
      html`<a href=${href("leases", { queue: prefix })}><${Key} value=${queueName(prefix)} /></a>`,
  },
  { title: "Kind", cell: ({ queue }) => html`<${Badge}>${queue?.kind ?? "Unknown"}<//>` },
  {
    title: "Held by",
    fill: true,
    width: "35%",
    secondary: true,
    cell: ({ queue }) => queue && holderOf(queue, clientOf),
  },
  {
    title: "Waiting",
    numeric: true,
    cell: ({ queue }) => queue && formatCount(queue.waiters),
  },
];

/** @param {{ prefix: Bytes, start?: Bytes }} props */
export function QueueList({ prefix, start = "" }) {
  /** @type {import("../../lib/poll.js").Query<QueuePage>} */
  const query = usePoll(
    (signal, previous) => loadPage(prefix, start, previous, signal),
    [prefix, start],
    {
      interval: INTERVAL_MILLIS,
      costly: true,
    },
  );
  const clientOf = useLeaseClients(
    query.data?.rows.map(({ queue }) => firstOf(queue)?.lease) ?? [],
  );
  const [searches, setSearches] = useState(0);
  const actions = html`
    <${Button} small onClick=${() => setSearches(searches + 1)}>Find keys without a lease<//>
    <${Pager} param="queues" next=${query.data?.next} />
  `;
  return html`
    <${Card} flush title="Locks, elections, and semaphores" actions=${actions}>
      ${searches > 0 && html`<div class="card-body"><${Orphans} key=${searches} prefix=${prefix} /></div>`}
      <${Async} query=${query}>${(/** @type {QueuePage} */ page) => tableOf(page, clientOf)}<//>
    <//>
  `;
}

/** @type {(prefix: Bytes, start: Bytes, previous: QueuePage | undefined, signal: AbortSignal) => Promise<QueuePage>} */
async function loadPage(prefix, start, previous, signal) {
  const request = { prefix: toBase64(prefix), start: toBase64(start), limit: PAGE_SIZE };
  const { locks = [], next } = await call("Locks", request, {
    signal,
    timeout: SCAN_TIMEOUT_MILLIS,
  });
  const known = previous?.rows.flatMap(({ queue }) => queue?.front ?? []) ?? [];
  const rows = await Promise.all(
    locks.map(async (lock) => {
      const queue = await previewQueue(fromBase64(lock.prefix), known, signal);
      return { prefix: queue?.prefix ?? fromBase64(lock.prefix), queue };
    }),
  );
  // Several names can have turned out to be one semaphore since they were listed.
  const distinct = new Map(rows.map((row) => [row.prefix, row]));
  return {
    rows: [...distinct.values()].filter(({ queue }) => queue?.length !== 0),
    next: fromBase64(next),
  };
}

/** @type {(page: QueuePage, clientOf: ClientOf) => import("preact").ComponentChildren} */
function tableOf({ rows }, clientOf) {
  return rows.length > 0
    ? html`<${Table} label="Queues by name" columns=${columnsOf(clientOf)} rows=${rows} rowKey=${(/** @type {Row} */ row) => row.prefix} />`
    : html`<${Empty} icon="lock" title="No locks">Locks, elections, and semaphores appear here while a session holds or waits for them.<//>`;
}

/** @param {Queue} [queue] */
function firstOf(queue) {
  return queue?.front.find(({ state }) => state !== "OTHER");
}

/** @type {(queue: Queue, clientOf: ClientOf) => import("preact").ComponentChildren} */
function holderOf(queue, clientOf) {
  const first = firstOf(queue);
  if (!first || permitsTaken(queue)) {
    return permitsTaken(queue);
  }
  if (first.state === "ORPHAN") {
    return html`<${Badge} tone="danger">Orphaned key<//>`;
  }
  if (first.state !== "HOLDER") {
    return html`<${Badge} tone="warning">Uncertain<//>`;
  }
  const name = holderName(first.modified?.principal);
  const client = clientOf(first.lease);
  const session = client
    ? clientLink(client)
    : first.lease
      ? leaseLink(first.lease)
      : keyLink(first.key);
  return html`${name}${name && " · "}${queue.kind === "Election" ? html`<${Key} value=${first.value} />` : session}`;
}
