import { call } from "../../lib/api.js";
import { num } from "../../lib/format.js";

/** @import { Connection, MemberClients } from "../../lib/messages.js" */

/** The most that a member lists in one response. */
const PAGE_SIZE = 1000;

/** The most leases that a member reports for a connection. */
export const MAX_REPORTED_LEASES = 10;

/**
 * Lists the connections of all members. A member orders them by their traffic, so if it needs several
 * pages, one that changes its rank in between can be missing.
 *
 * @param {AbortSignal} signal
 */
export async function loadClients(signal) {
  const { header, members } = await call("Clients", { limit: PAGE_SIZE }, { signal });
  const listed = members.map(({ connections = [] }) => new Map(connections.map(byId)));
  const countListed = () => listed.reduce((sum, { size }) => sum + size, 0);
  for (let page = members, offset = 0, before = 0; countListed() > before;) {
    const sizes = page.filter((member) => hasMore(member, offset)).map(sizeOf);
    if (sizes.length === 0) break;
    offset += Math.min(...sizes);
    before = countListed(); // An older member ignores the offset.
    page = (await call("Clients", { limit: PAGE_SIZE, offset }, { signal })).members;
    for (const { member, connections = [] } of page) {
      const known = listed[members.findIndex((other) => other.member.id === member.id)];
      connections.forEach((connection) => known?.set(connection.id, connection));
    }
  }
  return {
    revision: num(header.revision),
    members: members.map((member, i) => ({ ...member, connections: [...listed[i].values()] })),
  };
}

/** @type {(connection: Connection) => [string, Connection]} */
const byId = (connection) => [connection.id, connection];

/** @type {(member: MemberClients) => number} */
const sizeOf = ({ connections = [] }) => connections.length;

/** @type {(member: MemberClients, offset: number) => boolean} */
const hasMore = (member, offset) => offset + sizeOf(member) < num(member.connection_count);
