import { spawn } from "node:child_process";
import { KVORUM } from "../tests/support/cluster.js";
import { putAll } from "../tests/support/keys.js";

/** @import { Cluster } from "../tests/support/cluster.js" */

/** The directory that `kvorum bench` writes to. */
export const PREFIX = "/registry/benchmark/";

const VALUE_BYTES = 64;
const BATCH_KEYS = 1024;
const WRITERS = 8;

/** @param {number} number */
export const keyName = (number) => String(number).padStart(20, "0");

/**
 * Creates all keys in advance, because the benchmark writes them in random order.
 *
 * @param {Cluster} cluster
 * @param {number} keys
 */
export async function fill(cluster, keys) {
  let next = 0;
  async function write() {
    while (next < keys) {
      const length = Math.min(BATCH_KEYS, keys - next);
      const batch = Array.from({ length }, () => [
        PREFIX + keyName(next++),
        "x".repeat(VALUE_BYTES),
      ]);
      await putAll(cluster, Object.fromEntries(batch));
    }
  }
  await Promise.all(Array.from({ length: WRITERS }, write));
}

/**
 * Overwrites the keys at a steady rate.
 *
 * @param {Cluster} cluster
 * @param {{ keys: number, rate: number }} load
 * @returns {() => void} a function that stops it
 */
export function startWrites(cluster, { keys, rate }) {
  const [command, ...args] = process.env.BENCH?.split(" ") ?? [KVORUM, "bench"];
  const options = {
    endpoints: cluster.members.map(({ url }) => new URL(url).host).join(),
    connections: cluster.members.length,
    "in-flight": 64,
    "value-size": VALUE_BYTES,
    seconds: 3600,
    keys,
    rate,
  };
  const flags = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
  const bench = spawn(command, [...args, "put", ...flags], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  const stop = () => void bench.kill();
  process.once("exit", stop);
  return stop;
}
