// The shop's running services. They register under leases, watch, queue for locks, read, and write.
import { Agent, request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { base64, prefixRange } from "../tests/support/cluster.js";
import { json, SERVICES } from "./data.js";

/** @import { Cluster } from "../tests/support/cluster.js" */

const LEASE_SECONDS = 60;
const KEEP_ALIVE_MILLIS = 20_000;

/**
 * Starts the clients, which run until the signal is aborted.
 *
 * @param {Cluster} cluster with the demonstration data
 * @param {AbortSignal} signal
 */
export async function startDemoClients(cluster, signal) {
  const token = await cluster.authenticate("shop");
  for (const [i, service] of SERVICES.entries()) {
    const { url } = cluster.members[i % cluster.members.length];
    const send = connect(url, { Authorization: token, "User-Agent": `${service}/2.14.0` }, signal);
    const lease = await cluster.grantLease(LEASE_SECONDS);
    await cluster.put(`/services/${service}/10.0.4.${17 + i}:8080`, json({ zone: "eu-1" }), {
      lease,
      token,
    });

    send(
      "v3/watch",
      { create_request: prefixRange(`/config/${service}/`) },
      { create_request: prefixRange("/flags/") },
    );
    send("v3/lock/lock", {
      name: base64(i < 3 ? "/locks/schema-migration" : "/locks/nightly-export"),
      lease,
    });
    every(KEEP_ALIVE_MILLIS, signal, () => send("v3/lease/keepalive", { ID: lease }));
    every(60 + 40 * i, signal, () => send("v3/kv/range", prefixRange(`/config/${service}/`)));
    every(900 + 300 * i, signal, (round) =>
      send("v3/kv/put", {
        key: base64(`/jobs/${i % 2 ? "invoices" : "email"}/${1000 + ((round * 7 + i) % 80)}`),
        value: base64(json({ order: 58_000 + round, state: "done", worker: service })),
      }),
    );
  }
}

/**
 * Returns a function that sends messages over this client's own connections, and ignores the outcome.
 *
 * @param {string} url
 * @param {Record<string, string>} headers
 * @param {AbortSignal} signal
 * @returns {(path: string, ...messages: object[]) => Promise<unknown>}
 */
function connect(url, headers, signal) {
  const agent = new Agent({ keepAlive: true, maxSockets: 3 });
  signal.addEventListener("abort", () => agent.destroy());
  return (path, ...messages) =>
    new Promise((resolve) => {
      request(`${url}/${path}`, { method: "POST", agent, headers }, (response) => response.resume())
        .on("error", resolve)
        .on("close", () => resolve(undefined))
        .end(messages.map((message) => JSON.stringify(message)).join("\n"));
    });
}

/**
 * @param {number} millis the average pause
 * @param {AbortSignal} signal
 * @param {(round: number) => Promise<unknown>} task
 */
async function every(millis, signal, task) {
  for (let round = 0; !signal.aborted; round++) {
    await task(round);
    await sleep(millis * (0.5 + Math.random()), undefined, { ref: false });
  }
}
