import { stream } from "../../lib/api.js";
import { fromBase64, toBase64 } from "../../lib/bytes.js";
import { formatBytes, num, plural } from "../../lib/format.js";

/** @import { Bytes } from "../../lib/bytes.js" */

/** @typedef {"bytes" | "keys"} Metric */
/** @typedef {Record<Metric, number>} Usage */

/**
 * A child of a directory, or a group of children that are not shown one by one.
 *
 * @typedef {object} Part
 * @property {"directory" | "key" | "smaller" | "unexamined"} kind
 * @property {Bytes} key the key or prefix; for a group, that of its directory
 * @property {Usage} usage
 * @property {number} [count] the number of smaller children
 * @property {Part[]} [parts] what a large directory consists of
 */

/**
 * @typedef {object} Breakdown
 * @property {Bytes} prefix
 * @property {Metric} metric
 * @property {Usage} total
 * @property {Part[]} parts the largest children, followed by the groups
 * @property {number} examined the number of children that were compared
 * @property {boolean} complete whether those are all of them
 */

// List returns children in key order, so finding the largest means reading them all.
const CHILDREN = { examined: 20_000, kept: 40 };
const GRANDCHILDREN = { examined: 1000, kept: 12 };

const MAX_SKIPPED_LEVELS = 8;
const MAX_EXPANDED = 8;
const MIN_EXPANDED_SHARE = 0.03;

/**
 * Finds what takes the most space under a prefix, two levels deep.
 *
 * @param {{ prefix: Bytes, metric: Metric, exhaustive: boolean }} view
 * @param {AbortSignal} signal
 */
export async function loadBreakdown({ prefix, metric, exhaustive }, signal) {
  const limits = exhaustive ? { ...CHILDREN, examined: 0 } : CHILDREN;
  const breakdown = await firstBranching(prefix, metric, limits, signal);
  const large = breakdown.parts
    .filter(
      ({ kind, usage }) =>
        kind === "directory" && usage[metric] >= breakdown.total[metric] * MIN_EXPANDED_SHARE,
    )
    .slice(0, MAX_EXPANDED);
  await Promise.all(
    large.map(async (part) => {
      part.parts = (await firstBranching(part.key, metric, GRANDCHILDREN, signal)).parts;
    }),
  );
  return breakdown;
}

/**
 * Skips directories that contain nothing but another directory, as `/` does in Kubernetes.
 *
 * @type {typeof largestChildren}
 */
async function firstBranching(prefix, metric, limits, signal) {
  let level = await largestChildren(prefix, metric, limits, signal);
  for (let skipped = 0; skipped < MAX_SKIPPED_LEVELS; skipped++) {
    if (level.examined !== 1 || level.parts[0].kind !== "directory") {
      break;
    }
    level = await largestChildren(level.parts[0].key, metric, limits, signal);
  }
  return { ...level, prefix };
}

/**
 * @param {Bytes} prefix
 * @param {Metric} metric
 * @param {typeof CHILDREN} limits
 * @param {AbortSignal} signal
 * @returns {Promise<Breakdown>}
 */
async function largestChildren(prefix, metric, limits, signal) {
  const request = { prefix: toBase64(prefix), limit: limits.examined };
  /** @type {Part[]} */
  let parts = [];
  let total = usageOf({});
  let seen = usageOf({});
  let examined = 0;
  let complete = true;
  for await (const response of stream("List", request, { signal })) {
    const children = (response.children ?? []).map(partOf);
    total = response.total ? usageOf(response.total) : total;
    seen = add(seen, children);
    examined += children.length;
    complete = !response.more;
    parts = [...parts, ...children]
      .sort((a, b) => b.usage[metric] - a.usage[metric])
      .slice(0, limits.kept);
  }
  if (examined > parts.length) {
    const usage = subtract(seen, add(usageOf({}), parts));
    parts.push({ kind: "smaller", key: prefix, usage, count: examined - parts.length });
  }
  if (!complete) {
    parts.push({ kind: "unexamined", key: prefix, usage: subtract(total, seen) });
  }
  // Under concurrent writes, the children need not add up to the total that the server reported.
  return { prefix, metric, total: add(usageOf({}), parts), parts, examined, complete };
}

/** @type {(child: import("../../lib/messages.js").Child) => Part} */
const partOf = ({ key, directory, usage }) => ({
  kind: directory ? "directory" : "key",
  key: fromBase64(key),
  usage: usageOf(usage),
});

/** @type {(usage: import("../../lib/messages.js").Usage) => Usage} */
const usageOf = ({ keys, bytes }) => ({ keys: num(keys), bytes: num(bytes) });

/** @type {(start: Usage, parts: Part[]) => Usage} */
const add = (start, parts) =>
  parts.reduce(
    (sum, { usage }) => ({ keys: sum.keys + usage.keys, bytes: sum.bytes + usage.bytes }),
    start,
  );

/** @type {(a: Usage, b: Usage) => Usage} */
const subtract = (a, b) => ({
  keys: Math.max(0, a.keys - b.keys),
  bytes: Math.max(0, a.bytes - b.bytes),
});

/** @type {(usage: Usage, metric: Metric) => string} */
export const formatUsage = (usage, metric) =>
  metric === "bytes" ? formatBytes(usage.bytes) : plural(usage.keys, "key");
