import { matchesFilter } from "../../components/filter.js";
import { call } from "../../lib/api.js";

/** @typedef {{ name: string, roles: string[] }} User */
/** @typedef {{ name: string, permissions: import("../../lib/messages.js").Permission[] }} Role */

/**
 * @typedef {object} Access
 * @property {boolean} enabled whether auth is enabled
 * @property {User[]} users
 * @property {Role[]} roles
 * @property {number} userCount how many match, including those that were not loaded
 * @property {number} roleCount
 */

// Each user and role takes a call of its own.
const CONCURRENT_CALLS = 50;

// The root role has these permissions even if it was never created.
/** @type {Role} */
const ROOT_ROLE = { name: "root", permissions: [{ permType: "READWRITE", range_end: btoa("\0") }] };

/**
 * Loads the users and roles whose names contain a filter, and the roles of those users.
 *
 * @param {string} filter
 * @param {string | undefined} onlyUser set for a user who may see nobody else
 * @param {{ users: number, roles: number }} limits
 * @param {AbortSignal} signal
 * @returns {Promise<Access>}
 */
export async function loadAccess(filter, onlyUser, limits, signal) {
  const options = { signal };
  const matches = (/** @type {string} */ name) => matchesFilter(name, filter);
  const { enabled = false } = await call("AuthStatus", {}, options);
  const userNames = onlyUser
    ? [onlyUser]
    : ((await call("UserList", {}, options)).users ?? []).filter(matches);
  const users = await loadEach(userNames.slice(0, limits.users), async (name) => ({
    name,
    roles: (await call("UserGet", { name }, options)).roles ?? [],
  }));

  const matchingRoles = onlyUser
    ? []
    : ((await call("RoleList", {}, options)).roles ?? []).filter(matches);
  const roleNames = [...new Set([...users.flatMap((user) => user.roles), ...matchingRoles])].sort();
  const roles = await loadEach(roleNames.slice(0, limits.roles), async (name) =>
    name === "root"
      ? ROOT_ROLE
      : { name, permissions: (await call("RoleGet", { role: name }, options)).perm ?? [] },
  );
  return {
    enabled,
    users,
    roles,
    userCount: userNames.length,
    roleCount: roleNames.length,
  };
}

/**
 * @template T
 * @param {string[]} names
 * @param {(name: string) => Promise<T>} load
 */
async function loadEach(names, load) {
  const loaded = [];
  for (let i = 0; i < names.length; i += CONCURRENT_CALLS) {
    loaded.push(...(await Promise.all(names.slice(i, i + CONCURRENT_CALLS).map(load))));
  }
  return loaded;
}
