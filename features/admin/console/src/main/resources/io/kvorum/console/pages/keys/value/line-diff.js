import { diffArrays } from "../../../vendor/diff/array.js";

/** Myers' algorithm takes time proportional to the product of these two. */
const MAX_COMPARED_LINES = 40_000;
const MAX_EDITS = 400;

const CONTEXT_LINES = 3;

/**
 * @typedef {object} DiffRow
 * @property {"same" | "removed" | "added" | "gap"} type
 * @property {string} text the line with its terminator, so that a change to that is visible too
 * @property {number} line its number in the old text if it was removed, and otherwise in the new one
 * @property {string} [counterpart] the line that it replaces, or that replaces it
 */

/** @typedef {{ value: string[], added?: boolean, removed?: boolean }} Run */

/**
 * Compares two texts line by line, and replaces unchanged lines far from any change with gaps.
 *
 * @param {string} before
 * @param {string} after
 * @returns {DiffRow[]}
 */
export function diffLines(before, after) {
  const runs = findRuns(splitLines(before), splitLines(after));
  /** @type {DiffRow[]} */
  const rows = [];
  let oldLine = 1;
  let newLine = 1;
  runs.forEach(({ value, added, removed }, position) => {
    const previous = runs[position - 1];
    const next = runs[position + 1];
    if (removed) {
      const others = next?.added ? next.value : [];
      value.forEach((text, i) =>
        rows.push({ type: "removed", text, line: oldLine + i, counterpart: others[i] }),
      );
    } else if (added) {
      const others = previous?.removed ? previous.value : [];
      value.forEach((text, i) =>
        rows.push({ type: "added", text, line: newLine + i, counterpart: others[i] }),
      );
    } else {
      const gapStart = previous ? CONTEXT_LINES : 0;
      const gapEnd = value.length - (next ? CONTEXT_LINES : 0);
      value.forEach((text, i) => {
        if (i < gapStart || i >= gapEnd) rows.push({ type: "same", text, line: newLine + i });
        else if (i === gapStart) rows.push({ type: "gap", text: "", line: newLine + i });
      });
    }
    if (!added) oldLine += value.length;
    if (!removed) newLine += value.length;
  });
  return rows;
}

/**
 * Returns the lengths of the longest common prefix and suffix, which do not overlap.
 *
 * @param {ArrayLike<string>} a
 * @param {ArrayLike<string>} b
 */
export function commonEnds(a, b) {
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  while (head < shorter && a[head] === b[head]) head++;
  let tail = 0;
  while (head + tail < shorter && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++;
  return { head, tail };
}

/**
 * Beyond the limits, everything between the first and the last change counts as replaced, which is
 * correct but not minimal.
 *
 * @param {string[]} before
 * @param {string[]} after
 * @returns {Run[]}
 */
function findRuns(before, after) {
  const { head, tail } = commonEnds(before, after);
  const removed = before.slice(head, before.length - tail);
  const added = after.slice(head, after.length - tail);
  /** @type {Run[] | undefined} */
  const minimal =
    removed.length + added.length <= MAX_COMPARED_LINES
      ? diffArrays(removed, added, { maxEditLength: MAX_EDITS })
      : undefined;
  return [
    { value: before.slice(0, head) },
    ...(minimal ?? [
      { value: removed, removed: true },
      { value: added, added: true },
    ]),
    { value: before.slice(before.length - tail) },
  ].filter((run) => run.value.length > 0);
}

/** @param {string} text */
function splitLines(text) {
  return text.match(/[^\n]*\n|[^\n]+/g) ?? [];
}
