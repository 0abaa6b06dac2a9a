import { html } from "../vendor/preact.js";

/** @import { ComponentChildren } from "preact" */

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => ComponentChildren} cell
 * @property {boolean} [numeric] aligns the column to the right
 * @property {boolean} [fill] takes the remaining width, and wraps what does not fit
 * @property {boolean} [secondary] hides the column on a phone
 * @property {boolean} [untitled] shows the title only to screen readers
 * @property {string} [width] keeps a live table from shifting
 */

/**
 * @template Row
 * @param {{ label: string, columns: Column<Row>[], rows: Row[], rowKey: (row: Row) => string,
 *   rowNote?: (row: Row) => ComponentChildren }} props `rowNote` replaces a row's cells with a remark
 */
export function Table({ label, columns, rows, rowKey, rowNote }) {
  const classes = columns.map(({ numeric, fill, secondary }) =>
    [numeric && "numeric", fill && "fill", secondary && "secondary"].filter(Boolean).join(" "),
  );

  /** @param {Row} row */
  function cellsOf(row) {
    const note = rowNote?.(row);
    return note
      ? html`<td class="row-note" colspan=${columns.length}>${note}</td>`
      : columns.map(({ cell }, i) => html`<td class=${classes[i]}>${cell(row)}</td>`);
  }

  return html`
    <div class="table-scroll" role="group" aria-label=${label} tabindex="0">
      <table class="table" aria-label=${label}>
        <thead>
          <tr>
            ${columns.map(
              ({ title, untitled, width }, i) => html`
                <th scope="col" class=${classes[i]} style=${{ width }}>
                  <span class=${untitled ? "visually-hidden" : undefined}>${title}</span>
                </th>
              `,
            )}
          </tr>
        </thead>
        <tbody>
          ${rows.map((row) => html`<tr key=${rowKey(row)}>${cellsOf(row)}</tr>`)}
        </tbody>
      </table>
    </div>
  `;
}
