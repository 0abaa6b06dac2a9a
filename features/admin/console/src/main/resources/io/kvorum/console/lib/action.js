import { useState } from "../vendor/preact.js";
import { asApiError } from "./api.js";

/** @import { ApiError } from "./api.js" */

/**
 * Tracks a call that the user starts, such as a write. It is never retried.
 *
 * @template {unknown[]} A
 * @param {(...args: A) => Promise<unknown>} action
 */
export function useAction(action) {
  const [state, setState] = useState(
    /** @type {{ busy: boolean, error?: ApiError }} */ ({ busy: false }),
  );

  /** @param {A} args */
  async function run(...args) {
    setState({ busy: true });
    try {
      await action(...args);
      setState({ busy: false });
    } catch (error) {
      setState({ busy: false, error: asApiError(error) });
    }
  }

  return { ...state, run };
}
