import { Card, PageHeader, Stats } from "../../components/layout.js";
import { PrefixFilter } from "../../components/prefix-filter.js";
import { ShowMore, useLimit } from "../../components/show-more.js";
import { Async, Empty } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { parentPrefix } from "../../lib/bytes.js";
import { formatCount, formatDuration, formatId } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { href, updateParams } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { Countdown } from "./countdown.js";
import { clientLink, useLeaseClients } from "./lease-clients.js";
import { loadLeases } from "./leases.js";
import { BackLink, holderName, keyLink } from "./links.js";
import { RevokeButton } from "./revoke.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Lease } from "./leases.js" */

const LISTED_KEYS = 100;
const INTERVAL_MILLIS = 2000;

/** @param {{ id: import("../../lib/messages.js").Int64, prefix: Bytes }} props */
export function LeaseView({ id, prefix }) {
  const [limit, showMore] = useLimit(LISTED_KEYS);
  /** @type {import("../../lib/poll.js").Query<Lease[]>} */
  const query = usePoll(
    async (signal, previous = []) =>
      (await loadLeases({ id, prefix, key_limit: limit }, previous, signal)).leases,
    [id, prefix, limit],
    { interval: INTERVAL_MILLIS, costly: true, keepData: true },
  );
  const contentOf = (/** @type {Lease[]} */ [lease]) =>
    lease
      ? html`<${Details} lease=${lease} prefix=${prefix} limit=${limit} onMore=${showMore} />`
      : html`<${Card}><${Empty} icon="history" title="No such lease">It has expired, was revoked, or never existed.<//><//>`;
  return html`
    <${PageHeader} title="Lease ${formatId(id)}">
      <${BackLink} />
      ${query.data?.[0] && html`<${RevokeButton} lease=${query.data[0]} filtered=${Boolean(prefix)} onRevoked=${query.refresh} />`}
    <//>
    <${Async} query=${query}>${contentOf}<//>
  `;
}

/** @param {{ lease: Lease, prefix: Bytes, limit: number, onMore: () => void }} props */
function Details({
  lease: { id, ttl, holder, keys, keyCount, hasOtherKeys },
  prefix,
  limit,
  onMore,
}) {
  const others = prefix
    ? "Not counting keys outside the prefix"
    : "Not counting keys that you may not read";
  const client = useLeaseClients([id])(id);
  const stats = [
    { label: "Remaining TTL", value: html`<${Countdown} plain ttl=${ttl} />` },
    { label: "Granted TTL", value: formatDuration(ttl.granted) },
    { label: "Keys", value: formatCount(keyCount), note: hasOtherKeys && others },
    ...(holder
      ? [{ label: "Holder", value: holderName(holder), note: "Wrote its first key" }]
      : []),
    ...(client
      ? [
          {
            label: "Client",
            value: clientLink({ ...client, user_agent: undefined }),
            note: client.user_agent,
          },
        ]
      : []),
  ];
  const queueLink = (/** @type {Bytes} */ key) =>
    new RegExp(`/${formatId(id)}(-\\d+)?$`).test(key) &&
    html`<a href=${href("leases", { queue: parentPrefix(key) })}>Show queue</a>`;
  const columns = [
    { title: "Key", fill: true, cell: keyLink },
    { title: "Queue", untitled: true, numeric: true, cell: queueLink },
  ];
  const note =
    keyCount > keys.length && `The first ${formatCount(keys.length)} of ${formatCount(keyCount)}`;
  const filter = html`
    <${PrefixFilter} prefix=${prefix} onPrefix=${(/** @type {Bytes} */ prefix) => updateParams({ prefix })} />
  `;
  return html`
    <${Stats} items=${stats} />
    <${Card} flush title="Attached keys" note=${note} actions=${(note || prefix) && filter}>
      ${
        keys.length > 0
          ? html`<${Table} label="Keys of the lease" columns=${columns} rows=${keys} rowKey=${String} />`
          : html`<${Empty} icon="key" title="No keys" />`
      }
      ${
        // A response has room for only so many bytes of keys.
        keys.length < limit
          ? note && html`<p class="list-end">To see the other keys, filter by a prefix.</p>`
          : html`<${ShowMore} shown=${keys.length} total=${keyCount} noun="key" onMore=${onMore} />`
      }
    <//>
  `;
}
