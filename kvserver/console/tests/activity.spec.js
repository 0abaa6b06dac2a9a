import {
  expect,
  expectAccessible,
  expectFitsPhone,
  saveScreenshots,
  test,
} from "./support/fixtures.js";
import { HOSTILE_TEXT, hostileKey } from "./support/hostile.js";

/** @param {import("@playwright/test").Page} page */
const changes = (page) => page.getByRole("table", { name: "Recent changes" }).locator("tbody tr");

test("the tail shows each kind of change under a prefix, with its author", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.addUser("alice", { "tail/": "READWRITE" });
  await cluster.enableAuth();
  await ui.open("activity?prefix=tail/", { user: "root" });
  await expect(page.getByText("No recent changes")).toBeVisible();

  await cluster.put("tail/config", "1");
  await cluster.put("tail/config", "x".repeat(1 << 20), {
    token: await cluster.authenticate("alice"),
  });
  await cluster.put("elsewhere", "1");
  await cluster.deletePrefix("tail/config");
  await cluster.put(hostileKey("tail/"), "");
  await cluster.put(`tail/${"long".repeat(25_000)}`, "");
  await cluster.put("tail/session", "", { lease: await cluster.grantLease(1) });

  await expect(changes(page)).toContainText([
    /Expired.*tail\/session.*lease expiry/,
    /Created.*tail\/session/,
    /tail\/long.*….*long/,
    HOSTILE_TEXT,
    /Deleted.*tail\/config.*root/,
    /Updated.*tail\/config.*alice.*1 MiB/,
    /Created.*tail\/config.*root.*1 B/,
  ]);
  await expect(changes(page)).toHaveCount(7);
  await expect(page.getByRole("link", { name: HOSTILE_TEXT })).toHaveAttribute(
    "href",
    /^#\/keys\?key=tail\/%3Cimg.*%FF&/,
  );
  await expect(async () => {
    await cluster.put("busy/17", "");
    await expect(page.getByRole("table", { name: "Load by prefix" })).toContainText("busy/", {
      timeout: 500,
    });
  }).toPass();
  await expect(page.getByRole("table", { name: "Load by client" })).toContainText("root@127.0.0.1");
  await expectAccessible(page);
  await expectFitsPhone(page);
  await saveScreenshots(page, "activity");
});

test("the tail marks what it skipped or lost to a compaction, and keeps few rows", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.put("burst/first", "");
  await ui.open("activity?prefix=burst/");
  await expect(changes(page)).toHaveCount(1);

  await page.getByRole("button", { name: "Pause" }).click();
  await expect(page.getByText("Paused")).toBeVisible();
  await cluster.put("burst/lost", "");
  await cluster.call("v3/kv/compaction", { revision: await cluster.put("elsewhere", "") });
  await cluster.putMany(100, (i) => `burst/${i}`);
  await page.getByRole("button", { name: "Resume" }).click();

  await expect(changes(page)).toHaveCount(53);
  await expect(changes(page)).toContainText([
    "burst/99",
    "burst/50",
    "too many to show",
    "were compacted",
    "burst/first",
  ]);
  for (const round of ["a", "b", "c"]) {
    await cluster.putMany(100, (i) => `burst/${round}${i}`);
    await expect(changes(page).first()).toContainText(`burst/${round}99`);
  }
  await expect(changes(page)).toHaveCount(200);
});

test("a user with one prefix sees only its changes, and no rankings", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.addUser("bob", { "bob/": "READ" });
  await cluster.enableAuth();
  await cluster.put("bob/visible", "");
  await cluster.put("secret/hidden", "");

  await ui.open("activity", { user: "bob" });

  await expect(changes(page)).toHaveText([/bob\/visible/]);
  await expect(page.getByText("Only users with the root role")).toBeVisible();
  ui.expectError(/403.*history/);
  await page.getByLabel("Key prefix").fill("secret/");
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(/prefix=secret\/$/);
  await expect(page.getByText("Permission denied")).toBeVisible();
});
