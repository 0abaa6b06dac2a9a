import { formatCount, plural } from "../lib/format.js";
import { html, useState } from "../vendor/preact.js";
import { Button } from "./controls.js";

/**
 * Returns how many items of a list to show, and a function that doubles that number.
 *
 * @param {number} initial
 * @returns {[number, () => void]}
 */
export function useLimit(initial) {
  const [limit, setLimit] = useState(initial);
  return [limit, () => setLimit(2 * limit)];
}

/**
 * Ends a list that shows only a part of its items: it says so, and leads to the rest.
 *
 * @param {{ shown: number, total: number, noun: string, nouns?: string, onMore: () => void }} props
 */
export function ShowMore({ shown, total, noun, nouns, onMore }) {
  return (
    shown < total &&
    html`
      <div class="list-end">
        <span>${formatCount(shown)} of ${plural(total, noun, nouns)}</span>
        <${Button} small onClick=${onMore}>Show more<//>
      </div>
    `
  );
}
