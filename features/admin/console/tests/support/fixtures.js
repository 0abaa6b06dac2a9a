import { test as base, expect } from "@playwright/test";
import { Cluster } from "./cluster.js";
import { ConsolePage } from "./console-page.js";

export { expect };
export { expectAccessible, expectFitsPhone, saveScreenshots } from "./browser.js";

/**
 * Adds the fixtures `cluster`, which all tests share and each finds empty, and `ui`, which fails
 * the test if the browser reports an error.
 */
export const test = base.extend(
  /** @type {import("@playwright/test").Fixtures<{ ui: ConsolePage }, { cluster: Cluster }, import("@playwright/test").PlaywrightTestArgs>} */ ({
    cluster: [
      async ({}, use) => {
        const cluster = await Cluster.start();
        await use(cluster);
        await cluster.stop();
      },
      { scope: "worker", timeout: 150_000 },
    ],
    ui: [
      async ({ page, cluster }, use) => {
        await cluster.reset();
        const ui = new ConsolePage(page, cluster);
        await use(ui);
        expect(ui.unexpectedErrors, "errors in the browser's console").toEqual([]);
      },
      { auto: true },
    ],
  }),
);
