import { Key } from "../../components/key.js";
import { Badge, Card, PageHeader } from "../../components/layout.js";
import { Author, Time } from "../../components/revision.js";
import { ShowMore, useLimit } from "../../components/show-more.js";
import { Async, Empty } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { formatCount, plural } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { DeleteButton } from "../keys/delete.js";
import { Countdown } from "./countdown.js";
import { clientLink, useLeaseClients } from "./lease-clients.js";
import { readTtl } from "./leases.js";
import { BackLink, leaseLink } from "./links.js";
import { enclosingSemaphore, holderCount, isOrphan, loadQueue, queueName } from "./queues.js";
import { RevokeButton } from "./revoke.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Contender, Queue } from "./queues.js" */

/** @typedef {Contender & { position: number, ttl?: import("./leases.js").Ttl }} Row */
/** @typedef {Queue & { rows: Row[] }} TimedQueue */

const LISTED_CONTENDERS = 25;
const INTERVAL_MILLIS = 2000;

const HOW_RECOGNIZED = {
  Lock: "This looks like a lock, because the values are empty.",
  Election: "This looks like an election, because the keys have values.",
  Semaphore: "This looks like a semaphore, because every value is the same number.",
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
    ${queue && html`<p class="hint">The oldest key comes first. ${HOW_RECOGNIZED[queue.kind]}</p>`}
  `;
}

/** @type {(prefix: Bytes, limit: number, previous: Row[], signal: AbortSignal) => Promise<TimedQueue>} */
async function load(prefix, limit, previous, signal) {
  const named = await loadQueue(prefix, limit, previous, signal);
  const outer = await enclosingSemaphore(named, previous, signal);
  const queue = outer ? await loadQueue(outer.prefix, limit, previous, signal) : named;
  const rows = queue.front.map(async (contender, i) => {
    const { lease } = contender;
    const ttl = lease
      ? await readTtl(lease, previous.find((row) => row.lease === lease)?.ttl, signal)
      : undefined;
    return { ...contender, position: i + 1, ttl };
  });
  return { ...queue, rows: await Promise.all(rows) };
}

/** @param {Queue} queue */
function summaryOf(queue) {
  const holders = holderCount(queue);
  const permits =
    queue.kind === "Semaphore"
      ? `${formatCount(holders)} of ${plural(queue.permits, "permit")} taken, `
      : "";
  return `${permits}${formatCount(queue.length - holders)} waiting`;
}

/**
 * @param {Queue} queue
 * @param {import("./lease-clients.js").ClientOf} clientOf
 * @param {() => void} onRevoked
 * @returns {import("../../components/table.js").Column<Row>[]}
 */
function columnsOf({ prefix, kind, permits }, clientOf, onRevoked) {
  const holding = html`<${Badge} tone="ok">${kind === "Election" ? "Leader" : "Holder"}<//>`;
  return [
    {
      title: "State",
      cell: ({ position }) =>
        position <= permits ? holding : html`<${Badge}>Waiting #${position - permits}<//>`,
    },
    {
      title: kind === "Election" ? "Candidate" : "Key",
      fill: true,
      cell: ({ key, value }) => html`
        <a href=${href("keys", { key })}>
          <${Key} value=${(kind === "Election" && value) || key.slice(prefix.length) || key} />
        </a>
      `,
    },
    {
      title: "User",
      secondary: true,
      cell: ({ modified }) =>
        modified && html`<div class="author truncate"><${Author} revision=${modified} /></div>`,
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
      cell: (row) =>
        row.lease
          ? leaseLink(row.lease)
          : isOrphan({ kind }, row)
            ? html`<${Badge} tone="danger">Orphaned<//>`
            : html`<span class="muted">none</span>`,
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
          ? html`<${RevokeButton} key=${row.lease} small id=${row.lease} keys=${[row.key]} onRevoked=${onRevoked} />`
          : isOrphan({ kind }, row) &&
            html`<${DeleteButton} small entry=${{ key: row.key, directory: false }} onDeleted=${onRevoked} />`,
    },
  ];
}
