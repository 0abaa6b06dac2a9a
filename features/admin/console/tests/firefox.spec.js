// Every page and the main flows in Firefox. The other specs test the rules, in Chromium, so these
// tests concentrate on what a browser does for the console: layout, input, streams, and URLs.
import { expect } from "@playwright/test";
import { readFile } from "node:fs/promises";
import { startDemoClients } from "../demo/clients.js";
import { changeConfiguration, loadDemoData } from "../demo/data.js";
import { byRole, test } from "./support/firefox.js";
import { HOSTILE_TEXT, hostileKey } from "./support/hostile.js";
import { putAll } from "./support/keys.js";

/** @import { FirefoxConsole } from "./support/firefox.js" */

const CONTENT = "[aria-label=Content]";
const DIFF_LINES = "[aria-label=Diff] :is(del, ins)";
const CHANGES = "table[aria-label='Recent changes'] tbody tr";
const SELECTED_ROW = "[role=treeitem][aria-selected=true]";

/** The pages by title, each with a text that it shows once it has loaded the demonstration data. */
const PAGES = {
  Keys: "config/",
  "Time travel": "Undo reaches back to",
  Activity: "/jobs/",
  Space: "registry/",
  "Leases and locks": "schema-migration",
  Clients: "checkout/2.14.0",
  Access: "deploy-bot",
  Overview: "It can tolerate the failure of 1",
};

/** @param {FirefoxConsole} ui */
async function reviewAndSave(ui) {
  await ui.click("button", "Review and save");
  await ui.click("button", "Save");
}

/**
 * Runs in the browser. Returns whether each plot has pixels in the color of its line, which its
 * axes and labels do not use.
 */
function plotsHaveLines() {
  return [...document.querySelectorAll(".plot")].map((plot) => {
    const { width, height } = plot.querySelector("canvas") ?? { width: 1, height: 1 };
    const context = /** @type {OffscreenCanvasRenderingContext2D} */ (
      new OffscreenCanvas(width, height + 1).getContext("2d")
    );
    context.fillStyle = getComputedStyle(plot).caretColor;
    context.fillRect(0, 0, 1, 1);
    plot.querySelectorAll("canvas").forEach((canvas) => context.drawImage(canvas, 0, 1));
    const { data } = context.getImageData(0, 0, width, height + 1);
    const [line, ...pixels] = new Uint32Array(data.buffer);
    return pixels.includes(line);
  });
}

test("every page shows a busy cluster, and fits a phone and a laptop", async ({ ui, cluster }) => {
  test.slow();
  const clients = new AbortController();
  await loadDemoData(cluster);
  await changeConfiguration(cluster, async () => {});
  try {
    await startDemoClients(cluster, clients.signal);
    await ui.open("access");
    await ui.signIn("root");
    await ui.expectTexts("nav[aria-label=Pages] a").toHaveLength(Object.keys(PAGES).length);

    for (const [title, text] of Object.entries(PAGES)) {
      await ui.page.locator(`nav[aria-label=Pages] ::-p-text(${title})`).click();
      await ui.expectText("h1").toBe(title);
      await ui.expectText("main").toContain(text);
      await ui.expectTexts(".loading").toEqual([]);
      await ui.expectFits(title.toLowerCase().replaceAll(" ", "-"));
    }

    await expect.poll(() => ui.page.evaluate(plotsHaveLines)).toEqual([true, true, true, true]);
  } finally {
    clients.abort();
  }
});

test("a chosen theme survives a reload", async ({ ui }) => {
  const scheme = () => ui.page.$eval("html", (html) => getComputedStyle(html).colorScheme);
  await ui.open("overview");

  await ui.click("button", "Use the dark theme");
  await ui.page.reload();

  await expect.poll(scheme).toBe("dark");
  await ui.expectText("[aria-label=Verdict]").toContain("It can tolerate");
  await ui.expectFits("dark");
});

test("a session survives a reload, and signing out ends it in every tab", async ({
  ui,
  cluster,
}) => {
  await cluster.enableAuth();
  await ui.open("access");
  await ui.signIn("root", "wrong");
  await ui.expectText("[role=alert]").toBe("The user name or password is incorrect.");
  await ui.expectFits("login");
  await ui.signIn("root");
  await ui.expectText("table[aria-label=Users]").toContain("root");
  await ui.page.reload();
  await ui.expectText("table[aria-label=Users]").toContain("root");
  const opened = new Promise((resolve) => ui.page.once("popup", resolve));
  await ui.page.evaluate(() => void open(location.href));
  const duplicate = /** @type {import("puppeteer-core").Page} */ (await opened);

  await duplicate.locator(byRole("button", "Sign out")).click();

  await ui.page.bringToFront();
  await ui.expectText("main").toContain("You signed out in another tab.");
  expect(await ui.page.evaluate(() => sessionStorage.length)).toBe(0);
});

test("the tree works from the keyboard, and follows changes and the back button", async ({
  ui,
  cluster,
}) => {
  await putAll(cluster, { "/app/a": "1", "/app/zone": "eu", "/web/x": "" });
  await ui.open("keys?key=/app/a");
  await ui.expectText(SELECTED_ROW).toMatch(/^a/);

  await ui.page.focus("[role=tree]");
  await ui.press("ArrowDown", "Enter");
  await ui.expectText(CONTENT).toBe("eu");
  await putAll(cluster, { "/app/zone": "us", "/app/added": "" });

  await ui.expectText(CONTENT).toBe("us");
  await ui.expectText("[role=tree]").toContain("added");
  await ui.page.goBack();
  await ui.expectText(CONTENT).toBe("1");
});

test("a search finds keys and values that are not ASCII", async ({ ui, cluster }) => {
  await putAll(cluster, { "/a/0": "größe 🙂", "/a/Größe": "", "/a/z": "hay", "/b/größe": "" });
  await ui.open("keys?prefix=/a/");

  await ui.type("input[type=search]", "größe");
  await ui.press("Enter");

  await ui.expectTexts("[aria-label=Matches] a").toEqual(["/a/0", "/a/Größe"]);
  await ui.expectText("[aria-label=Matches]").toContain("größe 🙂");
  await ui.expectFits("search");
});

test("an edit survives Escape and a conflict, and keeps the line endings", async ({
  ui,
  cluster,
}) => {
  await cluster.put("/conf", "\ufeffa: 1\r\nb: old\r\n");
  await ui.open("keys?key=/conf&edit=true");
  await ui.type("textarea", "a: 1\nb: mine\n");
  await ui.click("button", "Review and save");
  await ui.expectTexts(DIFF_LINES).toEqual(["b: old", "b: mine"]);
  await ui.press("Escape");
  await ui.expectTexts("dialog").toEqual([]);
  await ui.expectText(":focus").toBe("Review and save");
  await cluster.put("/conf", "\ufeffa: 1\r\nb: theirs\r\n");

  await reviewAndSave(ui);

  await ui.expectText("[role=alert]").toContain("someone else has written this key");
  await ui.expectTexts(DIFF_LINES).toEqual(["b: theirs", "b: mine"]);
  expect(String(await cluster.get("/conf"))).toContain("theirs");
  await ui.expectFits("conflict");
  await ui.click("button", "Overwrite");
  await ui.expectText(CONTENT).toContain("b: mine");
  expect(String(await cluster.get("/conf"))).toBe("\ufeffa: 1\r\nb: mine\r\n");
});

test("a binary key survives its URL, and its value is edited in hexadecimal", async ({
  ui,
  cluster,
}) => {
  const key = hostileKey("/", "'`+ \0");
  await cluster.put(key, Buffer.from([0xc3, 0x28, 0x3c]));
  await cluster.put(`/${"long".repeat(2000)}`, "");
  await ui.open("keys");

  await ui.page.locator("#tree-row-1").click();
  await ui.expectText(SELECTED_ROW).toContain(HOSTILE_TEXT);
  await ui.page.reload();
  await ui.expectText(CONTENT).toContain("c3 28 3c");
  await ui.click("link", "Edit");
  await ui.type("textarea", "c3 28 ff");
  await reviewAndSave(ui);

  await ui.expectText(CONTENT).toContain("c3 28 ff");
  expect(await cluster.get(key)).toEqual(Buffer.from([0xc3, 0x28, 0xff]));
  await ui.expectFits("binary");
  await ui.page.locator("#tree-row-2").click();
  await ui.expectText("main").toContain("The value is empty");
  await ui.expectFits("long-key");
});

test("a download has the bytes of the value", async ({ ui, cluster }, testInfo) => {
  const value = Buffer.from(Array.from({ length: 500_000 }, (_, i) => i % 251));
  await cluster.put("/blob", value);
  await ui.open("keys?key=/blob");

  await ui.click("button", "Download");

  await expect(async () => {
    expect(value.equals(await readFile(testInfo.outputPath("value")))).toBe(true);
  }).toPass({ timeout: 30_000 });
});

test("a copied value can be pasted into another key", async ({ ui, cluster }) => {
  const value = "größe:\u00a0🙂\n\tend";
  await putAll(cluster, { "/from": value, "/to": "" });
  await ui.open("keys?key=/from");

  await ui.click("button", "Copy");
  await ui.expectText("body").toContain("Copied.");
  await ui.open("keys?key=/to&edit=true");
  await ui.page.locator("textarea").click();
  await ui.shortcut("v");
  await reviewAndSave(ui);

  await expect.poll(async () => String(await cluster.get("/to"))).toBe(value);
});

test("a key's history shows a change, and restores an earlier value", async ({ ui, cluster }) => {
  await cluster.put("/port", `{"port":80}`);
  const revision = await cluster.put("/port", `{"port":443}`);
  await ui.open(`keys?key=/port&tab=history&change=${revision}`);
  await ui.expectTexts(DIFF_LINES).toEqual([`"port": 80`, `"port": 443`]);
  await ui.expectFits("history");

  await ui.page.locator("button ::-p-text(Created)").click();
  await ui.expectTexts(DIFF_LINES).not.toContain(`"port": 443`);
  await ui.click("link", "Restore this value");
  await reviewAndSave(ui);

  await expect.poll(async () => String(await cluster.get("/port"))).toBe(`{"port":80}`);
});

test("a change appears in the tail while it is open, and can be undone", async ({
  ui,
  cluster,
}) => {
  await cluster.put("undo/a", "good");
  await ui.open("activity?prefix=undo/");
  await ui.expectTexts(CHANGES).toHaveLength(1);

  const mistake = await putAll(cluster, { "undo/a": "bad", "undo/b": "bad" });
  await ui.click("button", `Undo revision ${mistake}`);
  await ui.expectTexts("[aria-label='Affected keys'] li").toHaveLength(2);
  await ui.expectFits("undo");
  await ui.click("button", "Undo 2 changes");

  await ui.expectText("[aria-label=Undo]").toContain("Rolled back 2 keys.");
  expect(String(await cluster.get("undo/a"))).toBe("good");
  expect(await cluster.get("undo/b")).toBeUndefined();
});

test("the slider and the time field select a revision, and a rollback restores it", async ({
  ui,
  cluster,
}) => {
  const differences = "table[aria-label=Differences] a";
  const good = await putAll(cluster, { "/app/port": "80", "/app/gone": "old" });
  await cluster.deletePrefix("/app/gone");
  const current = await cluster.put("/app/port", "0");
  await ui.open("time-travel?prefix=/app/");

  // The field starts at the present, and its third part is the year.
  const time = await ui.page.locator("input[type=datetime-local]").waitHandle();
  const year = () => time.evaluate(({ value }) => parseInt(value));
  const thisYear = await year();
  await time.focus();
  await ui.press("Tab", "Tab", "ArrowUp");
  await expect.poll(year).toBe(thisYear + 1);
  await ui.click("button", "Go");
  await expect.poll(() => ui.page.url()).toMatch(new RegExp(`revision=${current}$`));
  await ui.page.focus("input[type=range]");
  await ui.press("ArrowLeft", "ArrowLeft");
  await expect.poll(() => ui.page.url()).toMatch(new RegExp(`revision=${good}$`));
  await ui.expectTexts(differences).toEqual(["gone", "port"]);
  await ui.expectFits("differences");
  await ui.click("button", "Roll back");
  await ui.click("button", "Roll back 2 keys");

  await ui.expectText("[aria-label=Rollback]").toContain("Rolled back 2 keys.");
  expect(String(await cluster.get("/app/port"))).toBe("80");
});

test("a large rollback asks before a reload, and resumes after it", async ({ ui, cluster }) => {
  await cluster.putMany(299, (i) => `/n/${i}`);
  const revision = await cluster.put("/n/299", "");
  await cluster.deletePrefix("/n/");
  await ui.open(`time-travel?prefix=/n/&revision=${revision}`);
  await ui.click("button", "Roll back");
  await ui.expectText("dialog").toContain("Roll back 300 keys");
  await ui.page.setRequestInterception(true);
  let stalled = false;
  ui.page.on("request", (request) => {
    if (!stalled && request.url().endsWith("/rollback")) stalled = true;
    else request.continue().catch(() => {}); // The reload cancels some requests.
  });
  await ui.click("button", "Roll back 300 keys");
  await expect.poll(() => stalled).toBe(true);
  /** @type {string[]} */
  const prompts = [];
  ui.page.on("dialog", (dialog) => {
    prompts.push(dialog.type());
    dialog.accept();
  });

  await ui.page.reload();

  expect(prompts).toEqual(["beforeunload"]);
  await ui.expectText("[aria-label=Rollback]").toContain("Interrupted");
  await ui.click("button", "Resume");
  await ui.expectText("[aria-label=Rollback]").toContain("Rolled back 300 keys.");
  expect(await cluster.count("/n/")).toBe(300);
});

test("the console reports that its member is down, and recovers with it", async ({
  ui,
  cluster,
}) => {
  await cluster.put("/flag", "before");
  await ui.open("keys?key=/flag");
  await ui.expectText(CONTENT).toBe("before");

  await cluster.members[0].kill();
  await ui.expectText(".banner").toContain("This member is not responding.");
  await cluster.startMembers();
  await cluster.put("/flag", "after");

  await ui.expectText(CONTENT).toBe("after");
  await ui.expectTexts(".banner").toEqual([]);
});
