// Whatever a screen shows can be typed into any field that takes it.
import { expect, test } from "./support/fixtures.js";
import { seededNames } from "./support/names.js";

const SEED = 127;

test("the text of a key finds that key in every field", async ({ page, ui, cluster }) => {
  const keys = seededNames(SEED, 8).map((name) => Buffer.from(`/trip/${name}.`, "latin1"));
  for (const key of keys) await cluster.put(key, "");
  const changes = page.getByRole("table", { name: "Recent changes" }).getByRole("link");
  /** @type {(label: string, text: string) => Promise<void>} */
  async function enter(label, text) {
    await page.getByLabel(label).fill(text);
    await page.keyboard.press("Enter");
  }
  await ui.open("activity?prefix=/trip/");
  await expect(changes).toHaveCount(keys.length);
  const shown = await changes.allTextContents();

  for (const text of shown) {
    await ui.open("activity?prefix=/trip/");
    await enter("Key contains", text);
    await expect(changes).toHaveText([text]);

    await ui.open("activity?prefix=none/");
    await expect(changes).toHaveCount(0);
    await enter("Key prefix", text);
    await expect(changes).toHaveText([text]);

    await ui.open("keys");
    await enter("Pattern", text);
    await expect(page.getByRole("list", { name: "Matches" }).getByRole("link")).toHaveText([text]);

    await enter("Go to key", text);
    await expect(page.getByRole("navigation", { name: "Prefix" })).toHaveText(`All keys${text}`);
    await expect(page.getByText("The value is empty")).toBeVisible();
  }
});

test("the text of a value finds its key", async ({ page, ui, cluster }) => {
  const values = ["a\u202eb\u{e0041}", "a\rb", String.raw`"a\\b\n\u{202e}" (*)`];
  for (const [i, value] of values.entries()) await cluster.put(`/value/${i}`, value);

  for (const [i] of values.entries()) {
    await ui.open(`keys?key=/value/${i}`);
    const text = await page.getByRole("group", { name: "Content" }).textContent();
    await ui.open("keys");
    await page.getByLabel("Pattern").fill(text ?? "");
    await page.keyboard.press("Enter");

    await expect(page.getByRole("list", { name: "Matches" }).getByRole("link")).toHaveText([
      `/value/${i}`,
    ]);
  }
});

test("the text of a user's name finds that user in Access", async ({ page, ui, cluster }) => {
  const names = seededNames(SEED, 8).map((name) => `${Buffer.from(name, "latin1")}.`);
  for (const name of names) await cluster.call("v3/auth/user/add", { name, password: "unused" });
  const users = page.getByRole("table", { name: "Users" }).locator("strong");
  await ui.open("access");
  await expect(users).toHaveCount(names.length);

  for (const text of await users.allTextContents()) {
    await page.getByRole("searchbox").fill(text);

    await expect(users).toHaveText([text]);
  }
});

test("anonymous finds the clients that are shown as such", async ({ page, ui }) => {
  await ui.open("clients?filter=anonymous");

  await expect(page.getByRole("table", { name: "Connections" })).toContainText("anonymous");
});
