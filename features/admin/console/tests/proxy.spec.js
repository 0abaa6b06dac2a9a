import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { KVORUM, passwordOf } from "./support/cluster.js";
import { expect, test } from "./support/fixtures.js";

/** @param {import("node:stream").Readable} output */
async function printedUrl(output) {
  for await (const line of createInterface(output)) {
    const url = /http:\S+#token=\S+/.exec(line);
    if (url) {
      return new URL(url[0]);
    }
  }
  throw new Error("kvorum console printed no URL");
}

test("kvorum console serves the pages with its own credentials, but only with its token", async ({
  page,
  ui,
  cluster,
}) => {
  await cluster.put("through-the-proxy", "x");
  await cluster.enableAuth();
  const endpoints = cluster.members.map(({ url }) => url).join(",");
  const flags = [
    `--endpoints=${endpoints}`,
    `--user=root:${passwordOf("root")}`,
    "--command-timeout=1m",
  ];
  const proxy = spawn(KVORUM, ["console", ...flags], { stdio: ["ignore", "pipe", "inherit"] });
  try {
    const url = await printedUrl(proxy.stdout);
    ui.expectError(/status of 401/);
    await page.goto(`${url.origin}/ui/`);
    await expect(page.getByText("Open the URL that kvorum console printed.")).toBeVisible();

    await page.goto(url.href);

    await expect(page.getByRole("region", { name: "Verdict" })).toContainText("It can tolerate");
    expect(page.url()).toBe(`${url.origin}/ui/#/overview`);
    await page.reload();
    for (const [title, text] of [
      ["Keys", "through-the-proxy"],
      ["Activity", "through-the-proxy"],
      ["Clients", "root"],
      ["Access", "All keys"],
    ]) {
      await ui.goTo(title);
      await expect(page.getByRole("heading", { level: 1 })).toHaveText(title);
      await expect(page.getByRole("main")).toContainText(text);
    }

    await page.goto(`${url.origin}/ui/#token=stale`);

    await expect(page.getByText("Open the URL that kvorum console printed.")).toBeVisible();
  } finally {
    proxy.kill();
  }
});
