import { useLayoutEffect, useState } from "../vendor/preact.js";

/**
 * A value that outlives the components that show it.
 *
 * @template T
 */
export class Store {
  /** @type {Set<(value: T) => void>} */
  #listeners = new Set();
  #value;

  /** @param {T} value */
  constructor(value) {
    this.#value = value;
  }

  get value() {
    return this.#value;
  }

  /** @param {T} value */
  set(value) {
    this.#value = value;
    [...this.#listeners].forEach((listener) => listener(value));
  }

  /**
   * @param {(value: T) => void} listener
   * @returns {() => void} a function that unsubscribes
   */
  subscribe(listener) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

/**
 * Returns the value of a store, and renders the component again when it changes.
 *
 * @template T
 * @param {Store<T>} store
 */
export function useStore(store) {
  const [, setRendered] = useState(store.value);
  useLayoutEffect(() => {
    setRendered(store.value);
    return store.subscribe(setRendered);
  }, [store]);
  return store.value;
}
