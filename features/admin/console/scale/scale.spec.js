import { expect, test } from "../tests/support/fixtures.js";
import { row } from "../tests/support/keys.js";
import { fill, keyName, PREFIX, startWrites } from "./load.js";
import { measureMemory, recordDelays } from "./probe.js";

/** @import { Locator, Page } from "@playwright/test" */

const KEYS = Number(process.env.KEYS ?? 1_000_000);
const RATE = Number(process.env.RATE ?? 2000);
const SECONDS_PER_PAGE = Number(process.env.SECONDS_PER_PAGE ?? 60);

const MAX_NODES = 15_000;
const MAX_HEAP_MIB = 32;

/** During the last two thirds of a visit, by when every buffer should be full. */
const MAX_HEAP_GROWTH_MIB = 4;

const INPUT_INTERVAL_MILLIS = 400;

/** `kvorum bench` may have to be built first. */
const BENCH_START_TIMEOUT_MILLIS = 600_000;

/**
 * @typedef {object} Visit
 * @property {string} name
 * @property {string} view
 * @property {Locator} ready is visible once the page shows its data
 * @property {Locator} target receives the key presses
 * @property {string[]} presses are repeated for the whole visit
 */

/**
 * @param {Page} page
 * @param {number} filled the revision at which all keys existed
 * @returns {Visit[]}
 */
function visits(page, filled) {
  const middle = keyName(KEYS >> 1);
  const main = page.getByRole("main");
  return [
    {
      name: "Keys",
      view: `keys?key=${PREFIX}${middle}`,
      ready: row(page, middle),
      target: page.getByRole("tree"),
      // Selects a key, and then turns to the next page.
      presses: ["ArrowDown", "Enter", "PageDown", "End", "Enter", "ArrowDown"],
    },
    {
      name: "Time travel",
      view: `time-travel?prefix=${PREFIX}&revision=${filled}`,
      ready: page.getByRole("table", { name: "Differences" }),
      target: page.getByRole("slider"),
      presses: ["PageUp", "PageUp", "ArrowLeft", "PageDown", "PageDown"],
    },
    {
      name: "Activity",
      view: `activity?prefix=${PREFIX}`,
      ready: main.getByText(/0{10}/).first(),
      target: main.getByRole("textbox").first(),
      presses: ["x", "Backspace"],
    },
    {
      name: "Space",
      view: `space?prefix=${PREFIX}`,
      ready: main.getByRole("table").first(),
      target: main.getByRole("button", { name: "Refresh" }),
      presses: ["Enter", "Shift", "Shift", "Shift", "Shift"],
    },
  ];
}

/**
 * Presses keys at a person's pace.
 *
 * @param {Visit} visit
 * @param {number} seconds
 * @returns {Promise<number>} how many
 */
async function interact({ target, presses }, seconds) {
  let count = 0;
  for (const end = Date.now() + seconds * 1000; Date.now() < end; count++) {
    await target.press(presses[count % presses.length]);
    await target.page().waitForTimeout(INPUT_INTERVAL_MILLIS);
  }
  return count;
}

test("the pages stay bounded with many keys and a high write rate", async ({
  page,
  ui,
  cluster,
}) => {
  const revision = async () => Number((await cluster.call("kvorum/v1/revisions")).current.revision);
  await fill(cluster, KEYS);
  const filled = await revision();
  const stopWrites = startWrites(cluster, { keys: KEYS, rate: RATE });
  await expect
    .poll(revision, { timeout: BENCH_START_TIMEOUT_MILLIS })
    .toBeGreaterThan(filled + RATE);

  /** @type {Record<string, object>} */
  const report = {};
  for (const visit of visits(page, filled)) {
    const start = { millis: Date.now(), revision: await revision() };
    await ui.open(visit.view);
    await expect(visit.ready).toBeVisible();
    const openMillis = Date.now() - start.millis;

    await interact(visit, SECONDS_PER_PAGE / 3);
    const before = await measureMemory(page);
    const stopRecording = await recordDelays(page);
    const presses = await interact(visit, (2 * SECONDS_PER_PAGE) / 3);
    const { tasks, inputs } = await stopRecording();
    const after = await measureMemory(page);
    const rate = (((await revision()) - start.revision) * 1000) / (Date.now() - start.millis);
    await page.screenshot({ path: test.info().outputPath(`${visit.name}.png`) });

    report[visit.name] = {
      "writes/s": Math.round(rate),
      "open ms": openMillis,
      nodes: after.nodes,
      "heap MiB": [before, after].map(({ heapMiB }) => heapMiB.toFixed(1)).join(" to "),
      "input p50 ms": inputs[presses >> 1] ?? "<16",
      "input max ms": inputs[0] ?? "<16",
      "long tasks": tasks.length,
      "longest ms": tasks[0] ?? 0,
    };
    expect.soft(rate, `${visit.name}: writes per second`).toBeGreaterThan(0);
    expect.soft(after.nodes, `${visit.name}: DOM nodes`).toBeLessThan(MAX_NODES);
    expect.soft(after.heapMiB, `${visit.name}: heap`).toBeLessThan(MAX_HEAP_MIB);
    expect
      .soft(after.heapMiB - before.heapMiB, `${visit.name}: heap growth`)
      .toBeLessThan(MAX_HEAP_GROWTH_MIB);
  }
  stopWrites();
  console.table(report);
});
