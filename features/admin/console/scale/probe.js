/** @import { Page } from "@playwright/test" */

/**
 * Returns what a page retains after a garbage collection. The nodes include detached ones.
 *
 * @param {Page} page
 */
export async function measureMemory(page) {
  const session = await page.context().newCDPSession(page);
  await session.send("HeapProfiler.collectGarbage");
  const { usedSize } = await session.send("Runtime.getHeapUsage");
  const { nodes } = await session.send("Memory.getDOMCounters");
  await session.detach();
  return { heapMiB: usedSize / 2 ** 20, nodes };
}

/**
 * Records tasks of more than 50 ms, and the time from each input to the next paint. The browser
 * omits inputs that take less than 16 ms.
 *
 * @param {Page} page
 * @returns {Promise<() => Promise<{ tasks: number[], inputs: number[] }>>} a function that ends the
 *   recording, and returns the durations in milliseconds, longest first
 */
export async function recordDelays(page) {
  const recording = await page.evaluateHandle(() => {
    /** @type {(PerformanceEntry & { interactionId?: number })[]} */
    const entries = [];
    const observer = new PerformanceObserver((list) => entries.push(...list.getEntries()));
    for (const type of ["longtask", "event"]) {
      observer.observe(/** @type {PerformanceObserverInit} */ ({ type, durationThreshold: 16 }));
    }
    return { entries, observer };
  });
  return () =>
    recording.evaluate(({ entries, observer }) => {
      observer.disconnect();
      entries.sort((a, b) => b.duration - a.duration);
      // An input consists of several events, and the longest one counts.
      const inputs = new Map();
      for (const { interactionId, duration } of entries) {
        if (interactionId && !inputs.has(interactionId)) inputs.set(interactionId, duration);
      }
      const tasks = entries.filter(({ entryType }) => entryType === "longtask");
      return { tasks: tasks.map(({ duration }) => duration), inputs: [...inputs.values()] };
    });
}
