import { Key } from "../../components/key.js";
import { Badge, Card, PageHeader } from "../../components/layout.js";
import { Author, Time } from "../../components/revision.js";
import { ShowMore, useLimit } from "../../components/show-more.js";
import { Async, Empty } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { formatCount } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { DeleteButton } from "../keys/delete.js";
import { Countdown } from "./countdown.js";
import { clientLink, useLeaseClients } from "./lease-clients.js";
import { readTtl } from "./leases.js";
import { BackLink, leaseLink } from "./links.js";
import { loadQueue, permitsTaken, queueName } from "./queues.js";
import { RevokeButton } from "./revoke.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Contender, Queue } from "./queues.js" */

/** @typedef {Contender & { ttl?: import("./leases.js").Ttl }} Row */
/** @typedef {Queue & { rows: Row[] }} TimedQueue */

const LISTED_CONTENDERS = 25;
const INTERVAL_MILLIS = 2000;

const HOW_RECOGNIZED = {
  Lock: "This looks like a lock, because the values are empty.",
  Election: "This looks like an election, because the keys have values.",
  Semaphore: "This looks like a semaphore, because some keys are durable permits or wait for one.",
  "Semaphore or election":
    "Every value is the same number. That is a semaphore's number of permits, unless the candidates of an election have all chosen it.",
};

/** @type {Partial<Record<Contender["state"], string>>} */
const WHY_UNCERTAIN = {
  HOLDER_OR_BLOCKED:
    "The Java client ignores an older key that is not a contender, but other clients wait until it is deleted.",
  HOLDER_OR_WAITER: "The key could instead be waiting for a durable permit of its parent.",
};

/** @param {{ prefix: Bytes }} props */
export function QueueView({ prefix }) {
  const [limit, showMore] = useLimit(LISTED_CONTENDERS);
  /** @type {import("../../lib/poll.js").Query<TimedQueue>} */
  const query = usePoll(
    (signal, previous) => load(prefix, limit, previous?.rows ?? [], signal),
    [prefix, limit],
    {
      interval: INTERVAL_MILLIS,
      costly: true,
    },
  );
  const queue = query.data?.length ? query.data : undefined;
  const clientOf = useLeaseClients(queue?.rows.map(({ lease }) => lease) ?? []);
  const tableOf = (/** @type {TimedQueue} */ data) =>
    data.length > 0
      ? html`<${Table} label="Contenders" columns=${columnsOf(data, clientOf, query.refresh)} rows=${data.rows} rowKey=${(/** @type {Row} */ row) => row.key} />`
      : html`<${Empty} icon="lock" title="Nobody holds it or waits for it" />`;
  return html`
    <${PageHeader} title=${queue?.kind ?? "Queue"} description=${html`<${Key} value=${queueName(queue?.prefix ?? prefix)} />`}>
      <${BackLink} />
    <//>
    <${Card} flush title="Queue" note=${queue && summaryOf(queue)}>
      <${Async} query=${query} denied="To see a queue, you must be allowed to read all of its keys.">${tableOf}<//>
      ${queue && html`<${ShowMore} shown=${queue.front.length} total=${queue.length} noun="contender" onMore=${showMore} />`}
    <//>
    ${queue && html`<p class="hint">The oldest key comes first. ${HOW_RECOGNIZED[queue.kind]} ${queue.front.map(({ state }) => WHY_UNCERTAIN[state])}</p>`}
  `;
}

/** @type {(prefix: Bytes, limit: number, previous: Row[], signal: AbortSignal) => Promise<TimedQueue>} */
async function load(prefix, limit, previous, signal) {
  const queue = await loadQueue(prefix, limit, previous, signal);
  const rows = queue.front.map(async (contender) => {
    const { lease } = contender;
    const ttl = lease
      ? await readTtl(lease, previous.find((row) => row.lease === lease)?.ttl, signal)
      : undefined;
    return { ...contender, ttl };
  });
  return { ...queue, rows: await Promise.all(rows) };
}

/** @param {Queue} queue */
function summaryOf(queue) {
  const taken = permitsTaken(queue);
  return `${taken && `${taken}, `}${formatCount(queue.waiters)} waiting`;
}

/** @type {(row: Row, kind: Queue["kind"]) => import("preact").ComponentChildren} */
function stateOf({ state, position }, kind) {
  const holder = kind === "Election" ? "Leader" : "Holder";
  switch (state) {
    case "WAITING":
      return html`<${Badge}>Waiting #${position}<//>`;
    case "HOLDER":
      return html`<${Badge} tone="ok">${holder}<//>`;
    case "HOLDER_IF_SEMAPHORE":
      return html`<${Badge} tone="info">Holder if semaphore<//>`;
    case "HOLDER_OR_BLOCKED":
      return html`<${Badge} tone="warning">${holder} or blocked<//>`;
    case "HOLDER_OR_WAITER":
      return html`<${Badge} tone="warning">Holder or waiter<//>`;
    case "ORPHAN":
      return html`<${Badge} tone="danger">Orphaned<//>`;
    case "OTHER":
      return html`<${Badge}>Not a contender<//>`;
  }
}

/**
 * @param {Queue} queue
 * @param {import("./lease-clients.js").ClientOf} clientOf
 * @param {() => void} onRevoked
 * @returns {import("../../components/table.js").Column<Row>[]}
 */
function columnsOf({ prefix, kind }, clientOf, onRevoked) {
  return [
    { title: "State", cell: (row) => stateOf(row, kind) },
    {
      title: kind === "Election" ? "Candidate" : "Key",
      fill: true,
      cell: ({ key, value }) => html`
        <a href=${href("keys", { key })}>
          <${Key} value=${value || key.slice(prefix.length) || key} />
        </a>
      `,
    },
    {
      title: "User",
      secondary: true,
      cell: ({ modified }) =>
        modified && html`<div class="author"><${Author} revision=${modified} /></div>`,
    },
    {
      title: "Client",
      secondary: true,
      cell: ({ lease }) => {
        const client = clientOf(lease);
        return client && html`<div class="client">${clientLink(client)}</div>`;
      },
    },
    {
      title: "Written",
      secondary: true,
      cell: ({ modified }) => html`<${Time} millis=${modified?.time_millis} />`,
    },
    {
      title: "Fencing token",
      numeric: true,
      secondary: true,
      cell: ({ createRevision }) => createRevision,
    },
    {
      title: "Lease",
      secondary: true,
      cell: ({ lease }) => (lease ? leaseLink(lease) : html`<span class="muted">none</span>`),
    },
    {
      title: "TTL",
      numeric: true,
      cell: ({ ttl }) => ttl && html`<${Countdown} plain ttl=${ttl} />`,
    },
    {
      title: "Actions",
      untitled: true,
      numeric: true,
      cell: (row) =>
        row.lease
          ? html`<${RevokeButton} key=${row.lease} small lease=${{ id: row.lease, keys: [row.key] }} onRevoked=${onRevoked} />`
          : row.state === "ORPHAN" &&
            html`<${DeleteButton} small entry=${{ key: row.key, directory: false }} onDeleted=${onRevoked} />`,
    },
  ];
}
