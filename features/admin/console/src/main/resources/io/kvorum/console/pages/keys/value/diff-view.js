import { formatCount, plural } from "../../../lib/format.js";
import { html, useMemo } from "../../../vendor/preact.js";
import { commonEnds, diffLines } from "./line-diff.js";
import { PagedCode } from "./paged-code.js";
import { visible } from "./visible.js";

/** @import { DiffRow } from "./line-diff.js" */

const PAGE_ROWS = 200;

/** How much of a long line is shown: of its changed part, and on either side of that. */
const MAX_CHANGE_CHARS = 1000;
const MAX_CONTEXT_CHARS = 160;

const ELEMENTS = { same: "div", gap: "div", removed: "del", added: "ins" };

/** @param {{ before: string, after: string }} props */
export function DiffView({ before, after }) {
  return useMemo(() => {
    if (before === after) {
      return html`<p class="muted">No differences.</p>`;
    }
    const rows = diffLines(before, after);
    const count = (/** @type {string} */ type) => rows.filter((row) => row.type === type).length;
    /** @param {number} page */
    const lines = (page) => rows.slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS).map(line);
    return html`
      <div class="value">
        <p class="hint">${plural(count("added"), "line")} added, ${formatCount(count("removed"))} removed</p>
        <${PagedCode} label="Diff" class="diff" pages=${Math.ceil(rows.length / PAGE_ROWS)}>${lines}<//>
      </div>
    `;
  }, [before, after]);
}

/** @param {DiffRow} row */
function line({ type, text, line, counterpart }) {
  const content = counterpart
    ? withChangeMarked(text, counterpart)
    : clip(text.replace(/\r?\n$/, ""), MAX_CHANGE_CHARS);
  return html`<${ELEMENTS[type]} class="line ${type}" data-number=${type === "gap" ? "⋯" : line}>${content}<//>`;
}

/**
 * Marks the part of a line that differs. Its terminator is shown only if it is in that part.
 *
 * @param {string} text
 * @param {string} counterpart
 */
function withChangeMarked(text, counterpart) {
  const characters = Array.from(text);
  const { head, tail } = commonEnds(characters, Array.from(counterpart));
  const end = characters.length - tail;
  const changed = characters.slice(head, end).join("");
  const following = characters
    .slice(end)
    .join("")
    .replace(/\r?\n$/, "");
  return [
    clip(characters.slice(0, head).join(""), MAX_CONTEXT_CHARS, text),
    changed && html`<mark>${clip(changed, MAX_CHANGE_CHARS, text)}</mark>`,
    clip(following, MAX_CONTEXT_CHARS, text),
  ];
}

/**
 * @param {string} text
 * @param {number} max
 * @param {string} line the whole line, if the text is a piece of one
 */
function clip(text, max, line = text) {
  if (text.length <= 2 * max) return visible(text, line);
  return [
    visible(text.slice(0, max / 2), line),
    html`<span class="escape">${formatCount(text.length - max)} more characters</span>`,
    visible(text.slice(-max / 2), line),
  ];
}
