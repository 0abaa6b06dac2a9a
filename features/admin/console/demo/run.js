// Starts a cluster with the demonstration data, and takes screenshots of its console.
//
//   node demo/run.js               prints the URL, and runs until it is interrupted
//   node demo/run.js readme        updates the screenshots in docs/assets
//   node demo/run.js pages [NAME]  saves all pages, or those named, in target/screenshots
import { chromium } from "@playwright/test";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { chromiumPath, LAPTOP, saveScreenshots } from "../tests/support/browser.js";
import { Cluster, passwordOf } from "../tests/support/cluster.js";
import { ConsolePage } from "../tests/support/console-page.js";
import { startDemoClients } from "./clients.js";
import { changeConfiguration, loadDemoData } from "./data.js";

const ASSETS = fileURLToPath(new URL("../../../../docs/assets", import.meta.url));

// How long the plots and live views get to fill: between two changes, and on each page.
const CHANGE_MILLIS = 25_000;
const VIEW_MILLIS = 2500;

const VIEWS = {
  keys: "keys?key=/config/checkout/database",
  "time-travel": "time-travel?prefix=/config/&revision=40",
  activity: "activity",
  space: "space",
  leases: "leases",
  clients: "clients",
  access: "access",
  overview: "overview",
};

const [mode, ...names] = process.argv.slice(2);
const clients = new AbortController();
const cluster = await Cluster.start(["--auto-compaction-retention=24h"]);
try {
  await loadDemoData(cluster);
  await startDemoClients(cluster, clients.signal);
  const good = await changeConfiguration(cluster, () =>
    sleep(mode === "readme" ? CHANGE_MILLIS : 0),
  );
  if (mode === "readme") {
    await withConsole((ui) => saveReadmeScreenshots(ui, good));
  } else if (mode === "pages") {
    await withConsole(savePages);
  } else {
    console.log(
      `Open ${cluster.members[0].url}/ui/ and sign in as root with ${passwordOf("root")}.`,
    );
    await Promise.race([once(process, "SIGINT"), once(process, "SIGTERM")]);
  }
} finally {
  clients.abort();
  await cluster.stop();
}

/** @param {(ui: ConsolePage) => Promise<void>} action */
async function withConsole(action) {
  const browser = await chromium.launch({
    executablePath: chromiumPath(),
    args: ["--disable-lcd-text"],
  });
  try {
    const ui = new ConsolePage(await browser.newPage({ viewport: LAPTOP }), cluster);
    await ui.open("overview", { user: "root" });
    await action(ui);
    ui.unexpectedErrors.forEach((error) => console.error(error));
  } finally {
    await browser.close();
  }
}

/**
 * @param {ConsolePage} ui
 * @param {number} revision the one to travel to
 */
async function saveReadmeScreenshots(ui, revision) {
  const { page } = ui;
  await sleep(VIEW_MILLIS);
  const checks = await page.getByRole("region", { name: "Checks" }).boundingBox();
  await page.setViewportSize({ ...LAPTOP, height: Math.floor(checks?.y ?? LAPTOP.height) });
  await page.screenshot({ path: `${ASSETS}/console.png` });
  await ui.open(`time-travel?prefix=/config/&revision=${revision}`);
  await sleep(VIEW_MILLIS);
  await page.screenshot({ path: `${ASSETS}/time-travel.png` });
}

/** @param {ConsolePage} ui */
async function savePages(ui) {
  for (const [name, view] of Object.entries(VIEWS)) {
    if (names.length === 0 || names.includes(name)) {
      await ui.open(view);
      await sleep(VIEW_MILLIS);
      await saveScreenshots(ui.page, name);
    }
  }
}
