import { test as base, expect } from "@playwright/test";
import { Cluster } from "./cluster.js";
import { ConsolePage } from "./console-page.js";

export { expect };
export { expectAccessible, expectFitsPhone, saveScreenshots } from "./browser.js";

/** Adds the fixture `cluster`, which all tests of a worker share. */
export const clusterTest = base.extend(
  /** @type {import("@playwright/test").Fixtures<{}, { cluster: Cluster }>} */ ({
    cluster: [
      async ({}, use) => {
        const cluster = await Cluster.start();
        await use(cluster);
        await cluster.stop();
      },
      { scope: "worker", timeout: 150_000 },
    ],
  }),
);

/** Adds the fixture `ui`, which empties the cluster, and fails the test if Chromium reports an error. */
export const test = clusterTest.extend(
  /** @type {import("@playwright/test").Fixtures<{ ui: ConsolePage }, {}, import("@playwright/test").PlaywrightTestArgs, { cluster: Cluster }>} */ ({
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
