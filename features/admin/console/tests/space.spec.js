import {
  expect,
  expectAccessible,
  expectFitsPhone,
  saveScreenshots,
  test,
} from "./support/fixtures.js";
import { HOSTILE_TEXT, hostileKey } from "./support/hostile.js";

/** @import { Page } from "@playwright/test" */

/** @param {Page} page */
const rows = (page) => page.getByRole("table", { name: "Largest children" }).locator("tbody tr");

/** @type {(page: Page, name: string) => import("@playwright/test").Locator} */
const tile = (page, name) => page.locator(".treemap a").filter({ hasText: name });

/** @type {(page: Page, name: string) => Promise<number>} */
async function area(page, name) {
  const box = await tile(page, name).boundingBox();
  return box ? box.width * box.height : 0;
}

test("the treemap is in proportion, and leads down into a prefix and back", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.putMany(3, (i) => `blobs/v${i}/data`, { value: "x".repeat(100_000) });
  await cluster.putMany(100, (i) => `events/${i % 4}/${i}`, { value: "x".repeat(1000) });
  await cluster.put(hostileKey("", "/child"), "x".repeat(50_000));
  await cluster.put("long".repeat(5000), "");

  await ui.open("space");

  await expect(rows(page)).toContainText([/blobs\/3293 KiB/, /events\/100/, HOSTILE_TEXT, "…"]);
  await expect(page.locator(".stats")).toContainText(/Live data.*105 keys.*History.*Quota.*used/);
  expect((await area(page, "blobs/")) / (await area(page, "events/"))).toBeCloseTo(3, 0);
  await expectAccessible(page);
  await expectFitsPhone(page);
  await saveScreenshots(page, "space");

  await tile(page, "v1/").click();
  await expect(rows(page)).toHaveCount(1);
  await expect(rows(page).getByRole("link")).toHaveAttribute("href", "#/keys?key=blobs/v1/data");
  await page.getByRole("link", { name: "All keys" }).click();
  await page.getByRole("button", { name: "By key count" }).click();
  await expect(rows(page).first()).toContainText("events/");
  await rows(page).getByRole("link", { name: HOSTILE_TEXT }).press("Enter");
  await page.reload();
  await expect(rows(page)).toHaveText([/child1.*100%/]);
  await expect(page.getByRole("button", { name: "By key count" })).toHaveAttribute(
    "aria-pressed",
    "true",
  );
});

test("a huge directory says what was not examined, until it is", async ({ page, ui, cluster }) => {
  await cluster.putMany(20_100, (i) => `flat/${i}`);
  await cluster.put("flat/zzz", "x".repeat(100_000));

  await ui.open("space?prefix=flat/");

  await expect(page.getByText("Only the first 20,000 children were examined")).toBeVisible();
  await expect(rows(page)).toContainText([/19,960 others/, /Not examined101/]);
  await expect(rows(page)).toHaveCount(42);
  await saveScreenshots(page, "space-huge");
  await page.getByRole("link", { name: "Examine all" }).click();
  await expect(rows(page).first()).toContainText("zzz");
  await expect(rows(page).last()).toContainText("20,061 others");
  await expect(page.getByText("Only the first")).toBeHidden();
});

test("a user with one prefix sees only its space", async ({ page, ui, cluster }) => {
  await cluster.addUser("bob", { "bob/": "READ" });
  await cluster.enableAuth();
  await cluster.put("bob/a", "12345");
  await cluster.put("secret/a", "12345");

  await ui.open("space", { user: "bob" });

  await expect(rows(page)).toHaveText([/bob\/a110 B100%/]);
  await expect(page.getByText("Quota")).toBeHidden();
  await ui.open("space?prefix=bob/none/");
  await expect(page.getByText("No keys have this prefix")).toBeVisible();
  ui.expectError(/403.*list/);
  await ui.open("space?prefix=secret/");
  await expect(page.getByText("Permission denied")).toBeVisible();
});

test("history is shown by prefix and by writer, however few keys cause it", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.compact(await cluster.put("/jobs/1", "x".repeat(200_000)));
  await cluster.addUser("alice", { "/cache/": "READWRITE" });
  await cluster.enableAuth();
  const token = await cluster.authenticate("alice");
  for (let i = 0; i < 20; i++) {
    await cluster.put(`/cache/${i % 2}`, "x".repeat(10_000), { token });
    await cluster.put("/jobs/2", "x".repeat(2000));
  }

  await ui.open("space", { user: "root" });

  const first = (/** @type {string} */ name) =>
    page.getByRole("table", { name }).locator("tbody tr").first();
  await expect(first("History by prefix")).toContainText("/cache/");
  await expect(first("History by writer")).toContainText("alice");
  await expect(rows(page).first()).toContainText("/jobs/");
  await expect(page.locator(".stats")).toContainText(/Undo reaches back(To the start|\d+[smh])/);
  await saveScreenshots(page, "space-history");
});

test("the age of the undo window is that of its first change, as on the overview", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.compact(await cluster.put("/old", ""), { purge: true });
  const idleSince = Date.now();
  // The oldest revision must be seconds older than the first change after it.
  await expect.poll(() => Date.now() - idleSince).toBeGreaterThan(1500);
  const first = await cluster.put("/new", "");
  const { revisions } = await cluster.call("kvorum/v1/revisions", {
    selectors: [{ revision: first }],
  });
  await page.route("**/doctor", async (route) => {
    const json = await (await route.fetch()).json();
    await route.fulfill({
      json: { ...json, time_millis: Number(revisions[0].time_millis) + 600_000 },
    });
  });

  await ui.open("space");

  await expect(page.locator(".stats")).toContainText("Undo reaches back10mTo revision");
  await page.unrouteAll({ behavior: "wait" });
});

test("more sources of history and children than are shown lead to the rest", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.compact(await cluster.put("/h/0", ""));
  for (let round = 0; round < 2; round++) {
    await cluster.putMany(8, (i) => `/h/${i}`, { value: "x".repeat(50_000) });
  }
  await cluster.putMany(42, (i) => `/h/small-${i}`);
  await ui.open("space?prefix=/h/");
  const history = page.getByRole("region", { name: "History by prefix" });

  await history.getByRole("button", { name: "Show more" }).click();
  await expect(history.locator("tbody tr")).toHaveCount(8);
  await rows(page).getByRole("link", { name: "10 others" }).click();

  await expect(page).toHaveURL(/#\/keys\?prefix=\/h\/$/);
});

test("more sources of history than the server ranks are admitted", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.compact(await cluster.put("/h/0", ""));
  for (let round = 0; round < 2; round++) {
    await cluster.putMany(120, (i) => `/h/${i}`, { value: "x".repeat(5000) });
  }

  await ui.open("space?prefix=/h/");

  await expect(page.getByRole("region", { name: "History by prefix" })).toContainText(
    "Only the 100 largest are ranked.",
  );
});
