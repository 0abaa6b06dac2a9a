/** @import { Locator } from "@playwright/test" */

/**
 * Returns the characters of an element as they are drawn: line by line, from left to right, and
 * without those that an ancestor cuts off at its right edge.
 *
 * @param {Locator} locator
 */
export function drawnText(locator) {
  return locator.evaluate((element) => {
    const drawn = [];
    const texts = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
    for (let node = texts.nextNode(); node; node = texts.nextNode()) {
      let edge = Infinity;
      for (let parent = node.parentElement; parent; parent = parent.parentElement) {
        if (getComputedStyle(parent).overflowX !== "visible") {
          edge = Math.min(edge, parent.getBoundingClientRect().right);
        }
      }
      for (const { 0: character, index } of (node.textContent ?? "").matchAll(/./gu)) {
        const range = document.createRange();
        range.setStart(node, index);
        range.setEnd(node, index + character.length);
        const { left, right, top, height } = range.getBoundingClientRect();
        if (right <= edge) drawn.push({ character, left, top, height });
      }
    }
    // Characters of different fonts are not exactly level.
    drawn.sort((a, b) =>
      Math.abs(a.top - b.top) > a.height / 2 ? a.top - b.top : a.left - b.left,
    );
    return drawn.map(({ character }) => character).join("");
  });
}
