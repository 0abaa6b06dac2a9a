import { Icon } from "../../../components/icon.js";
import { Key } from "../../../components/key.js";
import { formatBytes, plural } from "../../../lib/format.js";
import { html, useMemo } from "../../../vendor/preact.js";

/** @import { ChildRow, Row } from "./tree-model.js" */

const MAX_NAME_CHARACTERS = 120;

const PAGING_LABELS = {
  first: "Back to the start",
  previous: "Previous page",
  next: "Next page",
  loading: "Loading…",
};

/**
 * A row has no event handlers, so that it is rendered again only if its data changes.
 *
 * @param {{ row: Row, index: number, active: boolean, selected: boolean, mark?: string }} props
 */
export function TreeRow({ row, index, active, selected, mark }) {
  const child = row.type === "child" ? row : undefined;
  return useMemo(
    () => html`
      <div
        id="tree-row-${index}"
        class="tree-row ${row.type} ${active ? "active" : ""}"
        role="treeitem"
        aria-level=${row.level}
        aria-selected=${String(selected)}
        aria-expanded=${child?.directory ? String(child.expanded) : undefined}
        data-index=${index}
        style=${{ "--level": String(row.level) }}
      >
        ${row.type === "child" ? childContent(row, mark) : PAGING_LABELS[row.type]}
      </div>
    `,
    [row.id, index, active, selected, mark, child?.expanded, child?.keys, child?.bytes],
  );
}

/**
 * @param {ChildRow} row
 * @param {string | undefined} mark
 */
function childContent({ key, parent, directory, expanded, keys, bytes }, mark) {
  const name = key.slice(parent.length);
  const usage = [directory && plural(keys, "key"), bytes > 0 && formatBytes(bytes)];
  return html`
    <span class=${directory ? "tree-icon tree-toggle" : "tree-icon"}>
      <${Icon} name=${directory ? (expanded ? "chevron-down" : "chevron-right") : "file"} />
    </span>
    <span class="tree-name">
      ${name ? html`<${Key} value=${name} max=${MAX_NAME_CHARACTERS} />` : html`<i>(the prefix itself)</i>`}
    </span>
    ${mark && html` <span class="tree-mark ${mark}">${mark}</span>`}
    ${" "}<span class="tree-usage">${usage.filter(Boolean).join(" · ")}</span>
  `;
}
