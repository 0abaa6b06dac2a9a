export const MAX_KEY_BYTES = 1 << 20;

/** Limits the total size of the keys in a list. Their number does not: one key can exceed 1 MiB. */
export class KeyBudget {
  #remaining;

  constructor(bytes = MAX_KEY_BYTES) {
    this.#remaining = bytes;
  }

  /**
   * Returns whether the list may take another key. The first one always fits.
   *
   * @param {import("./bytes.js").Bytes} key
   */
  admit(key) {
    const fits = this.#remaining > 0;
    this.#remaining -= key.length;
    return fits;
  }
}
