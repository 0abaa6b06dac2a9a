import { PHONE } from "./support/browser.js";
import { expect, expectAccessible, test } from "./support/fixtures.js";

const TITLES = [
  "Keys",
  "Time travel",
  "Activity",
  "Space",
  "Leases and locks",
  "Clients",
  "Access",
  "Overview",
];

test("every page opens on an empty store, and loads nothing from other hosts", async ({
  page,
  ui,
  cluster,
}) => {
  const origins = new Set();
  page.on("request", (request) => origins.add(new URL(request.url()).origin));
  await ui.open("");

  for (const title of TITLES) {
    await ui.goTo(title);
    await expect(page.getByRole("heading", { level: 1 })).toHaveText(title);
    await expect(page).toHaveTitle(`${title} · Kvorum`);
    await expect(page.getByText("Loading…")).toHaveCount(0);
  }

  expect([...origins]).toEqual([cluster.members[0].url]);
});

test("the keyboard can skip the navigation, and continues in the page that it opens", async ({
  page,
  ui,
}) => {
  await ui.open("nowhere");
  await expect(page.getByText("The console has no such page")).toBeVisible();

  await page.keyboard.press("Tab");
  await expect(page.getByRole("button", { name: "Skip to content" })).toBeInViewport();
  await page.keyboard.press("Enter");
  await expect(page.getByRole("main")).toBeFocused();

  await page.getByRole("link", { name: "Access" }).press("Enter");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Access");
  await expect(page.getByRole("main")).toBeFocused();
});

test("on a phone, the navigation is a menu that closes after a choice", async ({ page, ui }) => {
  await page.setViewportSize(PHONE);
  await ui.open("access");

  await page.getByRole("button", { name: "Menu" }).click();
  await expectAccessible(page);
  await ui.goTo("Clients");

  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Clients");
  await expect(page.getByRole("navigation", { name: "Pages" })).toBeHidden();
});

test("a chosen theme overrides the system's, and survives a reload", async ({ page, ui }) => {
  await page.emulateMedia({ colorScheme: "dark" });
  await ui.open("access");
  await expect(page.locator("html")).toHaveCSS("color-scheme", "dark");

  await page.getByRole("button", { name: "Use the light theme" }).click();
  await page.reload();

  await expect(page.locator("html")).toHaveCSS("color-scheme", "light");
});
