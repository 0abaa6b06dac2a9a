import { formatId, num } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { session } from "../../lib/session.js";
import { html } from "../../vendor/preact.js";
import { loadClients } from "../clients/model.js";

/** @import { Connection, Int64 } from "../../lib/messages.js" */

/** @typedef {(lease: Int64 | undefined) => Connection | undefined} ClientOf */

// Every member takes part in the call, and the audit log records it.
const INTERVAL_MILLIS = 10_000;

/**
 * Looks up the connections through which leases were granted or renewed. It finds none if the client
 * has disconnected, or if the user lacks the root role.
 *
 * @param {(Int64 | undefined)[]} leases a change starts a new lookup at once
 * @returns {ClientOf}
 */
export function useLeaseClients(leases) {
  const enabled = leases.some(Boolean) && !session.value.unprivileged;
  const { data = [] } = usePoll(
    async (signal) => (enabled ? loadConnections(signal) : []),
    [enabled, leases.join()],
    { interval: INTERVAL_MILLIS, keepData: true },
  );
  return (lease) => (lease ? data.find((client) => client.leases?.includes(lease)) : undefined);
}

/**
 * Returns the newest connection first, because a client that has reconnected uses that one.
 *
 * @param {AbortSignal} signal
 */
async function loadConnections(signal) {
  const { members } = await loadClients(signal);
  return members
    .flatMap(({ connections = [] }) => connections)
    .sort((a, b) => num(a.age_millis) - num(b.age_millis));
}

/** @param {Connection} connection */
export const clientLink = ({ id, address, user_agent }) =>
  html`<a href=${href("clients", { connection: formatId(id) })}>${address}</a>${user_agent && html` <bdi class="muted truncate">${user_agent}</bdi>`}`;
