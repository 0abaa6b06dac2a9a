import { base64 } from "./support/cluster.js";
import { expect, expectAccessible, expectFitsPhone, test } from "./support/fixtures.js";

test("with auth disabled, the page says so, and shows names and ranges as text", async ({
  page,
  ui,
  cluster,
}) => {
  const oddKey = Buffer.from("<b>\xff&#%/", "latin1");
  await cluster.addUser("<img src=x>\u202e", { "/app/": "READWRITE", "": "READ" }, "mixed");
  await cluster.addUser("bob", { ["/long".repeat(500)]: "READ" });
  for (const perm of [
    { permType: "WRITE", key: base64(oddKey) },
    { key: base64("a"), range_end: base64("m") },
  ]) {
    await cluster.call("v3/auth/role/grant", { name: "mixed", perm });
  }

  await ui.open("access");

  await expect(page.getByText("Auth is disabled.")).toBeVisible();
  await expect(page.getByRole("table", { name: "Users" })).toContainText(
    String.raw`<img src=x>\xe2\x80\xae`,
  );
  const permissions = page
    .getByRole("table", { name: "Roles" })
    .getByRole("row", { name: "mixed" });
  await expect(permissions.getByRole("listitem")).toHaveText([
    "All keysRead",
    "/app/ prefixRead and write",
    String.raw`<b>\xff&#%/Write`,
    "a up to mRead",
  ]);
  await expect(permissions.getByRole("link", { name: "<b>" })).toHaveAttribute(
    "href",
    "#/keys?key=%3Cb%3E%FF%26%23%25/",
  );
  await expectAccessible(page);
  await expectFitsPhone(page);

  await page.getByRole("searchbox").fill("BOB");
  await page.reload();

  await expect(page.getByRole("table", { name: "Roles" })).toContainText("bob-role");
  await expect(permissions).toBeHidden();
});

test("a user with one prefix sees only that role, and no request is denied", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.addUser("alice", { "/app/": "READWRITE" });
  await cluster.addUser("bob", { "/other/": "READ" });
  await cluster.enableAuth();

  await ui.open("access", { user: "alice" });

  await expect(page.getByRole("table", { name: "Roles" })).toContainText("/app/");
  await expect(page.getByRole("main")).not.toContainText("bob");
  await ui.goTo("Clients");
  await expect(page.getByText("Permission denied")).toBeVisible();
  await ui.goTo("Overview");
  await expect(page.getByRole("region", { name: "Verdict" })).toContainText("It can tolerate");
});

test("more users, roles, and permissions than are shown at first lead to the rest", async ({
  page,
  ui,
  cluster,
}) => {
  const prefixes = Array.from({ length: 52 }, (_, i) => [`/${i}/`, "READ"]);
  await cluster.addUser("a", Object.fromEntries(prefixes));
  for (let i = 10; i < 62; i++) await cluster.addUser(`user${i}`, {});
  await ui.open("access");

  for (const name of ["Users", "Roles"]) {
    const card = page.getByRole("region", { name });
    await expect(card).toContainText(`50 of 53 ${name.toLowerCase()}`);
    await card.getByRole("button", { name: "Show more" }).last().click();
    await expect(card.locator("tbody tr")).toHaveCount(53);
  }
  const role = page.getByRole("table", { name: "Roles" }).getByRole("row", { name: "a-role" });
  await role.getByRole("button", { name: "Show more" }).click();
  await expect(role.getByRole("link")).toHaveCount(52);
});
