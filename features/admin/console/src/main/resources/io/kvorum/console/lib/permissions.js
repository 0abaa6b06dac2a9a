import { useLayoutEffect } from "../vendor/preact.js";
import { call } from "./api.js";
import { fromBase64, prefixEnd } from "./bytes.js";
import { usePoll } from "./poll.js";
import { session } from "./session.js";
import { Store, useStore } from "./store.js";

/** @import { Bytes } from "./bytes.js" */

/** @typedef {{ start: Bytes, end: Bytes, readable?: boolean }} Range */

const INTERVAL_MILLIS = 10_000;

/** Sorts after every key, because it is not a byte. */
const END_OF_KEYS = "\u0100";

/** @type {Range[]} */
const ALL_KEYS = [{ start: "", end: END_OF_KEYS }];

/** What the user may write, in order. While that is unknown, the member alone decides. */
const ranges = new Store(ALL_KEYS);

/** Follows the permissions of a user without the root role. The shell calls it. */
export function usePermissionsPoll() {
  const { user, unprivileged } = useStore(session);
  const { data = ALL_KEYS } = usePoll(
    async (signal) => (user && unprivileged ? loadRanges(user, signal) : ALL_KEYS),
    [user, unprivileged],
    { interval: INTERVAL_MILLIS },
  );
  useLayoutEffect(() => ranges.set(data), [data]);
}

/**
 * Tells whether the user may write a key, all keys with a prefix, or any of them, and whether the
 * user might write a key without being allowed to read it.
 */
export function useWritable() {
  const granted = useStore(ranges);
  const endOf = (/** @type {Bytes} */ prefix) => rangeEnd(prefixEnd(prefix));
  /** @type {(from: Bytes) => Bytes} the first key that is not writable */
  const reach = (from) =>
    granted.reduce((at, { start, end }) => (start <= at && at < end ? end : at), from);
  return {
    key: (/** @type {Bytes} */ key) => reach(key) > key,
    all: (/** @type {Bytes} */ prefix) => reach(prefix) >= endOf(prefix),
    any: (/** @type {Bytes} */ prefix) =>
      granted.some(({ start, end }) => start < endOf(prefix) && prefix < end),
    anyUnreadable: granted.some(({ readable }) => !readable),
  };
}

/** @type {(end: Bytes) => Bytes} */
const rangeEnd = (end) => (end === "\0" ? END_OF_KEYS : end);

/**
 * @param {string} name
 * @param {AbortSignal} signal
 */
async function loadRanges(name, signal) {
  const { roles = [] } = await call("UserGet", { name }, { signal });
  if (roles.includes("root")) return ALL_KEYS;
  const responses = await Promise.all(roles.map((role) => call("RoleGet", { role }, { signal })));
  return responses
    .flatMap(({ perm = [] }) => perm.filter(({ permType }) => permType))
    .map(({ key, range_end, permType }) => {
      const start = fromBase64(key);
      const end = rangeEnd(fromBase64(range_end)) || `${start}\0`;
      return { start, end, readable: permType === "READWRITE" };
    })
    .sort((a, b) => (a.start < b.start ? -1 : 1));
}
