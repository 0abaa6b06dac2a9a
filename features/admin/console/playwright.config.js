import { defineConfig } from "@playwright/test";
import { chromiumPath, LAPTOP } from "./tests/support/browser.js";

export default defineConfig({
  testDir: "tests",
  outputDir: "target/playwright-results",
  // The tests share one cluster, and some of them kill its members.
  workers: 1,
  timeout: 120_000,
  expect: { timeout: 30_000 },
  reporter: [["list"], ["junit", { outputFile: "target/playwright-reports/TEST-console.xml" }]],
  use: {
    launchOptions: { executablePath: chromiumPath() },
    viewport: LAPTOP,
    actionTimeout: 30_000,
    screenshot: "only-on-failure",
  },
});
