import { abbreviateKey } from "../../lib/bytes.js";
import { hierarchy, treemap, treemapSquarify } from "../../vendor/d3-hierarchy.js";
import { html, useLayoutEffect, useRef, useState } from "../../vendor/preact.js";
import { partHref, PartName } from "./part.js";
import { formatUsage } from "./usage.js";

/** @import { Breakdown, Metric, Part } from "./usage.js" */

/** @typedef {{ part: Part, left: number, top: number, width: number, height: number }} Box */
/** @typedef {{ children?: Node[], usage?: Part["usage"] }} Node */

// In pixels.
const GAP = 3;
const HEADING_HEIGHT = 26;
const MIN_LABELED = { width: 42, height: 24 };
const MIN_WITH_SIZE = { width: 68, height: 42 };
const MIN_EXPANDED = { width: 130, height: 80 };

const MAX_TOOLTIP_CHARACTERS = 200;

/**
 * Draws each part with an area in proportion to its size. It is for the pointer only: the table
 * below it has the same content and links.
 *
 * @param {{ breakdown: Breakdown }} props
 */
export function Treemap({ breakdown: { prefix, parts, metric } }) {
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  const [size, setSize] = useState({ width: 0, height: 0 });
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([{ contentRect }]) => setSize(contentRect));
    observer.observe(/** @type {HTMLElement} */ (element.current));
    return () => observer.disconnect();
  }, []);
  const boxes = layOut(parts, metric, size.width, size.height);
  return html`
    <div class="treemap" ref=${element} aria-hidden="true">
      ${boxes.map((box) => html`<${Tile} box=${box} parent=${prefix} metric=${metric} />`)}
    </div>
  `;
}

/** @param {{ box: Box, parent: import("../../lib/bytes.js").Bytes, metric: Metric }} props */
function Tile({ box: { part, ...style }, parent, metric }) {
  const { width, height } = style;
  const fits = (/** @type {typeof MIN_LABELED} */ min) =>
    width >= min.width && height >= min.height;
  const inner =
    part.parts && fits(MIN_EXPANDED)
      ? layOut(part.parts, metric, width - 2 * GAP, height - HEADING_HEIGHT - GAP)
      : [];
  const size = formatUsage(part.usage, metric);
  const target = partHref(part, metric);
  const tooltip = target ? `${abbreviateKey(part.key, MAX_TOOLTIP_CHARACTERS)}\n${size}` : size;
  return html`
    <div class="tile tile-${part.kind} ${inner.length > 0 ? "expanded" : ""}" style=${style}>
      <a href=${target} tabindex="-1" title=${tooltip}>
        ${
          fits(MIN_LABELED) &&
          html`
          <span class="truncate"><${PartName} part=${part} parent=${parent} /></span>
          ${fits(MIN_WITH_SIZE) && html`<span class="tile-size truncate">${size}</span>`}
        `
        }
      </a>
      ${inner.map((box) => {
        const shifted = { ...box, left: box.left + GAP, top: box.top + HEADING_HEIGHT };
        return html`<${Tile} box=${shifted} parent=${part.key} metric=${metric} />`;
      })}
    </div>
  `;
}

/**
 * @param {Part[]} parts
 * @param {Metric} metric
 * @param {number} width
 * @param {number} height
 * @returns {Box[]} the boxes that are large enough to see
 */
function layOut(parts, metric, width, height) {
  const root = hierarchy(/** @type {Node} */ ({ children: parts })).sum(
    ({ usage }) => usage?.[metric] ?? 0,
  );
  const layout = /** @type {import("d3-hierarchy").TreemapLayout<Node>} */ (treemap());
  layout.tile(treemapSquarify.ratio(1)).size([width, height]).paddingInner(GAP).round(true);
  return (layout(root).children ?? [])
    .map(({ x0, y0, x1, y1 }, i) => ({
      part: parts[i],
      left: x0,
      top: y0,
      width: x1 - x0,
      height: y1 - y0,
    }))
    .filter((box) => box.width > 0 && box.height > 0);
}
