import { Icon } from "../../components/icon.js";
import { Meter } from "../../components/layout.js";
import { Table } from "../../components/table.js";
import { formatBytes, formatCount, formatPercent } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { partHref, PartName } from "./part.js";

/** @import { Breakdown, Part } from "./usage.js" */

/** @param {{ breakdown: Breakdown }} props */
export function PartTable({ breakdown: { prefix, parts, metric, total } }) {
  const share = (/** @type {Part} */ { usage }) => usage[metric] / total[metric];

  /** @param {Part} part */
  function nameOf(part) {
    const name = html`<${PartName} part=${part} parent=${prefix} />`;
    const target = partHref(part, metric);
    const icon = part.kind === "directory" ? "folder" : "file";
    return target
      ? html`<a href=${target}><${Icon} name=${icon} /> ${name}</a>`
      : html`<a href=${href("keys", { prefix: part.key })}>${name}</a>`;
  }

  /** @type {import("../../components/table.js").Column<Part>[]} */
  const columns = [
    { title: "Name", fill: true, cell: nameOf },
    { title: "Keys", numeric: true, cell: ({ usage }) => formatCount(usage.keys) },
    { title: "Size", numeric: true, cell: ({ usage }) => formatBytes(usage.bytes) },
    {
      title: "Share",
      numeric: true,
      secondary: true,
      cell: (part) => html`
        <div class="gauge"><${Meter} fraction=${share(part)} /><span>${formatPercent(share(part))}</span></div>
      `,
    },
  ];
  const rowKey = (/** @type {Part} */ { kind, key }) => kind + key;
  return html`<${Table} label="Largest children" columns=${columns} rows=${parts} rowKey=${rowKey} />`;
}
