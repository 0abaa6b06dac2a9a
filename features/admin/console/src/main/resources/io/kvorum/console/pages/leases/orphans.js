import { Key } from "../../components/key.js";
import { ShowMore, useLimit } from "../../components/show-more.js";
import { Async, Notice } from "../../components/states.js";
import { call } from "../../lib/api.js";
import { fromBase64, toBase64 } from "../../lib/bytes.js";
import { plural } from "../../lib/format.js";
import { useLoad } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { SCAN_TIMEOUT_MILLIS } from "./leases.js";
import { queueName } from "./queues.js";

/** @typedef {NonNullable<import("../../lib/messages.js").LocksResponse["locks"]>} Locks */

const LISTED_LOCKS = 20;

/**
 * The locks that have orphaned keys, and the semaphores that have durable permits. The search reads
 * every key, so it is not polled.
 *
 * @param {{ prefix: import("../../lib/bytes.js").Bytes }} props
 */
export function Orphans({ prefix }) {
  const query = useLoad((signal) => findLocks(prefix, signal), [prefix]);
  const resultOf = (/** @type {Locks} */ locks) => html`
    <${Blocked} blocked=${locks.filter(({ orphans }) => orphans)} />
    <${Durable} held=${locks.filter(({ durable_permits }) => durable_permits)} />
  `;
  return html`<${Async} query=${query}>${resultOf}<//>`;
}

/**
 * @param {import("../../lib/bytes.js").Bytes} prefix
 * @param {AbortSignal} signal
 */
async function findLocks(prefix, signal) {
  /** @type {Locks} */
  const found = [];
  let start = "";
  do {
    const request = { prefix: toBase64(prefix), start, find_orphans: true };
    const { locks = [], next = "" } = await call("Locks", request, {
      signal,
      timeout: SCAN_TIMEOUT_MILLIS,
    });
    found.push(...locks.filter((lock) => lock.orphans || lock.durable_permits));
    start = next;
  } while (start);
  return found;
}

/** @param {{ blocked: Locks }} props */
function Blocked({ blocked }) {
  if (blocked.length === 0) {
    return html`<${Notice} tone="ok">Found no orphaned keys.<//>`;
  }
  return html`
    <${Notice} tone="warning">
      These locks have keys without a lease, which block them until they are deleted.
      <${LockList} label="Locks with orphaned keys" locks=${blocked} noun="lock" field="orphans" unit="key" />
    <//>
  `;
}

/** @param {{ held: Locks }} props */
function Durable({ held }) {
  return (
    held.length > 0 &&
    html`
      <${Notice} tone="info">
        These semaphores have durable permits, which are held until they are released.
        <${LockList} label="Semaphores with durable permits" locks=${held} noun="semaphore" field="durable_permits" unit="permit" />
      <//>
    `
  );
}

/** @param {{ label: string, locks: Locks, noun: string, field: "orphans" | "durable_permits", unit: string }} props */
function LockList({ label, locks, noun, field, unit }) {
  const [limit, showMore] = useLimit(LISTED_LOCKS);
  return html`
    <ul aria-label=${label}>
      ${locks.slice(0, limit).map((lock) => {
        const queue = fromBase64(lock.prefix);
        return html`<li><a href=${href("leases", { queue })}><${Key} value=${queueName(queue)} /></a>: ${plural(lock[field], unit)}</li>`;
      })}
    </ul>
    <${ShowMore} shown=${limit} total=${locks.length} noun=${noun} onMore=${showMore} />
  `;
}
