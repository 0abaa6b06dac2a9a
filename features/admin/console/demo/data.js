// The store of an imaginary online shop, with a history that includes one mistake.
import { base64 } from "../tests/support/cluster.js";
import { deployment, pod, secret } from "./kubernetes.js";

/** @import { Cluster, Data } from "../tests/support/cluster.js" */

export const SERVICES = ["cart", "catalog", "checkout", "payments", "search"];

const ROUTES = `routes:
  - path: /cart
    service: cart
    timeout: 2s
  - path: /checkout
    service: checkout
    timeout: 10s
    retries: 0 # Payments are not idempotent.
`;

/** @type {(value: object) => string} */
export const json = (value) => JSON.stringify(value, null, 2);

/**
 * Enables auth, adds users, and writes the keys in their names.
 *
 * @param {Cluster} cluster
 */
export async function loadDemoData(cluster) {
  await cluster.addUser(
    "alice",
    { "/config/": "READWRITE", "/flags/": "READWRITE", "/services/": "READ" },
    "platform",
  );
  await cluster.addUser(
    "bob",
    { "/config/checkout/": "READWRITE", "/flags/": "READ" },
    "checkout-team",
  );
  await cluster.addUser(
    "deploy-bot",
    { "/config/": "READWRITE", "/assets/": "READWRITE" },
    "deployer",
  );
  await cluster.addUser("kube-apiserver", { "/registry/": "READWRITE" }, "kubernetes");
  await cluster.addUser(
    "shop",
    {
      "/config/": "READ",
      "/flags/": "READ",
      "/services/": "READWRITE",
      "/jobs/": "READWRITE",
      "/locks/": "READWRITE",
    },
    "service",
  );
  await cluster.enableAuth();

  await write(cluster, "kube-apiserver", kubernetesObjects());
  await write(cluster, "deploy-bot", configuration());
  await write(cluster, "shop", jobs());
  await write(cluster, "alice", [
    ["/flags/new-checkout", json({ enabled: true, rollout: 0.25 })],
    ["/flags/holiday-banner", json({ enabled: false })],
    ["/flags/search-suggestions", json({ enabled: true, rollout: 1 })],
  ]);
}

/**
 * Changes the configuration a few times, once by mistake.
 *
 * @param {Cluster} cluster with the demonstration data
 * @param {() => Promise<unknown>} pause comes before each change
 * @returns {Promise<number>} the last revision before the mistake
 */
export async function changeConfiguration(cluster, pause) {
  /** @type {typeof write} */
  const change = (...args) => pause().then(() => write(...args));
  await change(cluster, "bob", [["/config/checkout/database", database("checkout", 40)]]);
  await change(cluster, "alice", [["/config/cart/database", database("cart", 64, "db-2")]]);
  await pause();
  const { current } = await cluster.call("kvorum/v1/revisions");
  await cluster.deletePrefix("/config/search/", await cluster.authenticate("deploy-bot"));
  await change(cluster, "deploy-bot", [
    ["/config/checkout/database", database("checkout", 4, "db-staging")],
    ["/config/payments/database", database("payments", 4, "db-staging")],
    ["/config/payments/sandbox", "true"],
  ]);
  await change(cluster, "bob", [["/config/checkout/log-level", "debug"]]);
  await pause();
  return Number(current.revision);
}

/**
 * @param {Cluster} cluster
 * @param {string} user
 * @param {Iterable<[string, Data]>} entries
 */
async function write(cluster, user, entries) {
  const token = await cluster.authenticate(user);
  const puts = Array.from(entries, ([key, value]) => ({
    request_put: { key: base64(key), value: base64(value) },
  }));
  // Many keys are written in batches, and a few one by one, so that they have a history.
  const batchSize = puts.length > 30 ? 20 : 1;
  while (puts.length > 0) {
    await cluster.call("v3/kv/txn", { success: puts.splice(0, batchSize) }, token);
  }
}

/**
 * @param {string} service
 * @param {number} maxConnections
 */
function database(service, maxConnections, host = "db-1") {
  return json({
    host: `${host}.shop.example`,
    port: 5432,
    database: service,
    tls: true,
    pool: { min: 4, max: maxConnections, idleTimeout: "5m" },
  });
}

/** @returns {Generator<[string, Data]>} */
function* configuration() {
  for (const service of SERVICES) {
    yield [`/config/${service}/database`, database(service, 20)];
    yield [`/config/${service}/limits`, json({ requestsPerSecond: 500, burst: 100 })];
    yield [`/config/${service}/log-level`, "info"];
  }
  yield ["/config/gateway/routes.yaml", ROUTES];
  yield [
    "/assets/geoip.bin",
    Buffer.from(Array.from({ length: 24_000 }, (_, i) => (i * 131) % 251)),
  ];
}

/** @returns {Generator<[string, Data]>} */
function* kubernetesObjects() {
  for (const [namespace, replicas] of Object.entries({ production: 30, staging: 8 })) {
    for (const app of SERVICES) {
      const image = `images.shop.example/${app}:2.14.0`;
      yield [
        `/registry/deployments/${namespace}/${app}`,
        deployment(namespace, app, replicas, image),
      ];
      yield [
        `/registry/secrets/${namespace}/${app}`,
        secret(namespace, app, "not-a-real-password"),
      ];
      for (let i = 0; i < replicas; i++) {
        const name = `${app}-${(2_000_000 + i * 104_729).toString(36)}`;
        yield [`/registry/pods/${namespace}/${name}`, pod(namespace, name, app, image)];
      }
    }
  }
}

/** @returns {Generator<[string, Data]>} */
function* jobs() {
  for (const [queue, count] of Object.entries({ email: 160, invoices: 80, exports: 40 })) {
    for (let i = 0; i < count; i++) {
      yield [
        `/jobs/${queue}/${1000 + i}`,
        json({ order: 58_000 + i, state: "queued", attempts: 0 }),
      ];
    }
  }
}
