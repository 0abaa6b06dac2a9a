import { Card } from "../../components/layout.js";
import { Async, Empty } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { formatCount, formatDuration, formatId } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { html } from "../../vendor/preact.js";
import { Countdown } from "./countdown.js";
import { loadLeases, parseLeaseId } from "./leases.js";
import { holderName, keyLink, leaseLink, Pager } from "./links.js";
import { RevokeButton } from "./revoke.js";

/** @import { Lease } from "./leases.js" */

const PAGE_SIZE = 20;
const INTERVAL_MILLIS = 2000;

/** @param {{ prefix: import("../../lib/bytes.js").Bytes, start?: string }} props */
export function LeaseList({ prefix, start = "" }) {
  const request = { prefix, start_id: parseLeaseId(start), limit: PAGE_SIZE, key_limit: 1 };
  /** @type {import("../../lib/poll.js").Query<Awaited<ReturnType<typeof loadLeases>>>} */
  const query = usePoll(
    (signal, previous) => loadLeases(request, previous?.leases ?? [], signal),
    [prefix, start],
    { interval: INTERVAL_MILLIS, costly: true },
  );

  /** @type {import("../../components/table.js").Column<Lease>[]} */
  const columns = [
    { title: "Lease", cell: ({ id }) => leaseLink(id) },
    { title: "First key", fill: true, secondary: true, cell: ({ keys }) => keys.map(keyLink) },
    {
      title: "Holder",
      secondary: true,
      cell: ({ holder }) => html`<div class="author">${holderName(holder)}</div>`,
    },
    {
      title: "Keys",
      numeric: true,
      cell: ({ keyCount, hasOtherKeys }) => `${formatCount(keyCount)}${hasOtherKeys ? "+" : ""}`,
    },
    {
      title: "Granted",
      numeric: true,
      secondary: true,
      cell: ({ ttl }) => formatDuration(ttl.granted),
    },
    { title: "Remaining", numeric: true, cell: ({ ttl }) => html`<${Countdown} ttl=${ttl} />` },
    {
      title: "Actions",
      untitled: true,
      numeric: true,
      secondary: true,
      cell: (lease) =>
        html`<${RevokeButton} small lease=${lease} filtered=${Boolean(prefix)} onRevoked=${query.refresh} />`,
    },
  ];
  const tableOf = (/** @type {{ leases: Lease[] }} */ { leases }) =>
    leases.length > 0
      ? html`<${Table} label="Leases by ID" columns=${columns} rows=${leases} rowKey=${(/** @type {Lease} */ { id }) => id} />`
      : html`<${Empty} icon="history" title="No leases">A lease deletes its keys when its client stops renewing it.<//>`;

  const next = query.data?.nextId && formatId(query.data.nextId);
  const isPartial = query.data?.leases.some((lease) => lease.hasOtherKeys);
  const note =
    isPartial && "+ marks a lease with keys that are filtered out or that you may not read";
  return html`
    <${Card} flush title="Leases" note=${note} actions=${html`<${Pager} param="start" next=${next} />`}>
      <${Async} query=${query}>${tableOf}<//>
    <//>
  `;
}
