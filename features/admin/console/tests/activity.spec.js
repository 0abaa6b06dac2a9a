import {
  expect,
  expectAccessible,
  expectFitsPhone,
  saveScreenshots,
  test,
} from "./support/fixtures.js";
import { HOSTILE_TEXT, hostileKey } from "./support/hostile.js";
import { button, putAll } from "./support/keys.js";
import { drawnText } from "./support/text.js";

/** @param {import("@playwright/test").Page} page */
const changes = (page) => page.getByRole("table", { name: "Recent changes" }).locator("tbody tr");

/** @type {(cluster: import("./support/cluster.js").Cluster, count: number, keyOf: (i: number) => string) => Promise<void>} */
async function putEach(cluster, count, keyOf) {
  for (let i = 0; i < count; i++) {
    await cluster.put(keyOf(i), "");
  }
}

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

test("the tail marks what it skipped or lost to a purge, and keeps few rows", async ({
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
  await cluster.compact(await cluster.put("elsewhere", ""), { purge: true });
  await putEach(cluster, 60, (i) => `burst/${i}`);
  await page.getByRole("button", { name: "Resume" }).click();

  await expect(changes(page)).toHaveCount(53);
  await expect(changes(page)).toContainText([
    "burst/59",
    "burst/10",
    "too many to show",
    "left the history",
    "burst/first",
  ]);
  await expect(changes(page).getByRole("link", { name: "Show them" })).toHaveAttribute(
    "href",
    /until=\d+$/,
  );
  for (const round of ["a", "b", "c"]) {
    await putEach(cluster, 50, (i) => `burst/${round}${i}`);
    await expect(changes(page).first()).toContainText(`burst/${round}49`);
  }
  await expect(changes(page)).toHaveCount(200);
  await page.getByRole("link", { name: "Older changes" }).click();
  await expect(changes(page)).toHaveCount(10);
  await expect(changes(page).first()).toContainText("burst/9");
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
  await expect(changes(page).getByRole("button")).toBeDisabled();
  await expect(page.getByText("Only users with the root role")).toBeVisible();
  ui.expectError(/403.*history/);
  await page.getByLabel("Key prefix").fill("secret/");
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(/prefix=secret\/$/);
  await expect(page.getByText("Permission denied")).toBeVisible();
});

test("a revision is one row however many keys it has, and rows can be filtered", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.addUser("alice", { "group/": "READWRITE" });
  await cluster.enableAuth();
  await cluster.put("group/a*b", "", { token: await cluster.authenticate("alice") });
  await cluster.putMany(300, (i) => `group/many/${i}`);
  await cluster.deletePrefix("group/many/");

  await ui.open("activity?prefix=group/", { user: "root" });

  await expect(changes(page)).toHaveText([
    /Deleted300 keys under group\/many\//,
    /Created44 keys/,
    /Created128 keys/,
    /Created128 keys/,
    /group\/a\*b/,
  ]);
  await page.getByLabel("Only deletes").check();
  await expect(changes(page)).toHaveText([/Deleted/]);
  await page.getByLabel("Only deletes").uncheck();
  await page.getByLabel("Key contains").fill("*");
  await expect(changes(page)).toHaveText([/group\/a\*b/]);
  await page.getByLabel("Key contains").clear();
  await page.getByLabel("Author").fill("alice");
  await page.reload();
  await expect(changes(page)).toHaveText([/alice/]);
});

test("an undo reverts one compacted revision, except for a key that has changed since", async ({
  page,
  ui,
  cluster,
}) => {
  await putAll(cluster, { "undo/a": "good", "undo/b": "good" });
  const mistake = await putAll(cluster, { "undo/a": "bad", "undo/b": "bad", "undo/c": "bad" });
  await cluster.compact(await putAll(cluster, { "undo/b": "fixed", "undo/d": "new" }));
  await ui.open("activity?prefix=undo/");

  await button(page, `Undo revision ${mistake}`).click();
  await expect(page.getByRole("list", { name: "Affected keys" }).getByRole("listitem")).toHaveText([
    /Deleteundo\/c.*anonymous/,
    /Overwriteundo\/a/,
    /Changed sinceundo\/b/,
  ]);
  await expectAccessible(page);
  await saveScreenshots(page, "undo");
  await button(page, "Undo 2 changes").click();

  await expect(page.getByRole("region", { name: "Undo" })).toContainText("It skipped 1 key");
  const values = await Promise.all([..."abcd"].map((name) => cluster.get(`undo/${name}`)));
  expect(values.map((value) => value?.toString())).toEqual(["good", "fixed", undefined, "new"]);
  await saveScreenshots(page, "undone");
});

test("undoing the deletion of a namespace brings it back as it was before that began", async ({
  page,
  ui,
  cluster,
}) => {
  const key = "/registry/namespaces/shop";
  const type = `"apiVersion":"v1","kind":"Namespace"`;
  const active = `{${type},"metadata":{"name":"shop"}}`;
  const terminating = `{${type},"metadata":{"name":"shop","deletionTimestamp":"2026-01-01T00:00:00Z"}}`;
  await putAll(cluster, {
    [key]: active,
    "/registry/pods/shop/a": "a",
    "/registry/secrets/shop/old": "",
  });
  await cluster.deletePrefix("/registry/secrets/shop/old");
  await cluster.put(key, terminating);
  await cluster.put("/registry/pods/web/b", "b");
  await cluster.deletePrefix("/registry/pods/shop/");
  await cluster.deletePrefix(key);
  await ui.open("activity?prefix=/registry/");

  await changes(page).first().getByRole("button").click();
  await expect(page.getByRole("dialog")).toContainText("Undo the deletion of shop?");
  await expect(button(page, "Undo 2 changes")).toBeVisible();
  await ui.open(`keys?key=${key}`);
  await button(page, "Undo its deletion").click();
  await expect(button(page, "Undo 2 changes")).toBeVisible();
  await saveScreenshots(page, "undo-namespace");
  await button(page, "Undo 2 changes").click();

  await expect(page.getByRole("region", { name: "Undo" })).toContainText("Rolled back 2 keys.");
  expect(String(await cluster.get(key))).toBe(active);
  expect(String(await cluster.get("/registry/pods/shop/a"))).toBe("a");
  expect(String(await cluster.get("/registry/pods/web/b"))).toBe("b");
  expect(await cluster.get("/registry/secrets/shop/old")).toBeUndefined();
});

test("eight deletes of 250 keys are all shown, and undoing them restores every key", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.putMany(2000, (i) => `/eight/${i % 8}/${i}`);
  for (let i = 0; i < 8; i++) await cluster.deletePrefix(`/eight/${i}/`);

  await ui.open("activity?prefix=/eight/&deleted=true");

  await expect(changes(page)).toHaveText(Array(8).fill(/Deleted250 keys under \/eight\/\d\//));
  for (const row of await changes(page).all()) {
    await row.getByRole("button").click();
    await button(page, "Undo 250 changes").click();
    await button(page, "Dismiss").click();
  }
  expect(await cluster.count("/eight/")).toBe(2000);
});

test("more changes than the tail shows at first lead to the older ones", async ({
  page,
  ui,
  cluster,
}) => {
  await putEach(cluster, 60, (i) => `older/${i}`);
  await ui.open("activity?prefix=older/");
  await expect(changes(page)).toHaveCount(50);

  await page.getByRole("link", { name: "Older changes" }).click();

  await expect(changes(page)).toHaveCount(10);
  await expect(changes(page).last()).toContainText("older/0");
  await page.getByRole("link", { name: "Newest changes" }).click();
  await expect(changes(page).first()).toContainText("older/59");
});

test("a delete of four directories is named after their parent, and its link restores all", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.putMany(2000, (i) => `/prod/${["api", "db", "jobs", "web"][i % 4]}/${i}`);
  await cluster.deletePrefix("/prod/");
  await ui.open("activity");

  const link = changes(page).first().getByRole("link");
  await expect(link).toHaveText("2,000 keys under /prod/");
  await link.click();
  await button(page, "Roll back").click();

  await expect(button(page, "Roll back 2,000 keys")).toBeVisible();
});

test("a delete that is too large to count names no directory that has only a part of it", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.put("/vast/a/1", "");
  await cluster.putMany(10_050, (i) => `/vast/z/${i}`);
  await cluster.deletePrefix("/vast/");

  await ui.open("activity?prefix=/vast/&deleted=true");

  await expect(changes(page).getByRole("link")).toHaveText(["More than 10,000 keys under /vast/"]);
});

test("the only writer is among the busiest clients, and the others are one click away", async ({
  page,
  ui,
  cluster,
}) => {
  /** @type {(path: string, agent: string) => Promise<unknown>} */
  const send = (path, agent) =>
    cluster.members[0].callAs(agent, `v3/kv/${path}`, { key: btoa("busy") });
  const clients = page.getByRole("region", { name: "Busiest clients" });
  /** @param {string} text */
  const expectUnderLoad = (text) =>
    expect(async () => {
      await send("put", "writer");
      await Promise.all(Array.from({ length: 24 }, (_, i) => send("range", `reader-${i % 8}`)));
      await expect(clients).toContainText(text, { timeout: 500 });
    }).toPass({ timeout: 30_000 });
  await ui.open("activity?prefix=none/");

  await expectUnderLoad("reader-");
  await expectUnderLoad("writer");

  await clients.getByRole("button", { name: "Show more" }).click();
  for (let i = 0; i < 8; i++) await expectUnderLoad(`reader-${i}`);
});

test("a user without the root role is told that the history ends at the compaction", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.addUser("bob", { "reach/": "READ" });
  await cluster.enableAuth();
  await cluster.put("reach/a", "old");
  const compacted = await cluster.put("reach/a", "new");
  await cluster.compact(compacted);
  const limit = `revision ${compacted.toLocaleString("en-US")}. Only root can read compacted history`;

  await ui.open("activity", { user: "bob" });

  await expect(page.getByRole("main")).toContainText(limit);
  for (const view of ["keys?key=reach/a&tab=history", `time-travel?revision=${compacted - 1}`]) {
    await ui.open(view);
    await expect(page.getByRole("heading", { level: 1 })).not.toHaveText("Activity");
    await expect(page.getByRole("main")).toContainText(limit);
  }
  await ui.goTo("Overview");
  await expect(page.getByRole("region", { name: "Checks" })).toContainText(
    /Undo reaches back.*That holds only for root/,
  );
});

test("more clients and prefixes than the server ranks are admitted", async ({
  page,
  ui,
  cluster,
}) => {
  await ui.open("activity?prefix=none/");

  await expect(async () => {
    const calls = Array.from({ length: 110 }, (_, i) =>
      cluster.members[0].callAs(`client-${i}`, "v3/kv/range", { key: btoa(`${i}/k`) }),
    );
    await Promise.all(calls);
    await expect(page.getByText("Only the 100 busiest are ranked.")).toHaveCount(2, {
      timeout: 1000,
    });
  }).toPass({ timeout: 30_000 });

  await page.getByRole("link", { name: "See all clients" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Clients");
});

test("rows that differ only in the end of a name, or in their revision, can be told apart", async ({
  page,
  ui,
  cluster,
}) => {
  const author = "system:serviceaccount:cleaner-1";
  await cluster.addUser(author, { "/tenants/": "READWRITE" });
  await cluster.enableAuth();
  const token = await cluster.authenticate(author);
  await cluster.putMany(2000, (i) => `/tenants/t${1 + (i % 8)}/${i}`);
  for (let i = 8; i > 0; i--) await cluster.deletePrefix(`/tenants/t${i}/`, token);
  const revision = await cluster.put("/elsewhere", "");
  await page.setViewportSize({ width: 1280, height: 800 });

  await ui.open("activity?prefix=/tenants/&deleted=true", { user: "root" });

  await expect(changes(page)).toHaveCount(8);
  for (const [i, row] of (await changes(page).all()).entries()) {
    expect(await drawnText(row.getByRole("link"))).toBe(`250 keys under /tenants/t${i + 1}/`);
    expect(await drawnText(row.getByText(author))).toBe(author);
    await expect(row.getByTitle("Revision")).toHaveText((revision - 1 - i).toLocaleString("en-US"));
  }
});

test("an undo warns of the leased and the read-only keys that it has skipped", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.put("skip/own/plain", "");
  await cluster.put("skip/own/session", "", { lease: await cluster.grantLease(600) });
  await cluster.put("skip/shared", "");
  await cluster.deletePrefix("skip/");
  await cluster.addUser("bob", { "skip/": "READ", "skip/own/": "READWRITE" });
  await cluster.enableAuth();
  await ui.open("activity?prefix=skip/&deleted=true", { user: "bob" });

  await changes(page).getByRole("button").click();
  await button(page, "Undo 1 change").click();

  const result = page.getByRole("region", { name: "Undo" });
  await expect(result.getByRole("status")).toHaveText(
    "Rolled back 1 key. It skipped 1 key with a lease. It skipped 1 key that you may not write.",
  );
  await expect(result.getByRole("status")).toHaveClass(/tone-warning/);
  await expect(result.getByRole("listitem")).toHaveText([
    /^Leasedskip\/own\/session/,
    /^Deniedskip\/shared/,
  ]);
});

test("a change that was undone or rolled back is marked, even after a reload", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.putMany(8, (i) => `/marks/${i % 4}/${i}`);
  await cluster.put("/marks/0/session", "", { lease: await cluster.grantLease(600) });
  for (let i = 3; i >= 0; i--) await cluster.deletePrefix(`/marks/${i}/`);
  await page.setViewportSize({ width: 1280, height: 800 });
  await ui.open("activity?prefix=/marks/&deleted=true");
  const keys = changes(page).locator("td:has(a)");

  for (const [i, mark] of ["Partly undone", "Undone"].entries()) {
    await changes(page).nth(i).getByRole("button").click();
    await button(page, "Undo 2 changes").click();
    await expect(keys.nth(i)).toContainText(mark);
  }
  await keys.nth(3).getByRole("link").click();
  await button(page, "Roll back").click();
  await button(page, "Roll back 2 keys").click();
  await expect(page.getByText("Rolled back 2 keys.", { exact: true })).toBeVisible();
  await page.goBack();
  await expect(keys.nth(3)).toContainText("Undone");
  await page.reload();

  await expect(keys).toHaveText([
    "3 keys under /marks/0/ Partly undone",
    "2 keys under /marks/1/ Undone",
    "2 keys under /marks/2/",
    "2 keys under /marks/3/ Undone",
  ]);
  await expectAccessible(page);
});

test.describe("the filters find what a row shows", () => {
  const cases = [
    { field: "Key contains", text: String.raw`\x00`, found: [/\/two\/a\\x00b/] },
    { field: "Key contains", text: "привет", found: [/\/two\/Привет/] },
    { field: "Key contains", text: "two", found: [/Привет/, /a\\x00b/, /\/two\/x/] },
    { field: "Key contains", text: "wo/x", found: [/\/two\/x/] },
    { field: "Author", text: "anonymous", found: [/a\\x00b/, /\/two\/x/] },
    { field: "Author", text: String.raw`corp\\ann`, found: [/Привет/] },
  ];
  for (const { field, text, found } of cases) {
    test(`${field}: ${text}`, async ({ page, ui, cluster }) => {
      const user = String.raw`corp\ann`;
      const start = await cluster.put("/two/x", "");
      await cluster.put("/two/a\0b", "");
      await cluster.put("/other/two/привет\0", "");
      await cluster.addUser(user, { "/two/": "READWRITE" });
      await cluster.enableAuth();
      await cluster.put("/two/Привет", "", { token: await cluster.authenticate(user) });
      await cluster.compact(start - 1, { purge: true }); // Earlier cases have the same keys.
      await ui.open("activity?prefix=/two/", { user: "root" });
      await expect(changes(page)).toHaveCount(3);

      await page.getByLabel(field).fill(text);

      await page.reload();
      await expect(changes(page)).toHaveText(found);
    });
  }
});

test("a filter finds a change behind many that nearly match it", async ({ page, ui, cluster }) => {
  await cluster.put("/near/Wanted-config", "");
  await cluster.putMany(300, (i) => `/near/${i}-config`);

  await ui.open("activity?prefix=/near/&filter=wanted-config");

  await expect(changes(page)).toHaveText([/\/near\/Wanted-config/]);
});

test("the tail stops being live when the user's role is revoked", async ({ page, ui, cluster }) => {
  await cluster.addUser("bob", { "revoked/": "READ" });
  await cluster.enableAuth();
  await cluster.put("revoked/a", "");
  await ui.open("activity", { user: "bob" });
  await expect(changes(page)).toHaveCount(1);
  await expect(page.getByText("Live", { exact: true })).toBeVisible();
  ui.expectError(/status of 403/);

  await cluster.call("v3/auth/user/revoke", { name: "bob", role: "bob-role" });

  await expect(page.getByText("Permission denied")).toBeVisible();
  await expect(page.getByText("Live", { exact: true })).toBeHidden();
  await expect(changes(page)).toHaveCount(0);
});
