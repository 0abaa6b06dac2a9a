import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { base64, KVORUM, passwordOf } from "./support/cluster.js";
import { expect, test } from "./support/fixtures.js";

test("a page from another origin cannot write through the browser", async ({
  page,
  cluster,
  ui,
}) => {
  const [target, other] = cluster.members;
  // Another port is another origin, and this response has no policy that would stop the request.
  await page.route("**/favicon.ico", (route) => route.fulfill({ status: 204 }));
  await page.goto(`${other.url}/version`);
  ui.expectError(/status of 403/);
  const response = page.waitForResponse(`${target.url}/v3/kv/put`);

  await page.evaluate(
    ({ url, body }) => void fetch(url, { method: "POST", mode: "no-cors", body }).catch(() => {}),
    { url: `${target.url}/v3/kv/put`, body: JSON.stringify({ key: base64("/forged") }) },
  );

  expect((await response).status()).toBe(403);
  expect(await cluster.get("/forged")).toBeUndefined();
});

test("kvorum console acts as its user, but only for a page that has its token", async ({
  page,
  cluster,
  ui,
}) => {
  await cluster.enableAuth();
  const endpoints = cluster.members.map(({ url }) => url).join(",");
  const flags = [`--endpoints=${endpoints}`, `--user=root:${passwordOf("root")}`];
  const command = spawn(KVORUM, ["console", ...flags, "--command-timeout=1m"], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  try {
    const [url] = await once(createInterface(command.stdout), "line");
    ui.expectError(/status of 401/);
    await page.goto(url.replace(/#.*/, ""));
    await expect(page.getByText("This page is not authorized")).toBeVisible();

    await page.goto(url);

    await expect(page.getByText("Connected to")).toBeVisible();
    expect(page.url()).not.toContain("token");
  } finally {
    command.kill();
  }
});
