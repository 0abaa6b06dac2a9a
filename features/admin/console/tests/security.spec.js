import { once } from "node:events";
import { createServer } from "node:http";
import { base64 } from "./support/cluster.js";
import { expect, test } from "./support/fixtures.js";

// A real server, because Chromium itself keeps a mocked site away from loopback addresses.
const foreignSite = createServer((_, response) => {
  response.setHeader("Content-Type", "text/html").end('<link rel="icon" href="data:," />');
});

let foreignUrl = "";

test.beforeAll(async () => {
  await once(foreignSite.listen(0, "127.0.0.1"), "listening");
  foreignUrl = `http://127.0.0.1:${/** @type {{ port: number }} */ (foreignSite.address()).port}/`;
});

test.afterAll(() => {
  foreignSite.close();
});

test("a foreign page can neither write through the browser nor open a WebSocket", async ({
  page,
  ui,
  cluster,
}) => {
  const { url } = cluster.members[0];
  const body = JSON.stringify({ key: base64("/planted"), value: base64("x") });
  // Such a request needs no preflight, so only the member can stop it.
  const put = () =>
    page.evaluate(
      ([url, body]) =>
        fetch(`${url}/v3/kv/put`, { method: "POST", mode: "no-cors", body }).then(
          () => {},
          () => {},
        ),
      [url, body],
    );
  const openWebSocket = () =>
    page.evaluate(
      (url) =>
        new Promise((resolve) => {
          const socket = new WebSocket(`${url}/v3/watch`);
          socket.onopen = socket.onerror = ({ type }) => resolve(type);
        }),
      url,
    );
  ui.expectError(/403/);

  await page.goto(foreignUrl);
  await put();

  expect(await cluster.get("/planted")).toBeUndefined();
  expect(await openWebSocket()).toBe("error");

  await ui.open("access");
  await put();

  expect(await cluster.get("/planted")).toEqual(Buffer.from("x"));
  expect(await openWebSocket()).toBe("open");
});

test("a foreign page cannot frame the console", async ({ page, ui, cluster }) => {
  ui.expectError(/frame-ancestors/);
  await page.goto(foreignUrl);
  const refusal = page.waitForEvent("console", (message) =>
    message.text().includes("frame-ancestors"),
  );

  await page.setContent(`<iframe src="${cluster.members[0].url}/ui/"></iframe>`);

  await refusal;
  await expect(page.frameLocator("iframe").locator("#app")).toHaveCount(0);
});

test("markup that reaches the page can run no script and reach no other host", async ({
  page,
  ui,
}) => {
  await ui.open("access");
  ui.expectError(/Content Security Policy/);

  const violated = await page.evaluate(
    (url) =>
      new Promise((resolve) => {
        const directives = new Set();
        addEventListener("securitypolicyviolation", ({ effectiveDirective }) => {
          if (directives.add(effectiveDirective).size === 2) {
            resolve([...directives].sort());
          }
        });
        document.body.insertAdjacentHTML("beforeend", `<img src="${url}" onerror="alert(1)">`);
      }),
    foreignUrl,
  );

  expect(violated).toEqual(["img-src", "script-src-attr"]);
});
