import { once } from "node:events";
import { Agent, request } from "node:http";
import { prefixRange } from "./support/cluster.js";
import { expect, expectAccessible, expectFitsPhone, test } from "./support/fixtures.js";

/**
 * Watches a prefix over a connection of its own, and does not read the events.
 *
 * @param {{ url: string }} member
 * @param {string} prefix
 * @param {string} userAgent
 * @returns {Promise<import("node:http").IncomingMessage>}
 */
async function watch(member, prefix, userAgent) {
  const call = request(`${member.url}/v3/watch`, {
    method: "POST",
    agent: false,
    headers: { "User-Agent": userAgent },
  });
  const [response] = await once(
    call.end(JSON.stringify({ create_request: prefixRange(prefix) })),
    "response",
  );
  return response.on("error", () => {});
}

test("a client of another member is listed with its watch, and is disconnected after a confirmation", async ({
  page,
  ui,
  cluster,
}) => {
  const events = (await watch(cluster.members[2], "/app/<i>/", "<b>billing</b>")).resume();
  await ui.open("clients");
  const row = page.getByRole("row", { name: "<b>billing</b>" });
  await expect(row).toContainText("m3");
  await expectAccessible(page);
  await expectFitsPhone(page);

  await page.getByRole("searchbox").fill("billing");
  await expect(page.getByRole("row")).toHaveCount(2);
  await row.getByRole("link").press("Enter");
  await page.reload();
  const dialog = page.getByRole("dialog");
  await expect(dialog).toContainText("/app/<i>/ prefix");
  await dialog.getByRole("button", { name: "Disconnect" }).click();
  await expect(dialog).toContainText("This cancels its calls and 1 watch.");
  await expectAccessible(page);
  await page.keyboard.press("Escape");
  await expect(dialog).toContainText("User agent");
  await dialog.getByRole("button", { name: "Disconnect" }).click();
  await expect(dialog).toContainText("This cancels");
  expect(events.destroyed).toBe(false);

  await dialog.getByRole("button", { name: "Disconnect" }).click();

  await expect.poll(() => events.destroyed).toBe(true);
  await expect(dialog).toBeHidden();
  await expect(page.getByText("No connection matches")).toBeVisible();
});

test("a watch that falls behind is listed first, with its lag", async ({ page, ui, cluster }) => {
  const events = await watch(cluster.members[0], "/app/", "stalled");
  // Large values fill the socket's buffers, and the revisions after them cannot be sent.
  for (let i = 0; i < 12; i++) {
    await cluster.put("/app/large", Buffer.alloc(1_000_000));
  }
  await Promise.all(Array.from({ length: 110 }, () => cluster.put("/app/small", "")));

  await ui.open("clients");

  await expect(page.getByRole("row").nth(1)).toContainText(/stalled.*1\d\d behind/);
  events.destroy();
});

test("the connections of one client share a row, which leads to them", async ({
  page,
  ui,
  cluster,
}) => {
  const watches = await Promise.all(
    cluster.members.map((member) => watch(member, "/app/", "api-server")),
  );
  await ui.open("clients");
  const rows = page.getByRole("row", { name: "api-server" });
  await expect(rows).toHaveText([/3 connections.*m1, m2, m3.*3$/]);

  await rows.getByRole("link").click();

  await expect(rows).toHaveCount(3);
  await expect(page.getByRole("row")).toHaveCount(4);
  watches.forEach((events) => events.destroy());
});

test("a watch that is stuck a few large revisions behind is marked", async ({
  page,
  ui,
  cluster,
}) => {
  const events = await watch(cluster.members[0], "/app/", "stalled");
  for (let i = 0; i < 20; i++) {
    await cluster.put("/app/large", Buffer.alloc(1_000_000));
  }

  await ui.open("clients");

  await expect(page.getByRole("row").nth(1)).toContainText(/stalled\D.*\d behind/);
  events.destroy();
});

test("among more clients than a member lists at once, the writer is shown and none is missing", async ({
  page,
  ui,
  cluster,
}) => {
  const [member] = cluster.members;
  const agents = Array.from({ length: 1051 }, () => new Agent({ keepAlive: true }));
  try {
    for (const [i, agent] of agents.slice(1).entries()) {
      await member.callAs(
        `idle-${i}`,
        "v3/kv/range",
        { key: btoa("k"), serializable: true },
        agent,
      );
    }
    await member.callAs("writer", "v3/kv/put", { key: btoa("w") }, agents[0]);
    await ui.open("clients");

    await expect(page.locator("tbody tr", { hasText: "writer" })).toBeVisible();
    await page.getByRole("searchbox").fill("idle-");
    await expect(page.getByText("200 of 1,050 clients")).toBeVisible();
    await page.getByRole("button", { name: "Show more" }).click();
    await expect(page.locator("tbody tr")).toHaveCount(400);
  } finally {
    agents.forEach((agent) => agent.destroy());
  }
});

test("a connection with more leases or a longer range than a member reports says so", async ({
  page,
  ui,
  cluster,
}) => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  for (let i = 0; i < 12; i++) {
    await cluster.members[0].callAs("tenant", "v3/lease/grant", { TTL: 600 }, agent);
  }
  const events = await watch(cluster.members[0], `/${"я".repeat(100)}/`, "long-watch");
  await ui.open("clients");

  const row = page.getByRole("row", { name: "tenant" });
  await expect(row).toContainText("10+");
  await row.getByRole("link").click();
  await expect(page.getByRole("dialog").getByRole("link", { name: "all leases" })).toBeVisible();
  await page.keyboard.press("Escape");
  await page.getByRole("row", { name: "long-watch" }).getByRole("link").click();
  await expect(page.getByRole("dialog")).toContainText(/a range that starts with \/я+…/);
  agent.destroy();
  events.destroy();
});
