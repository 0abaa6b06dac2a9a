import { useCallback, useLayoutEffect, useMemo, useRef, useState } from "../vendor/preact.js";
import { asApiError } from "./api.js";

/** @import { ApiError } from "./api.js" */

/**
 * @template T
 * @typedef {object} Query
 * @property {T | undefined} data the latest result, which is kept if a later attempt fails
 * @property {ApiError | undefined} error the failure of the latest attempt
 * @property {boolean} loading whether the first attempt with these dependencies is still running
 * @property {() => void} refresh starts the next attempt at once
 */

/**
 * @template T
 * @typedef {(signal: AbortSignal, previous: T | undefined) => Promise<T>} Loader
 */

const DEFAULT_INTERVAL_MILLIS = 1000;
const COSTLY_PAUSE_FACTOR = 4;
const RETRY_MILLIS = 2000;

/**
 * Calls `load` repeatedly while the component is mounted and the tab is visible, one call at a time.
 * It starts over when a dependency changes, and stops after an error that a retry would not fix.
 *
 * @template T
 * @param {Loader<T>} load
 * @param {unknown[]} dependencies
 * @param {{ interval?: number, keepData?: boolean, costly?: boolean }} options `interval` is the
 *   pause between calls. `costly` extends it after a slow call, to limit the load on the member.
 *   `keepData` keeps the result for the old dependencies until there is a new one.
 * @returns {Query<T>}
 */
export function usePoll(load, dependencies, options = {}) {
  const { interval = DEFAULT_INTERVAL_MILLIS, keepData = false, costly = false } = options;
  const subject = useMemo(() => ({}), dependencies);
  const [refreshes, setRefreshes] = useState(0);
  const [result, setResult] = useState(
    /** @type {{ subject?: object, data?: T, error?: ApiError }} */ ({}),
  );
  const latest = useRef({ load, result });
  latest.current = { load, result };

  useLayoutEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    let data = latest.current.result.subject === subject ? latest.current.result.data : undefined;

    /** @returns {Promise<number>} the pause before the next attempt */
    async function attempt() {
      const start = performance.now();
      try {
        data = await latest.current.load(signal, data);
        signal.throwIfAborted();
        setResult({ subject, data });
        return Math.max(interval, costly ? (performance.now() - start) * COSTLY_PAUSE_FACTOR : 0);
      } catch (thrown) {
        if (signal.aborted) {
          return Infinity;
        }
        const error = asApiError(thrown);
        setResult({ subject, data: error.kind === "denied" ? undefined : data, error });
        return error.transient ? RETRY_MILLIS : Infinity;
      }
    }

    repeat(attempt, signal);
    return () => controller.abort();
  }, [subject, interval, refreshes]);

  const refresh = useCallback(() => setRefreshes((count) => count + 1), []);
  const loading = result.subject !== subject;
  return {
    data: loading && !keepData ? undefined : result.data,
    error: loading ? undefined : result.error,
    loading,
    refresh,
  };
}

/**
 * Like `usePoll`, but stops after the first success.
 *
 * @template T
 * @param {Loader<T>} load
 * @param {unknown[]} dependencies
 * @param {{ keepData?: boolean }} [options]
 */
export function useLoad(load, dependencies, options) {
  return usePoll(load, dependencies, { ...options, interval: Infinity });
}

/**
 * @param {() => Promise<number>} attempt
 * @param {AbortSignal} signal
 */
async function repeat(attempt, signal) {
  while (!signal.aborted) {
    const pause = await attempt();
    if (pause === Infinity) {
      return;
    }
    await new Promise((resolve) => setTimeout(resolve, pause));
    while (document.hidden && !signal.aborted) {
      await new Promise((resolve) =>
        document.addEventListener("visibilitychange", resolve, { once: true, signal }),
      );
    }
  }
}
