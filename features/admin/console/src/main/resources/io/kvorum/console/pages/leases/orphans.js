import { Key } from "../../components/key.js";
import { Async, Notice } from "../../components/states.js";
import { call } from "../../lib/api.js";
import { fromBase64, toBase64 } from "../../lib/bytes.js";
import { plural } from "../../lib/format.js";
import { useLoad } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { SCAN_TIMEOUT_MILLIS } from "./leases.js";
import { queueName } from "./queues.js";

const MAX_LISTED = 20;

/**
 * The locks that have keys without a lease. The search reads every key, so it is not polled.
 *
 * @param {{ prefix: import("../../lib/bytes.js").Bytes }} props
 */
export function Orphans({ prefix }) {
  const request = { prefix: toBase64(prefix), find_orphans: true };
  const query = useLoad(
    (signal) => call("Locks", request, { signal, timeout: SCAN_TIMEOUT_MILLIS }),
    [prefix],
  );
  return html`<${Async} query=${query}>${describe}<//>`;
}

/** @param {import("../../lib/messages.js").LocksResponse} response */
function describe({ locks = [], next }) {
  const blocked = locks.filter(({ orphans }) => orphans);
  const more = (next || blocked.length > MAX_LISTED) && "Filter by a prefix to find others.";
  if (blocked.length === 0) {
    return html`<${Notice} tone="ok">Found no orphaned keys. ${more}<//>`;
  }
  return html`
    <${Notice} tone="warning">
      These locks have keys without a lease, which block them until they are deleted. ${more}
      <ul aria-label="Locks with orphaned keys">
        ${blocked.slice(0, MAX_LISTED).map(({ prefix, orphans }) => {
          const queue = fromBase64(prefix);
          return html`<li><a href=${href("leases", { queue })}><${Key} value=${queueName(queue)} /></a>: ${plural(orphans, "key")}</li>`;
        })}
      </ul>
    <//>
  `;
}
