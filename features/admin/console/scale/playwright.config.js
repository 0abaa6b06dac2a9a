// The scale suite needs an idle machine and several minutes, so it is started by hand:
//
//   npx playwright test --config scale
//
// KEYS, RATE (writes per second), and SECONDS_PER_PAGE change its size. BENCH replaces the command
// `kvorum bench`, which generates the load.
import { defineConfig } from "@playwright/test";
import base from "../playwright.config.js";

export default defineConfig({
  workers: 1,
  outputDir: "../target/scale-results",
  timeout: 3_600_000,
  expect: base.expect,
  reporter: "list",
  use: base.use,
});
