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
 * The locks that have keys without a lease. The search reads every key, so it is not polled.
 *
 * @param {{ prefix: import("../../lib/bytes.js").Bytes }} props
 */
export function Orphans({ prefix }) {
  const query = useLoad((signal) => findBlocked(prefix, signal), [prefix]);
  return html`<${Async} query=${query}>${(/** @type {Locks} */ blocked) => html`<${Blocked} blocked=${blocked} />`}<//>`;
}

/**
 * @param {import("../../lib/bytes.js").Bytes} prefix
 * @param {AbortSignal} signal
 */
async function findBlocked(prefix, signal) {
  /** @type {Locks} */
  const blocked = [];
  let start = "";
  do {
    const request = { prefix: toBase64(prefix), start, find_orphans: true };
    const { locks = [], next = "" } = await call("Locks", request, {
      signal,
      timeout: SCAN_TIMEOUT_MILLIS,
    });
    blocked.push(...locks.filter(({ orphans }) => orphans));
    start = next;
  } while (start);
  return blocked;
}

/** @param {{ blocked: Locks }} props */
function Blocked({ blocked }) {
  const [limit, showMore] = useLimit(LISTED_LOCKS);
  if (blocked.length === 0) {
    return html`<${Notice} tone="ok">Found no orphaned keys.<//>`;
  }
  return html`
    <${Notice} tone="warning">
      These locks have keys without a lease, which block them until they are deleted.
      <ul aria-label="Locks with orphaned keys">
        ${blocked.slice(0, limit).map(({ prefix, orphans }) => {
          const queue = fromBase64(prefix);
          return html`<li><a href=${href("leases", { queue })}><${Key} value=${queueName(queue)} /></a>: ${plural(orphans, "key")}</li>`;
        })}
      </ul>
      <${ShowMore} shown=${limit} total=${blocked.length} noun="lock" onMore=${showMore} />
    <//>
  `;
}
