import { passwordOf } from "./support/cluster.js";
import { expect, expectAccessible, expectFitsPhone, test } from "./support/fixtures.js";

/** @type {(page: import("@playwright/test").Page) => Promise<string>} */
const sessionStorageOf = (page) => page.evaluate(() => JSON.stringify(sessionStorage));

test.beforeEach(({ cluster }) => cluster.enableAuth());

test("signing in keeps the token only in session storage, and signing out removes it", async ({
  page,
  context,
  ui,
}) => {
  await ui.open("access");
  ui.expectError(/status of 400.*authenticate/);
  await ui.signIn("root", "wrong");
  await expect(page.getByRole("alert")).toHaveText("The user name or password is incorrect.");
  await expectAccessible(page);
  await expectFitsPhone(page);

  const listing = page.waitForRequest(/user\/list/);
  await ui.signIn("root");
  const token = (await listing).headers().authorization;
  await page.reload();

  await expect(page.getByRole("table", { name: "Users" })).toContainText("root");
  expect(await sessionStorageOf(page)).toContain(token);
  expect(await sessionStorageOf(page)).not.toContain(passwordOf("root"));
  expect(await context.storageState()).toEqual({ cookies: [], origins: [] });

  await page.getByRole("button", { name: "Sign out" }).click();

  await expect(page.getByLabel("User name")).toBeFocused();
  expect(await sessionStorageOf(page)).toBe("{}");
});

test("when the token becomes invalid, the user signs in again and returns to the same view", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.addUser("alice", { "/app/": "READ" });
  await ui.open("access", { user: "alice" });
  await expect(page.getByRole("table", { name: "Roles" })).toBeVisible();

  ui.expectError(/status of 401/);
  await cluster.call("v3/auth/user/changepw", { name: "alice", password: "new" });

  await expect(page.getByText("Your session has expired.")).toBeVisible();
  await ui.signIn("alice", "new");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Access");
});

test("a link cannot make a member's console use another user's token", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.addUser("mallory", { "/drop/": "READWRITE" });
  const link = `${cluster.members[0].url}/ui/#token=${await cluster.authenticate("mallory")}`;

  await page.goto(link);
  await ui.signIn("root");
  await expect(page.getByRole("button", { name: "Sign out" })).toBeVisible();
  const signedIn = await sessionStorageOf(page);

  const probe = page.waitForResponse(/auth\/status/);
  await page.goto(link);
  await probe;
  await ui.goTo("Access");

  await expect(page.getByRole("table", { name: "Users" })).toContainText("mallory");
  expect(await sessionStorageOf(page)).toBe(signedIn);
});

test("an error that quotes a link does not end the session", async ({ page, ui }) => {
  ui.expectError(/400.*search/);

  await ui.open("keys?regex=true&search=(etcdserver: authentication failed");
  await ui.signIn("root");

  await expect(page.getByRole("alert")).toContainText("not valid RE2 syntax");
});

test("without a quorum, a password opens the overview, and becomes a token once it can", async ({
  page,
  ui,
  cluster,
}) => {
  const [, ...others] = cluster.members;
  ui.expectOutage();
  ui.expectError(/status of 400.*doctor/);
  await Promise.all(others.map((member) => member.kill()));
  await ui.open("overview");

  await ui.signIn("root", "wrong");
  await expect(page.getByRole("alert")).toHaveText("The user name or password is incorrect.");
  await ui.signIn("root");

  await expect(page.getByRole("region", { name: "Members" }).getByText("Unreachable")).toHaveCount(
    2,
  );
  expect(await sessionStorageOf(page)).toBe("{}");
  await ui.goTo("Access");
  await expect(page.getByText("Waiting for a quorum")).toBeVisible();

  await cluster.startMembers();

  await expect(page.getByRole("table", { name: "Users" })).toContainText("root");
  const { name } = (await page.waitForRequest(/doctor/)).postDataJSON();
  expect(name).toBeUndefined();
});

test("signing out also ends the session in a duplicated tab, even one that is on another page", async ({
  page,
  context,
  ui,
}) => {
  await ui.open("access", { user: "root" });
  /** A window that a page opens starts with a copy of its session storage. */
  async function duplicate() {
    const [tab] = await Promise.all([
      context.waitForEvent("page"),
      page.evaluate(() => void open(location.href)),
    ]);
    await expect(tab.getByRole("table", { name: "Users" })).toBeVisible();
    return tab;
  }
  const [polling, away] = [await duplicate(), await duplicate()];
  await away.goto(new URL("/version", page.url()).href);

  await page.getByRole("button", { name: "Sign out" }).click();

  await expect(polling.getByText("You signed out in another tab.")).toBeVisible();
  await away.goto(page.url());
  await expect(away.getByLabel("User name")).toBeVisible();
  expect([await sessionStorageOf(polling), await sessionStorageOf(away)]).toEqual(["{}", "{}"]);
  await ui.signIn("root");
  await expect(page.getByRole("table", { name: "Users" })).toBeVisible();
  await page.reload();
  await expect(page.getByRole("table", { name: "Users" })).toBeVisible();
});
