import { Key } from "../../components/key.js";
import { Async, Empty } from "../../components/states.js";
import { formatBytes, plural } from "../../lib/format.js";
import { html } from "../../vendor/preact.js";
import { GoTo } from "./go-to.js";
import { Tree } from "./tree/tree.js";
import { useTree } from "./tree/use-tree.js";

/** @import { ComponentChildren } from "preact" */
/** @import { Entry } from "./entry.js" */

/**
 * The tree of keys, now or at a revision, and next to it the children, which describe the selection.
 *
 * @param {{ selection: Entry, revision?: number, markOf?: (entry: Entry) => string | undefined,
 *   onSelect: (entry: Entry) => void, children: ComponentChildren }} props
 */
export function Browser({ children, ...props }) {
  return html`
    <div class="browser">
      <${TreeCard} ...${props} />
      <div class="stack">${children}</div>
    </div>
  `;
}

/** @param {Omit<Parameters<typeof Browser>[0], "children">} props */
function TreeCard({ revision, ...props }) {
  const { model, query } = useTree(props.selection, revision);
  /** @param {import("./tree/tree-model.js").Listing} listing */
  const content = ({ keys, bytes }) =>
    model.rows().length === 0
      ? html`<${Empty} icon="folder" title=${revision ? "No keys at this revision" : "No keys yet"} />`
      : html`
          <${Tree} model=${model} onChange=${query.refresh} ...${props} />
          <p class="tree-total hint truncate">
            ${plural(keys, "key")}${bytes > 0 && ` · ${formatBytes(bytes)}`}
            ${model.root && html` under <${Key} value=${model.root} max=${40} />`}
          </p>
        `;
  return html`
    <section class="card tree-card" aria-label="Tree" aria-busy=${String(query.loading)}>
      <${GoTo} revision=${revision} onSelect=${props.onSelect} />
      <${Async} query=${query} denied="Your roles do not allow you to read any of these keys.">${content}<//>
    </section>
  `;
}
