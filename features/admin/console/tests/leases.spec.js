import { once } from "node:events";
import { Agent, request } from "node:http";
import { json } from "node:stream/consumers";
import { base64 } from "./support/cluster.js";
import {
  expect,
  expectAccessible,
  expectFitsPhone,
  saveScreenshots,
  test,
} from "./support/fixtures.js";
import { HOSTILE_TEXT, hostileKey } from "./support/hostile.js";

/** @import { Page } from "@playwright/test" */
/** @import { Cluster } from "./support/cluster.js" */

/** @type {(page: Page, name: string) => import("@playwright/test").Locator} */
const rows = (page, name) => page.getByRole("table", { name }).locator("tbody tr");

/**
 * Grants a lease with the given ID, and returns that ID in decimal. By default, the connection is
 * then closed, so that the lease has no client.
 *
 * @param {Cluster} cluster
 * @param {bigint} id
 * @param {import("node:http").RequestOptions} options
 * @returns {Promise<string>}
 */
async function grant(cluster, id, options = { agent: false }) {
  const call = request(`${cluster.members[0].url}/v3/lease/grant`, { method: "POST", ...options });
  const [response] = await once(call.end(JSON.stringify({ ID: String(id), TTL: 600 })), "response");
  expect(response.statusCode).toBe(200);
  return /** @type {{ ID: string }} */ (await json(response)).ID;
}

/**
 * Writes the key twice, because a client first attaches it to a lease, and then detaches it.
 *
 * @type {(cluster: Cluster, holder: string, permits: number) => Promise<void>}
 */
async function putDurablePermit(cluster, holder, permits) {
  await cluster.put(`${holder}/694d8147df1dc4c8`, String(permits));
  await cluster.put(`${holder}/694d8147df1dc4c8`, String(permits));
}

/** @param {Page} page */
const confirmRevoke = (page) =>
  page.getByRole("dialog").getByRole("button", { name: "Revoke" }).click();

test("revoking the holder of a lock passes it to the next in the queue", async ({
  page,
  ui,
  cluster,
}) => {
  // They arrive in neither the order of their keys nor its reverse.
  const calls = [];
  for (const id of [0x7fffffffffffff01n, -0x3cn, 0x1an]) {
    const lease = await grant(cluster, id);
    calls.push(
      cluster.call("v3/lock/lock", { name: base64("jobs/nightly"), lease }).catch(() => {}),
    );
    await expect.poll(() => cluster.get(`jobs/nightly/${id.toString(16)}`)).toBeDefined();
  }
  await ui.open("leases");
  await expect(rows(page, "Queues by name")).toHaveText([/jobs\/nightlyLock7fffffffffffff012/]);
  await page.getByRole("link", { name: "jobs/nightly", exact: true }).click();
  await expect(rows(page, "Contenders")).toHaveText([
    /Holder7fffffffffffff01/,
    /Waiting #1-3c/,
    /Waiting #21a/,
  ]);
  await expectAccessible(page);
  await expectFitsPhone(page);
  await saveScreenshots(page, "lock");

  await page.getByRole("button", { name: "Revoke lease 7fffffffffffff01" }).click();
  await expect(page.getByRole("dialog")).toContainText("This deletes 1 key.");
  await confirmRevoke(page);

  await expect(rows(page, "Contenders")).toHaveText([/Holder-3c/, /Waiting #11a/]);
  expect((await calls[1]).key).toBe(base64("jobs/nightly/-3c"));
});

test("a lock shows the client that holds it", async ({ page, ui, cluster }) => {
  const agent = new Agent({ keepAlive: true });
  const lease = await grant(cluster, 0x2an, { agent, headers: { "User-Agent": "<b>billing</b>" } });
  await cluster.call("v3/lock/lock", { name: base64("jobs/nightly"), lease });
  const client = /127\.0\.0\.1:\d+ <b>billing<\/b>/;

  await ui.open("leases");

  await expect(rows(page, "Queues by name")).toHaveText([client]);
  await page.getByRole("link", { name: "jobs/nightly", exact: true }).click();
  await expect(rows(page, "Contenders")).toHaveText([client]);
  await expectAccessible(page);
  await saveScreenshots(page, "lock-client");
  await rows(page, "Contenders").getByRole("link", { name: "127.0.0.1" }).click();
  await expect(page.getByRole("dialog")).toContainText("<b>billing</b>");
  await ui.open("leases?lease=2a");
  await expect(page.locator(".stats")).toContainText("<b>billing</b>");
  await expectFitsPhone(page);
  agent.destroy();
});

test("a question about a lease closes when the key moves to another", async ({
  page,
  ui,
  cluster,
}) => {
  const key = "jobs/694d8147df1dc4c8";
  await cluster.put(key, "", { lease: await grant(cluster, 0x694d8147df1dc4c8n) });
  await ui.open("leases?queue=jobs/");
  await page.getByRole("button", { name: "Revoke lease 694d8147df1dc4c8" }).click();
  await expect(page.getByRole("dialog")).toContainText("This deletes 1 key.");

  await cluster.put(key, "", { lease: await grant(cluster, 2n) });

  await expect(page.getByRole("dialog")).toBeHidden();
  await expect(page.getByRole("button", { name: "Revoke lease 2" })).toBeVisible();
});

test("elections and semaphores are told apart, with their holders", async ({
  page,
  ui,
  cluster,
}) => {
  for (const id of [1n, 2n, 3n]) {
    const lease = await grant(cluster, id);
    await cluster.put(`exports/${id}`, "2", { lease });
    await cluster.put(hostileKey("z", `/${id}`), `<b>node-${id}</b>`, { lease });
  }
  await putDurablePermit(cluster, "restarts/replica-1", 1);
  await cluster.put("restarts/replica-2/1", "1", { lease: "1" });
  await cluster.put("restarts/replica-3/2", "1", { lease: "2" });

  await ui.open("leases");

  await expect(rows(page, "Queues by name")).toHaveText([
    "exportsSemaphore or electionIf a semaphore, 2 of 2 permits taken1",
    "restartsSemaphore1 of 1 permit taken2",
    `z${HOSTILE_TEXT}Election<b>node-1</b>2`,
  ]);
  await expect(rows(page, "Leases by ID")).toHaveCount(3);
  await expectAccessible(page);
  await expectFitsPhone(page);
  await saveScreenshots(page, "leases");
  await page.getByRole("link", { name: "exports", exact: true }).click();
  await expect(rows(page, "Contenders")).toHaveText([/^Holder/, /^Holder/, /^Waiting #1/]);
  await page.goBack();
  await page.getByRole("link", { name: HOSTILE_TEXT }).click();
  await expect(rows(page, "Contenders").first()).toContainText("Leader<b>node-1</b>");
  await ui.open("leases?queue=restarts/replica-3/");
  await expect(rows(page, "Contenders")).toHaveText([
    /^Holderreplica-1.*none/,
    /replica-2/,
    /^Waiting #2replica-3/,
  ]);
});

test("a durable semaphore shows its holder, however its waiters are named", async ({
  page,
  ui,
  cluster,
}) => {
  const lease = await grant(cluster, 0x1an);
  await putDurablePermit(cluster, "alone/replica-9", 1);
  await putDurablePermit(cluster, "restarts/replica-1", 1);
  await cluster.put("restarts/replica-2/1a", "1", { lease });
  await cluster.put("restarts/replica-2/1a-1", "1", { lease });

  await ui.open("leases");

  await expect(rows(page, "Queues by name")).toHaveText(["restartsSemaphore1 of 1 permit taken2"]);
  await page.getByRole("link", { name: "restarts", exact: true }).click();
  await expect(rows(page, "Contenders")).toHaveText([
    /^Holderreplica-1/,
    /^Waiting #1replica-2\/1a/,
    /^Waiting #2replica-2\/1a-1/,
  ]);
  await page.goBack();
  await page.getByRole("button", { name: "Find keys without a lease" }).click();
  await expect(
    page.getByRole("list", { name: "durable permits" }).getByRole("listitem"),
  ).toHaveText(["alone: 1 permit", "restarts: 1 permit"]);
  await expectAccessible(page);
  await page.getByRole("link", { name: "alone" }).click();
  await expect(rows(page, "Contenders")).toHaveText([/^Holderreplica-9/]);
});

test("a queue whose keys are ambiguous claims no more than they show", async ({
  page,
  ui,
  cluster,
}) => {
  const lease = await grant(cluster, 0x1an);
  await cluster.put("blocked/config", "x");
  await cluster.put("blocked/1a", "", { lease });
  for (const [i, value] of ["3", "3", "4"].entries()) {
    await cluster.put(`numbered/1a-${i}`, value, { lease });
  }
  await cluster.put("port/1a", "8080", { lease });

  await ui.open("leases");

  await expect(rows(page, "Queues by name")).toHaveText([
    "blockedLockUncertain0",
    "numberedElection32",
    "portSemaphore or election1a0",
  ]);
  await page.getByRole("link", { name: "blocked", exact: true }).click();
  await expect(rows(page, "Contenders")).toHaveText([/^Not a contender/, /^Holder or blocked/]);
  await expect(page.getByText("other clients wait until it is deleted")).toBeVisible();
  await expectAccessible(page);
  await expectFitsPhone(page);
  await saveScreenshots(page, "lock-uncertain");
});

test("a lease counts down, lists some of its keys, and is revoked only after asking", async ({
  page,
  ui,
  cluster,
}) => {
  for (let id = 1n; id <= 20n; id++) {
    await grant(cluster, id);
  }
  await cluster.putMany(1200, (i) => `pods/${i}`, {
    lease: await grant(cluster, -0x7fffffffffffff01n),
  });
  await ui.open("leases");
  await expect(rows(page, "Leases by ID")).toHaveCount(20);
  await page.getByRole("link", { name: "Next page" }).click();
  await expect(rows(page, "Leases by ID")).toHaveText([/-7fffffffffffff01pods\/01,200/]);

  await page.getByRole("textbox", { name: "Lease ID" }).fill("80000000000000ff");
  await page.keyboard.press("Enter");
  await expect(page.getByText("The first 100 of 1,200")).toBeVisible();
  const remaining = await page.getByRole("timer").innerText();
  await expect(page.getByRole("timer")).not.toHaveText(remaining, { timeout: 8000 }); // before the next reading
  await page.getByLabel("Key prefix").fill("pods/119");
  await page.keyboard.press("Enter");
  await expect(rows(page, "Keys of the lease")).toHaveCount(11);

  await page.getByRole("button", { name: "Revoke lease" }).click();
  await expect(page.getByRole("dialog")).toContainText("This deletes 1,200 keys.");
  await saveScreenshots(page, "revoke");
  await page.keyboard.press("Escape");
  expect(await cluster.get("pods/0")).toBeDefined();
  await page.getByRole("button", { name: "Revoke lease" }).click();
  await confirmRevoke(page);
  await expect(page.getByText("No such lease")).toBeVisible();
  expect(await cluster.get("pods/0")).toBeUndefined();
});

test("a user with one prefix sees only its leases, and cannot revoke a shared one", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.put("bob/lock/1", "", { lease: await grant(cluster, 1n) });
  await cluster.put("secret/lock/1", "", { lease: "1" });
  await cluster.put("secret/other", "", { lease: await grant(cluster, 2n) });
  await cluster.addUser("bob", { "bob/": "READWRITE" });
  await cluster.enableAuth();

  await ui.open("leases", { user: "bob" });

  await expect(rows(page, "Queues by name")).toHaveText([/^bob\/lockLock/]);
  await expect(rows(page, "Leases by ID")).toHaveText([/^1bob\/lock\/11\+/]);
  await expect(page.getByRole("button", { name: "Revoke lease 1" })).toBeDisabled();
  await ui.open("leases?prefix=bob/"); // The other key might now be one of this user's own.
  await page.getByRole("button", { name: "Revoke lease 1" }).click();
  await expect(page.getByRole("dialog")).toContainText("This deletes more than 1 key.");
  ui.expectError(/403/);
  await confirmRevoke(page);
  await expect(page.getByRole("alert")).toContainText("Permission denied");
  await ui.open("leases?queue=secret/lock/");
  await expect(page.getByText("you must be allowed to read all of its keys")).toBeVisible();
});

test("a lock names its holder, and an orphaned key can be found and deleted", async ({
  page,
  ui,
  cluster,
}) => {
  const lease = await grant(cluster, 1n);
  await cluster.addUser("alice", { "locks/": "READWRITE" });
  await cluster.enableAuth();
  const token = await cluster.authenticate("alice");
  await cluster.put("locks/held/1", "", { lease, token });
  await cluster.put("locks/stuck/694d8147df1dc4c8", "");
  await ui.open("leases", { user: "root" });
  await expect(rows(page, "Queues by name")).toHaveText([/locks\/heldLockalice · 1/]);
  await expect(rows(page, "Leases by ID")).toHaveText([/alice/]);

  await page.getByRole("button", { name: "Find keys without a lease" }).click();
  await expect(page.getByRole("list", { name: "orphaned keys" })).toHaveText("locks/stuck: 1 key");
  await expectAccessible(page);
  await saveScreenshots(page, "orphans");
  await page.getByRole("link", { name: "locks/stuck" }).click();
  await expect(rows(page, "Contenders")).toHaveText([/Orphaned/]);
  await page.getByRole("button", { name: "Delete" }).click();
  await page.getByRole("button", { name: "Delete 1 key" }).click();

  await expect(page.getByText("Nobody holds it")).toBeVisible();
});

test("more contenders, keys, and orphans than are shown at first lead to the rest", async ({
  page,
  ui,
  cluster,
}) => {
  const lease = await grant(cluster, 1n);
  await cluster.putMany(27, (i) => `queue/1-${i}`, { lease });
  await cluster.putMany(80, (i) => `other/${i}`, { lease });
  // Their names do not fit in one response.
  await cluster.putMany(22, (i) => `stuck/${i}${"x".repeat(20_000)}/694d8147df1dc4c8`);
  const more = page.getByRole("button", { name: "Show more" });

  await ui.open("leases?queue=queue/");
  await more.click();
  await expect(rows(page, "Contenders")).toHaveCount(27);

  await ui.open("leases");
  await page.getByRole("button", { name: "Find keys without a lease" }).click();
  await more.click();
  await expect(page.getByRole("list", { name: "orphaned keys" }).getByRole("link")).toHaveCount(22);

  await page.getByRole("button", { name: "Revoke lease" }).click();
  await page.getByRole("link", { name: "102 more" }).click();
  await more.click();
  await expect(rows(page, "Keys of the lease")).toHaveCount(107);
});

test("a reader is not offered Revoke, whether or not the page lists the lease's keys", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.put("app/session", "", { lease: await grant(cluster, 1n) });
  await cluster.put("secret/session", "", { lease: await grant(cluster, 2n) });
  await cluster.addUser("bob", { "app/": "READ" });
  await cluster.enableAuth();

  await ui.open("leases?lease=1", { user: "bob" });

  await expect(page.getByRole("button", { name: "Revoke lease 1" })).toBeDisabled();
  await ui.open("leases?lease=2");
  await expect(page.getByRole("button", { name: "Revoke lease 2" })).toBeDisabled();
  await ui.open("leases?lease=1&prefix=app/other");
  await expect(page.getByRole("button", { name: "Revoke lease 1" })).toBeDisabled();
});

test("a user may revoke a lease whose keys it can write but not read", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.put("inbox/session", "", { lease: await grant(cluster, 1n) });
  await cluster.addUser("bob", { "app/": "READ", "inbox/": "WRITE" });
  await cluster.enableAuth();
  await ui.open("leases?lease=1", { user: "bob" });

  await page.getByRole("button", { name: "Revoke lease 1" }).click();
  await confirmRevoke(page);

  await expect(page.getByText("No such lease")).toBeVisible();
});
