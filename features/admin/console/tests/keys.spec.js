import { configMap } from "../demo/kubernetes.js";
import { base64 } from "./support/cluster.js";
import { expect, expectAccessible, expectFitsPhone, test } from "./support/fixtures.js";
import { button, putAll, row } from "./support/keys.js";
import { drawnText } from "./support/text.js";

/** @import { Page } from "@playwright/test" */

const MARKUP = `<img src=x onerror="alert(1)">`;

const SECRET = JSON.stringify({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: "db", namespace: "prod" },
  data: { password: "aHVudGVyMg==" },
});

/** @param {Page} page */
const content = (page) => page.getByRole("group", { name: "Content" });

/** @param {Page} page */
const diff = (page) => page.getByRole("group", { name: "Diff" });

/** @param {Page} page */
const editor = (page) => page.getByRole("textbox", { name: /^Value/ });

/** @param {string} text */
const reversed = (text) => [...text].reverse().join("");

/**
 * @param {Page} page
 * @param {string} action
 */
async function reviewAnd(page, action) {
  await button(page, "Review and save").click();
  await button(page, action).click();
}

test("the tree works from the keyboard and follows changes", async ({ page, ui, cluster }) => {
  await ui.open("keys");
  await expect(page.getByText("No keys yet")).toBeVisible();
  await putAll(cluster, { "/app/a": "1", "/app/db/host": "db1", "/app/zone": "eu", "/web/x": "" });
  await expect(row(page, "app/")).toContainText("3 keys");

  const tree = page.getByRole("tree");
  for (const key of ["Home", "ArrowDown", "ArrowRight"]) await tree.press(key);
  await expect(row(page, "zone")).toBeVisible();
  for (const key of ["z", "Enter"]) await tree.press(key);
  await expect(page).toHaveURL(/#\/keys\?key=\/app\/zone$/);
  await expect(content(page)).toHaveText("eu");

  await putAll(cluster, { "/app/zone": "us", "/app/b": "2" });
  await cluster.deletePrefix("/app/db/");
  await expect(content(page)).toHaveText("us");
  await expect(row(page, "b")).toBeVisible();
  await expect(row(page, "db/")).toBeHidden();
  await expectAccessible(page);
  await expectFitsPhone(page);

  for (const key of ["ArrowLeft", "ArrowLeft"]) await tree.press(key);
  await expect(row(page, "app/")).toHaveAttribute("aria-expanded", "false");
});

test("a large directory opens at the key in the URL, and pages", async ({ page, ui, cluster }) => {
  await putAll(
    cluster,
    Object.fromEntries(Array.from({ length: 350 }, (_, i) => [`/n/${1000 + i}`, ""])),
  );

  await ui.open("keys?key=/n/1234");

  await expect(row(page, "1234")).toHaveAttribute("aria-selected", "true");
  await expect(page.getByRole("treeitem")).toHaveCount(104);
  await row(page, "Next page").click();
  await expect(row(page, "1349")).toBeVisible();
  await row(page, "Previous page").click();
  await expect(row(page, "1234")).toBeVisible();
  await row(page, "Back to the start").click();
  await expect(row(page, "1000")).toBeVisible();
});

test("hostile keys and values are shown as text", async ({ page, ui, cluster }) => {
  await cluster.put(`/${MARKUP}`, `${MARKUP}\u202egnp.exe`);
  await cluster.put(Buffer.from("/\xff\x00&x=%", "latin1"), Buffer.from([0xc3, 0x28, 0x3c]));
  await cluster.put(`/${"long".repeat(2000)}`, "");
  await ui.open("keys");

  await row(page, MARKUP).click();
  await expect(content(page)).toHaveText(`${MARKUP}\\u{202e}gnp.exe`);
  await expect(page.locator("main img")).toHaveCount(0);

  await row(page, "\\xff\\x00&x=%").click();
  await page.reload();
  await expect(content(page)).toHaveText(/c3 28 3c\s+\.\(</);

  await page.getByRole("link", { name: "Edit" }).click();
  await editor(page).fill("c3 28 3");
  await button(page, "Review and save").click();
  await expect(page.getByRole("alert")).toContainText("pairs of hexadecimal digits");
  await editor(page).fill("c3 28 ff");
  await reviewAnd(page, "Save");
  await expect(content(page)).toContainText("c3 28 ff");

  await page.getByRole("treeitem", { name: /^longlong/ }).click();
  await expect(page.getByText("The value is empty")).toBeVisible();
  await expectFitsPhone(page);
});

test("huge keys shorten the tree, a search, and a comparison", async ({ page, ui, cluster }) => {
  const revision = await cluster.put("/z", "");
  for (let i = 0; i < 6; i++) await cluster.put(`/${i}${"k".repeat(400_000)}`, "");

  await ui.open("keys?search=k");

  await expect(page.getByText("3 matches, and there are more")).toBeVisible();
  await expect(page.getByRole("treeitem")).toHaveText([/7 keys/, /^0k/, /^1k/, /^2k/, /^Next/]);
  await page.getByRole("treeitem", { name: /^Next/ }).click();
  await expect(page.getByRole("treeitem", { name: /^5k/ })).toBeVisible();

  await ui.open(`time-travel?revision=${revision}`);
  await expect(page.getByRole("table", { name: "Differences" }).getByRole("link")).toHaveCount(3);
});

test("a 1 MB value is paged, and an edit changes only what was typed", async ({
  page,
  ui,
  cluster,
}) => {
  const item = `{"id":12345678901234567890,"text":"${"x".repeat(200)}"}`;
  const value = `[${Array(4400).fill(item).join(",\n")}]`;
  await cluster.put("/big", value);
  await ui.open("keys?key=/big");

  await expect(content(page)).toContainText(`"id": 12345678901234567890,`);
  expect(await content(page).locator("*").count()).toBeLessThan(3000);

  await page.getByRole("link", { name: "Edit" }).click();
  await editor(page).press("Control+End");
  await editor(page).press("Space");
  await button(page, "Review and save").click();
  await expect(diff(page).locator("ins")).toHaveCount(1);
  await button(page, "Save").click();
  await expect(page.getByText("Saved.")).toBeVisible();
  expect(String(await cluster.get("/big")) === `${value} `).toBe(true);
});

test("an edit keeps the lease, the line endings, and the byte order mark", async ({
  page,
  ui,
  cluster,
}) => {
  const lease = await cluster.grantLease(600);
  await cluster.put("/conf", "\ufeffa: 1\r\nb: 2\r\n", { lease });
  await ui.open("keys?key=/conf&edit=true");

  await editor(page).fill("a: 1\nb: 3\n");
  await button(page, "Review and save").click();
  await expect(diff(page).locator("del")).toHaveText(["b: 2"]);
  await expectAccessible(page);
  await button(page, "Save").click();

  await expect(content(page)).toContainText("b: 3");
  const { kvs } = await cluster.call("v3/kv/range", { key: base64("/conf") });
  expect(kvs[0]).toMatchObject({ value: base64("\ufeffa: 1\r\nb: 3\r\n"), lease });
});

test("a conflict writes nothing and keeps the user's text", async ({ page, ui, cluster }) => {
  await putAll(cluster, { "/flag": "old", "/other": "" });
  await ui.open("keys?key=/flag&edit=true");
  await editor(page).fill("mine");
  await cluster.put("/flag", "theirs");
  await row(page, "other").click();
  await expect(page.getByText("The value is empty")).toBeVisible();
  await page.goBack();

  await reviewAnd(page, "Save");

  await expect(page.getByRole("alert")).toContainText("someone else has written this key");
  await expect(diff(page).locator("del, ins")).toHaveText(["theirs", "mine"]);
  expect(String(await cluster.get("/flag"))).toBe("theirs");
  await button(page, "Overwrite").click();
  await expect(content(page)).toHaveText("mine");
});

test("creating a key does not replace one that exists", async ({ page, ui, cluster }) => {
  await ui.open("keys?prefix=/app/&new=true");
  await page.getByRole("textbox", { name: "Key", exact: true }).fill("/app/taken");
  await editor(page).fill("mine");
  await cluster.put("/app/taken", SECRET);

  await reviewAnd(page, "Create");
  await expect(page.getByText("the diff is hidden")).toBeVisible();
  await button(page, "Keep editing").click();
  await page.getByRole("textbox", { name: "Key", exact: true }).fill("/app/\\xfe");
  await reviewAnd(page, "Create");

  await expect(page).toHaveURL(/key=\/app\/%FE$/);
  await expect(content(page)).toHaveText("mine");
  expect(String(await cluster.get("/app/taken"))).toBe(SECRET);
});

test("a write whose response is lost is reported as unknown", async ({ page, ui, cluster }) => {
  await cluster.put("/flag", "old");
  await ui.open("keys?key=/flag&edit=true");
  ui.expectOutage();
  await page.route("**/kv/txn", (route) => route.fetch().then(() => route.abort()), { times: 1 });

  await editor(page).fill("new");
  await reviewAnd(page, "Save");

  await expect(page.getByRole("alert")).toContainText("It is unknown whether the value was saved");
  await button(page, "Save").click();
  await expect(page.getByText("The key already has this value")).toBeVisible();
});

test("a write that has been sent cannot seem to be canceled", async ({ page, ui, cluster }) => {
  await cluster.put("/flag", "old");
  await ui.open("keys?key=/flag&edit=true");
  /** @type {import("@playwright/test").Route[]} */
  const held = [];
  await page.route("**/kv/txn", (route) => held.push(route));

  /** @param {string} cancel */
  async function expectOpenUntilResponse(cancel) {
    await expect(button(page, cancel)).toBeDisabled();
    await page.keyboard.press("Escape");
    await expect(page.getByRole("dialog")).toBeVisible();
    await expect.poll(() => held.length).toBe(1);
    await held.pop()?.continue();
    await expect(page.getByRole("dialog")).toBeHidden();
  }

  await editor(page).fill("new");
  await reviewAnd(page, "Save");
  await expectOpenUntilResponse("Keep editing");

  await button(page, "Delete").click();
  await button(page, "Delete 1 key").click();
  await expectOpenUntilResponse("Cancel");
});

test("a Secret is masked everywhere until it is revealed", async ({ page, ui, cluster }) => {
  const revision = await cluster.put("/secret", SECRET);

  for (const view of ["", `&tab=history&change=${revision}`, "&edit=true"]) {
    await ui.open(`keys?key=/secret${view}`);
    await expect(
      page.getByText(view.includes("edit") ? "Editing it shows" : "<masked>"),
    ).toBeVisible();
    await expect(page.locator("main")).not.toContainText("aHVudGVy");
  }

  await button(page, "Reveal").click();
  await expect(editor(page)).toHaveValue(SECRET);
});

test("a Kubernetes object is shown decoded, but edited as stored", async ({
  page,
  ui,
  cluster,
}) => {
  const object = "k8s\0\n\x0f\n\x02v1\x12\x09ConfigMap\x12\x07\n\x05\n\x03web";
  await cluster.put("/registry/configmaps/web", object);
  await ui.open("keys?key=/registry/configmaps/web");

  await expect(content(page)).toContainText("name: web");
  await page.getByRole("link", { name: "Edit" }).click();
  await expect(editor(page)).toHaveValue(/^6b 38 73 00 0a/);
});

test("deleting a directory affects no more keys than were confirmed", async ({
  page,
  ui,
  cluster,
}) => {
  await putAll(cluster, { "/jobs/1": "", "/jobs/2": "", "/jobs0": "kept" });
  await ui.open("keys?prefix=/jobs/");
  await button(page, "Delete").click();
  await expect(button(page, "Delete 2 keys")).toBeVisible();

  await cluster.put("/jobs/3", "");
  await button(page, "Delete 2 keys").click();

  await expect(page.getByRole("alert")).toContainText("Nothing was deleted");
  await expect(button(page, "Delete 3 keys")).toBeEnabled();
  await button(page, "Delete 3 keys").dispatchEvent("click", { detail: 2 });
  await expect(button(page, "Delete 3 keys")).toBeEnabled();
  expect(await cluster.get("/jobs/1")).toBeDefined();
  await button(page, "Delete 3 keys").click();
  await expect(row(page, "jobs/")).toBeHidden();

  await row(page, "jobs0").click();
  await expect(content(page)).toHaveText("kept");
  await button(page, "Delete").click();
  await button(page, "Delete 1 key").click();
  await expect(page.getByText("This key does not exist")).toBeVisible();
});

test("search finds keys and values, and can be stopped", async ({ page, ui, cluster }) => {
  await putAll(cluster, { "/a/Needle": "", "/a/x": `${MARKUP} needle 42`, "/b/needle": "" });
  await ui.open("keys?prefix=/a/");
  const pattern = page.getByRole("searchbox");
  const matches = page.getByRole("list", { name: "Matches" }).getByRole("link");

  await pattern.fill("needle");
  await pattern.press("Enter");
  await expect(matches).toHaveText(["/a/Needle", "/a/x"]);
  await expect(page.getByText(`${MARKUP} needle 42`)).toBeVisible();
  await expectAccessible(page);

  await pattern.fill("e \\d+$");
  await page.getByLabel("Regular expression").check();
  await expect(matches).toHaveText(["/a/x"]);

  ui.expectError(/400.*search/);
  await pattern.fill("(");
  await pattern.press("Enter");
  await expect(page.getByRole("alert")).toContainText("not valid RE2 syntax");

  await page.route("**/search", () => {});
  await pattern.press("Enter");
  const canceled = page.waitForEvent("requestfailed", (request) =>
    request.url().endsWith("search"),
  );
  await button(page, "Stop").click();
  await canceled;
  await expect(page.getByText("Stopped after 0 matches")).toBeVisible();
});

test("a user with one prefix sees its history, and restores a value", async ({
  page,
  ui,
  cluster,
}) => {
  await putAll(cluster, { "/team/port": `{"port":80}`, "/private/x": "" });
  await cluster.addUser("alice", { "/team/": "READWRITE" });
  await cluster.enableAuth();
  await cluster.put("/team/port", `{"port":443}`);
  await ui.open("keys?key=/team/port&tab=history", { user: "alice" });

  await expect(page.getByRole("treeitem")).toHaveText([/1 key/, /^team\//, /^port/]);
  await page.getByRole("button", { name: /Updated.*root/ }).click();
  await expect(diff(page).locator("del, ins")).toHaveText([`"port": 80`, `"port": 443`]);
  await expectAccessible(page);
  await expectFitsPhone(page);

  await page
    .getByRole("button", { name: /Created/ })
    .first()
    .click();
  await expect(diff(page).locator("del")).toHaveCount(0);
  await page.getByRole("link", { name: "Restore this value" }).click();
  await reviewAnd(page, "Save");
  await expect(page.getByRole("region", { name: "Key", exact: true })).toContainText("alice");
  expect(String(await cluster.get("/team/port"))).toBe(`{"port":80}`);

  ui.expectError(/403.*show/);
  await ui.open("keys?key=/private/x");
  await expect(page.getByText("Permission denied")).toBeVisible();
  await expect(row(page, "team/")).toBeVisible();
});

test("a user may use only the actions that its roles allow", async ({ page, ui, cluster }) => {
  await putAll(cluster, { "/team/port": "80", "/team/bob/note": "" });
  await cluster.addUser("bob", { "/team/": "READ", "/team/bob/": "READWRITE" });
  await cluster.enableAuth();

  await ui.open("keys?key=/team/port", { user: "bob" });

  await expect(button(page, "Edit")).toBeDisabled();
  await expect(button(page, "Delete")).toBeDisabled();
  await ui.open("keys?key=/team/port&edit=true");
  await expect(button(page, "Review and save")).toBeDisabled();
  await ui.open("keys?prefix=/team/");
  await expect(page.getByRole("region", { name: "Directory" })).toContainText("Keys2");
  await expect(button(page, "Delete")).toBeDisabled();
  await ui.open("keys?prefix=/team/bob/");
  await expect(button(page, "Delete")).toBeEnabled();
});

test("a write that the member denies keeps its text", async ({ page, ui, cluster }) => {
  await cluster.put("/team/port", "80");
  await cluster.addUser("bob", { "/team/": "READ" });
  await cluster.enableAuth();
  await page.route("**/role/get", () => {}); // The console does not know the permissions.
  await ui.open("keys?key=/team/port&edit=true", { user: "bob" });
  ui.expectError(/403.*txn/);

  await editor(page).fill("443");
  await reviewAnd(page, "Save");

  await expect(page.getByRole("alert")).toContainText("Not saved. Permission denied.");
  await button(page, "Keep editing").click();
  await expect(editor(page)).toHaveValue("443");
});

test("a colon ends a directory, unless a slash comes before it", async ({ page, ui, cluster }) => {
  await putAll(cluster, { "session:17": "a", "session:eu/host:80": "b" });

  await ui.open("keys?key=session:eu/host:80");

  await expect(page.getByRole("treeitem")).toHaveText([/^session:/, /^17/, /^eu\//, /^host:80/]);
  const crumbs = page.getByRole("navigation", { name: "Prefix" }).getByRole("link");
  await expect(crumbs).toHaveText(["All keys", "session:", "eu/", "host:80"]);
  await page.getByLabel("Go to key").fill("session:");
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(/prefix=session:$/);
});

test("objects that differ only in managedFields are not called equal, and can be rolled back", async ({
  page,
  ui,
  cluster,
}) => {
  const key = "/registry/configmaps/shop/app";
  const first = configMap("shop", "app", "Apply");
  const from = await cluster.put(key, first);
  const change = await cluster.put(key, configMap("shop", "app", "Update"));
  await cluster.compact(change);

  await ui.open(`keys?key=${key}&tab=history&change=${change}`);

  await expect(page.getByText("differ only in details such as managedFields")).toBeVisible();
  ui.expectError(/400.*range/);
  await ui.open(`keys?key=${key}&edit=true&from=${from}`);
  await page.getByRole("link", { name: "Roll the key back" }).click();
  await button(page, "Roll back").click();
  await button(page, "Roll back 1 key").click();
  await expect.poll(() => cluster.get(key)).toEqual(first);
});

test("a search names a value that takes too long, and goes on", async ({ page, ui, cluster }) => {
  await cluster.put("/s/a", "a".repeat(1_000_000));
  await cluster.put("/s/b", "a needle");
  const pattern = String.raw`\pL{0,300}needle`;

  await ui.open(`keys?prefix=/s/&regex=true&search=${encodeURIComponent(pattern)}`);

  await expect(page.getByRole("list", { name: "Matches" }).getByRole("listitem")).toHaveText([
    /\/s\/a.*Not searched/,
    /\/s\/b.*a needle/,
  ]);
  await expect(page.getByText("1 match, and 1 key not searched")).toBeVisible();
  // A caller that has not asked to skip such values must not take the key for a match.
  await expect(cluster.call("kvorum/v1/search", { pattern, regex: true })).rejects.toThrow(
    /took too long.*\/s\/a/,
  );
});

test("a search with more matches than it lists leads to the rest", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.putMany(202, (i) => `/s/${100 + i}`, { value: "needle" });
  await ui.open("keys?search=needle");

  await button(page, "Next matches").click();

  await expect(page.getByRole("list", { name: "Matches" }).getByRole("link")).toHaveText([
    "/s/300",
    "/s/301",
  ]);
});

test("right-to-left words read from the right, and their directories from the left", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.put("/i/שלום/בית", "");
  await ui.open("activity?prefix=/i/");

  const key = page.getByRole("link", { name: "/i/שלום/בית" });

  expect(await drawnText(key)).toBe(`/i/${reversed("שלום")}/${reversed("בית")}`);
});

test("a long name is cut between characters, and can be read and copied in full", async ({
  page,
  ui,
  cluster,
}) => {
  const name = "настройки_подключения_к_базе_данных";
  const long = `/i/${name.repeat(20)}`;
  await putAll(cluster, { [`/i/${name}`]: "", [long]: "" });
  const crumb = page.getByRole("navigation", { name: "Prefix" }).getByRole("link").last();

  await ui.open(`keys?key=/i/${name}`);
  await expect(crumb).toHaveText(name);
  await ui.open(`keys?key=${long}`);

  await expect(crumb).toHaveText(/^[а-я_]+…[а-я_]+$/);
  await button(page, "Show the full name").click();
  await expect(page.getByRole("textbox", { name: "Full name" })).toHaveValue(long);
  await expectAccessible(page);
  await expectFitsPhone(page);
});

test("a new key with the name of an existing one is told so", async ({ page, ui, cluster }) => {
  await cluster.put("/app/taken", "theirs");
  await ui.open("keys?prefix=/app/&new=true");
  await page.getByRole("textbox", { name: "Key", exact: true }).fill("/app/taken");

  await reviewAnd(page, "Create");

  await expect(page.getByRole("alert")).toContainText("a key with this name already exists");
});

test("a ninth unsaved edit leaves the first one intact", async ({ page, ui }) => {
  for (let i = 0; i < 9; i++) {
    await ui.open(`keys?key=/draft/${i}&edit=true`);
    await expect(editor(page)).toHaveValue("");
    await editor(page).fill(`text ${i}`);
  }

  await ui.open("keys?key=/draft/0&edit=true");

  await expect(editor(page)).toHaveValue("text 0");
});

test("the tree shows the end of a long name", async ({ page, ui, cluster }) => {
  const name = "kube-prometheus-stack-admission-webhook-7d9f8b6c5d-x2k9q";
  await cluster.put(`/pods/${name}`, "");

  await ui.open("keys?prefix=/pods/");

  expect(await drawnText(row(page, name).getByText(name))).toBe(name);
});

test("a name without its separator leads to the directory, unless it is a key", async ({
  page,
  ui,
  cluster,
}) => {
  const keys = ["/users/1", "/users-old", "/both", "/both/1", "session:17"];
  const revision = await putAll(cluster, Object.fromEntries(keys.map((key) => [key, ""])));
  /** @type {(name: string, query: string) => Promise<void>} */
  async function expectLeadsTo(name, query) {
    await page.getByLabel("Go to key").fill(name);
    await page.keyboard.press("Enter");
    await expect(page).toHaveURL((url) => url.hash.endsWith(`?${query}`));
  }
  await ui.open("keys");

  await expectLeadsTo("/users", "prefix=/users/");
  await expectLeadsTo("session", "prefix=session:");
  await expectLeadsTo("/both", "key=/both");
  await expectLeadsTo("/use", "key=/use");

  await cluster.deletePrefix("/users/");
  await ui.open(`time-travel?revision=${revision}`);
  await expect(page.getByRole("slider")).toBeVisible();
  await expectLeadsTo("/users", `prefix=/users/&revision=${revision}`);
});

test("the names and numbers of a right-to-left value stay in order", async ({
  page,
  ui,
  cluster,
}) => {
  const [min, max] = ["מינימום", "מקסימום"];
  const value = `{"${min}": 2, "${max}": 9}`;
  const drawn = `{"${reversed(min)}": 2, "${reversed(max)}": 9}`;
  await cluster.put("/limits", value.replace(min, "מינימלי"));
  const change = await cluster.put("/limits", value);

  await ui.open("keys?key=/limits");

  expect(await drawnText(content(page))).toBe(`{  "${reversed(min)}": 2,  "${reversed(max)}": 9}`);
  await button(page, "Text").click();
  await expect(content(page)).toHaveText(value);
  expect(await drawnText(content(page))).toBe(drawn);
  await ui.open(`keys?key=/limits&tab=history&change=${change}`);
  expect(await drawnText(diff(page).locator("ins"))).toBe(`  "${reversed(min)}": 2,`);
  await ui.open(`keys?search=${min}`);
  expect(await drawnText(page.getByRole("list", { name: "Matches" }).locator("p"))).toBe(drawn);
});

test("a right-to-left sentence in a value reads from the right", async ({ page, ui, cluster }) => {
  await cluster.put("/note", "שלום, ג'ון 12:30 היום");

  await ui.open("keys?key=/note");

  expect(await drawnText(content(page))).toBe(
    `${reversed("היום")} 12:30 ${reversed("שלום, ג'ון")}`,
  );
});

test("a new value can be binary, and changing its format never alters it", async ({
  page,
  ui,
  cluster,
}) => {
  await ui.open("keys?new=true");
  await page.getByRole("textbox", { name: "Key", exact: true }).fill("/blob");
  await editor(page).fill("é");

  await button(page, "Hex").click();
  await expect(editor(page)).toHaveValue("c3 a9");
  await button(page, "Text").click();
  await expect(editor(page)).toHaveValue("é");
  await button(page, "Hex").click();
  await editor(page).fill("00 f");
  await button(page, "Text").click();
  await expect(page.getByText("pairs of hexadecimal digits")).toBeVisible();
  await editor(page).fill("00 ff");
  await button(page, "Text").click();
  await expect(page.getByText("editing it as text would alter it")).toBeVisible();
  await expectAccessible(page);
  await reviewAnd(page, "Create");

  await expect(page.getByText("Saved.")).toBeVisible();
  expect(await cluster.get("/blob")).toEqual(Buffer.from([0, 0xff]));
});
