import { escapeKey } from "../../../lib/bytes.js";

/** @import { Row } from "./tree-model.js" */

const PAGE_STEP_ROWS = 10;

/**
 * Returns what a key press does in a tree, following the ARIA Authoring Practices.
 *
 * @param {string} pressed the event's `key`
 * @param {Row[]} rows
 * @param {number} index the active row
 * @returns {number | "toggle" | "activate" | undefined} a number is the row to move to
 */
export function commandFor(pressed, rows, index) {
  const row = rows[index];
  const last = rows.length - 1;
  const expanded = row.type === "child" && row.directory ? row.expanded : undefined;
  switch (pressed) {
    case "ArrowDown":
      return Math.min(index + 1, last);
    case "ArrowUp":
      return Math.max(index - 1, 0);
    case "PageDown":
      return Math.min(index + PAGE_STEP_ROWS, last);
    case "PageUp":
      return Math.max(index - PAGE_STEP_ROWS, 0);
    case "Home":
      return 0;
    case "End":
      return last;
    case "ArrowRight":
      if (expanded === false) return "toggle";
      return rows[index + 1]?.level > row.level ? index + 1 : index;
    case "ArrowLeft": {
      if (expanded) return "toggle";
      const parent = rows.findLastIndex((other, i) => i < index && other.level < row.level);
      return parent < 0 ? index : parent;
    }
    case "Enter":
    case " ":
      return "activate";
    default:
      return undefined;
  }
}

/**
 * Returns the next row whose name starts with the typed text. A first character moves on from the
 * active row, and further ones stay on it for as long as it matches.
 *
 * @param {string} typed
 * @param {Row[]} rows
 * @param {number} index the active row
 */
export function findByName(typed, rows, index) {
  const start = typed.length === 1 ? index + 1 : index;
  for (let offset = 0; offset < rows.length; offset++) {
    const candidate = (start + offset) % rows.length;
    const row = rows[candidate];
    const name = row.type === "child" ? escapeKey(row.key.slice(row.parent.length)) : "";
    if (name.toLowerCase().startsWith(typed.toLowerCase())) return candidate;
  }
  return index;
}
