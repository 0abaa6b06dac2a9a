import {
  expect,
  expectAccessible,
  expectFitsPhone,
  saveScreenshots,
  test,
} from "./support/fixtures.js";
import { button, putAll, row } from "./support/keys.js";

/** @import { Page } from "@playwright/test" */
/** @import { Cluster } from "./support/cluster.js" */

/** @param {Page} page */
const result = (page) => page.getByRole("region", { name: "Rollback" });

/**
 * Changes, deletes, and adds a key under `/app/`, and changes one outside it.
 *
 * @param {Cluster} cluster
 * @returns {Promise<number>} the revision before that
 */
async function makeMistake(cluster) {
  const good = { "/app/port": "80", "/app/<b>gone": "<i>old", "/app/same": "", "/web/port": "80" };
  const revision = await putAll(cluster, good);
  await cluster.deletePrefix("/app/<b>");
  await putAll(cluster, { "/app/port": "0", "/app/new": "", "/web/port": "443" });
  return revision;
}

test("the slider moves the tree, and shows what has happened since", async ({
  page,
  ui,
  cluster,
}) => {
  const revision = await makeMistake(cluster);
  await ui.open("time-travel?prefix=/app/");
  await expect(row(page, "new")).toBeVisible();

  await page.getByRole("slider").press("ArrowLeft");
  await page.getByRole("slider").press("ArrowLeft");

  await expect(page).toHaveURL(new RegExp(`revision=${revision}$`));
  await expect(page.getByRole("slider")).toHaveAttribute("aria-valuetext", /\d\d:\d\d:\d\d$/);
  await expect(row(page, "<b>gone")).toContainText("deleted");
  await expect(row(page, "new")).toBeHidden();
  const differences = page.getByRole("table", { name: "Differences" }).getByRole("link");
  await expect(differences).toHaveText(["<b>gone", "new", "port"]);
  await expectAccessible(page);
  await expectFitsPhone(page);

  await button(page, "Deleted 1").click();
  await expect(differences).toHaveText(["<b>gone"]);
  await differences.click();
  await expect(page.getByText("This key has since been deleted")).toBeVisible();
  await expect(page.locator("del")).toHaveText("<i>old");

  await row(page, "port").click();
  await expect(page.getByRole("group", { name: "Content" })).toHaveText("80");
  await button(page, "Now").click();
  await expect(page.getByRole("group", { name: "Content" })).toHaveText("0");

  await page.getByLabel("Time", { exact: true }).fill("2099-01-01T00:00");
  await button(page, "Go").click();
  await expect(page).toHaveURL(new RegExp(`revision=${revision + 2}$`));
});

test("a rollback does what its preview shows", async ({ page, ui, cluster }) => {
  const revision = await makeMistake(cluster);
  await cluster.put("/app/lock", "", { lease: await cluster.grantLease(600) });
  await ui.open(`time-travel?prefix=/app/&revision=${revision}`);

  await button(page, "Roll back").click();
  await expect(page.getByRole("dialog")).toContainText("Atomic: this is one transaction");
  await expect(page.getByRole("dialog")).toContainText("Skipped, leased1");
  await expectAccessible(page);
  await cluster.put("/app/later", "kept");
  await button(page, "Roll back 3 keys").click();

  await expect(result(page)).toContainText("Rolled back 3 keys.");
  await expect(page.getByRole("table").getByRole("link")).toHaveText(["later", "lock"]);
  expect(String(await cluster.get("/app/port"))).toBe("80");
  expect(String(await cluster.get("/web/port"))).toBe("443");
});

test("an atomic rollback writes nothing if a key changes after the preview", async ({
  page,
  ui,
  cluster,
}) => {
  await ui.open(`time-travel?prefix=/app/&revision=${await makeMistake(cluster)}`);
  await button(page, "Roll back").click();
  await expect(button(page, "Roll back 3 keys")).toBeVisible();

  await cluster.put("/app/port", "8080");
  await button(page, "Roll back 3 keys").click();

  await expect(result(page)).toContainText("Nothing was written, because 1 key changed");
  await expect(page.getByRole("list", { name: "Conflicts" })).toContainText("/app/port");
  expect(await cluster.get("/app/<b>gone")).toBeUndefined();
});

test("a large rollback is not atomic, and resumes after a lost connection", async ({
  page,
  ui,
  cluster,
}) => {
  const keys = Array.from({ length: 300 }, (_, i) => [`/n/${i}`, "v"]);
  const revision = await putAll(cluster, Object.fromEntries(keys));
  await cluster.deletePrefix("/n/");
  await ui.open(`time-travel?prefix=/n/&revision=${revision}`);
  await button(page, "Roll back").click();
  await expect(page.getByRole("dialog")).toContainText("Not atomic");
  ui.expectOutage();
  await page.route("**/rollback", (route) => route.abort(), { times: 1 });

  await button(page, "Roll back 300 keys").click();
  await expect(result(page)).toContainText("the outcome of the last transactions is unknown");
  await button(page, "Resume").click();

  await expect(result(page)).toContainText("Rolled back 300 keys.");
  await expect(page.getByText("No differences since this revision")).toBeVisible();
});

test("a resumed rollback does not deny what the first attempt wrote", async ({
  page,
  ui,
  cluster,
}) => {
  await ui.open(`time-travel?prefix=/app/&revision=${await makeMistake(cluster)}`);
  await button(page, "Roll back").click();
  await expect(button(page, "Roll back 3 keys")).toBeVisible();
  ui.expectOutage();
  await page.route("**/rollback", (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await button(page, "Roll back 3 keys").click();
  await expect(button(page, "Resume")).toBeVisible();

  await cluster.put("/app/port", "8080");
  await button(page, "Resume").click();

  await expect(result(page)).toContainText("Nothing more was written, because 1 key changed");
  await expect(result(page)).toContainText("The figures leave out");
  expect(String(await cluster.get("/app/<b>gone"))).toBe("<i>old");
  expect(String(await cluster.get("/app/port"))).toBe("8080");
});

test("a question about a rollback closes when the revision changes", async ({
  page,
  ui,
  cluster,
}) => {
  const revision = await makeMistake(cluster);
  await ui.open(`time-travel?prefix=/app/&revision=${revision}`);
  await button(page, "Roll back").click();
  await expect(button(page, "Roll back 3 keys")).toBeVisible();

  // The Back button can do this, and so can the page that opened the console.
  await ui.open(`time-travel?prefix=/app/&revision=${revision - 1}`);

  await expect(page.getByRole("dialog")).toBeHidden();
});

test("a user who may only read one prefix has nothing to roll back", async ({
  page,
  ui,
  cluster,
}) => {
  const revision = await makeMistake(cluster);
  await cluster.addUser("bob", { "/web/": "READ" });
  await cluster.enableAuth();
  await ui.open(`time-travel?revision=${revision}`, { user: "bob" });

  await expect(page.getByRole("table").getByRole("link")).toHaveText(["/web/port"]);
  await expect(row(page, "web/")).toBeVisible();
  await expect(row(page, "app/")).toBeHidden();
  await expect(button(page, "Roll back")).toBeDisabled();
});

test("a purge that overtakes the view offers the oldest revision", async ({
  page,
  ui,
  cluster,
}) => {
  const revision = await makeMistake(cluster);
  await ui.open(`time-travel?prefix=/app/&revision=${revision}`);
  await expect(row(page, "<b>gone")).toContainText("deleted");
  ui.expectError(/400.*revisions/);

  await cluster.compact(revision + 1, { purge: true });

  await expect(page.getByText("is no longer available")).toBeVisible();
  await page.getByRole("link", { name: "Go to the oldest revision" }).click();
  await expect(page.getByRole("table").getByRole("link")).toHaveText(["new", "port"]);
  await expect(row(page, "port")).toContainText("changed");
});

test("the slider marks changes, and a mark leads to just before its change", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.compact(await cluster.put("/marks/a", ""), { purge: true });
  await cluster.put("/marks/b", "");
  const before = await cluster.put("/elsewhere", "");
  await cluster.deletePrefix("/marks/");
  await cluster.compact(await cluster.put("/elsewhere", ""));
  await ui.open("time-travel?prefix=/marks/");
  await expect(page.locator(".change-marks span")).toHaveCount(2);
  await expect(page.getByText(/Undo reaches back to revision/)).toBeVisible();

  await page.getByTitle(/^2 changes at/).click();

  await expect(page).toHaveURL(new RegExp(`revision=${before}$`));
  await expect(row(page, "b")).toContainText("deleted");
});

test("a preview lists a delete with its author before hundreds of restores", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.addUser("alice", { "/n/": "READWRITE" });
  await cluster.enableAuth();
  await cluster.putMany(199, (i) => `/n/${i}`);
  const revision = await cluster.put("/n/199", "");
  await cluster.deletePrefix("/n/");
  await cluster.put("/n/new", "", { token: await cluster.authenticate("alice") });
  await ui.open(`time-travel?prefix=/n/&revision=${revision}`, { user: "root" });

  await button(page, "Roll back").click();

  await expect(page.getByRole("dialog")).toContainText("Deleted1Overwritten0Restored200");
  const keys = page.getByRole("list", { name: "Affected keys" }).getByRole("listitem");
  await expect(keys.first()).toHaveText(/Delete\/n\/new.*alice/);
  await expect(keys.last()).toContainText("Restoreand 150 more keys");
  await saveScreenshots(page, "rollback");
});

/**
 * Starts a rollback of 300 keys under `/n/`, which gets no response.
 *
 * @param {Page} page
 * @param {import("./support/console-page.js").ConsolePage} ui
 * @param {string} [user]
 */
async function startStalledRollback(page, ui, user) {
  await ui.cluster.putMany(299, (i) => `/n/${i}`);
  const revision = await ui.cluster.put("/n/299", "");
  await ui.cluster.deletePrefix("/n/");
  await ui.open(`time-travel?prefix=/n/&revision=${revision}`, { user });
  await button(page, "Roll back").click();
  await expect(button(page, "Roll back 300 keys")).toBeVisible();
  await page.route("**/rollback", () => {}, { times: 1 });
  await button(page, "Roll back 300 keys").click();
  await expect(button(page, "Stop")).toBeVisible();
}

test("a reload during a rollback asks first, and then offers to resume on any page", async ({
  page,
  ui,
  cluster,
}) => {
  await startStalledRollback(page, ui);
  await ui.goTo("Access");
  /** @type {string[]} */
  const prompts = [];
  page.on("dialog", (dialog) => {
    prompts.push(dialog.type());
    dialog.accept();
  });

  await page.reload();

  expect(prompts).toEqual(["beforeunload"]);
  await page.getByRole("link", { name: "Resume or dismiss it" }).click();
  await expect(result(page)).toContainText(/Interrupted.*at least 0 of 300 keys/);
  await button(page, "Resume").click();
  await expect(result(page)).toContainText("Rolled back 300 keys.");
  expect(await cluster.count("/n/")).toBe(300);
  await page.reload();
  await expect(page.getByRole("slider")).toBeVisible();
  await expect(result(page)).toBeHidden();
  expect(prompts).toHaveLength(1);
});

test("a rollback that the end of a session interrupts is offered only to the same user", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.addUser("bob", { "/web/": "READ" });
  await cluster.enableAuth();
  await startStalledRollback(page, ui, "root");
  await ui.goTo("Activity");

  await button(page, "Sign out").click();
  await ui.signIn("bob");
  await expect(page.getByRole("region", { name: "Changes" })).toBeVisible();
  await expect(result(page)).toBeHidden();
  await button(page, "Sign out").click();
  await ui.signIn("root");

  await button(page, "Resume").click();
  await expect(result(page)).toContainText("Rolled back 300 keys.");
});

test("the slider marks a change before thousands of others, and leads to those beyond its limit", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.compact(await cluster.put("/elsewhere", ""), { purge: true });
  await cluster.put("/many/first", "");
  await cluster.putMany(10_000, (i) => `/many/${i}`);
  await ui.open("time-travel?prefix=/many/");
  const first = page.getByTitle(/^1 change at/);
  await expect(first).toBeVisible();

  await cluster.deletePrefix("/many/");
  await page.reload();

  await expect(page.getByTitle(/^10,001 changes at/)).toBeVisible();
  await expect(first).toBeHidden();
  await button(page, "Mark earlier changes").click();
  await expect(first).toBeVisible();
});

test("more differences than are listed or marked are admitted, and lead to the rest", async ({
  page,
  ui,
  cluster,
}) => {
  const revision = await cluster.put("/flat/zzz", "");
  await cluster.putMany(10_050, (i) => `/flat/${String(i).padStart(5, "0")}`);
  await cluster.deletePrefix("/flat/zzz");
  await ui.open(`time-travel?prefix=/flat/&revision=${revision}`);
  const differences = page.getByRole("table", { name: "Differences" }).getByRole("link");
  await expect(differences).toHaveCount(100);

  await button(page, "Next keys").click();
  await expect(differences.first()).toHaveText("00100");
  await button(page, "Deleted 0+").click();

  await expect(differences).toHaveText(["zzz"]);
  await expect(page.getByText("too many to mark in the tree")).toBeVisible();
});

test("a preview leads to the keys that it does not list at first", async ({
  page,
  ui,
  cluster,
}) => {
  const revision = await cluster.put("/elsewhere", "");
  await cluster.putMany(60, (i) => `/n/${i}`);
  await ui.open(`time-travel?prefix=/n/&revision=${revision}`);
  await button(page, "Roll back").click();

  await page.getByRole("dialog").getByRole("button", { name: "Show more" }).click();

  await expect(page.getByRole("list", { name: "Affected keys" }).getByRole("listitem")).toHaveCount(
    60,
  );
});

test("more conflicts than a result lists lead to the keys that still differ", async ({
  page,
  ui,
  cluster,
}) => {
  const revision = await cluster.put("/elsewhere", "");
  await cluster.putMany(60, (i) => `/n/${i}`);
  await ui.open(`time-travel?prefix=/n/&revision=${revision}`);
  await button(page, "Roll back").click();
  await expect(button(page, "Roll back 60 keys")).toBeVisible();
  await cluster.putMany(60, (i) => `/n/${i}`, { value: "later" });

  await button(page, "Roll back 60 keys").click();

  await expect(result(page)).toContainText("and 10 more keys");
  await result(page).getByRole("link", { name: "See what still differs" }).click();
  await expect(page.getByRole("table", { name: "Differences" }).getByRole("link")).toHaveCount(60);
});
