import { formatClock } from "../lib/format.js";
import { useStore } from "../lib/store.js";
import { theme } from "../lib/theme.js";
import { html, useLayoutEffect, useRef } from "../vendor/preact.js";
import uPlot from "../vendor/uplot.js";

/**
 * @typedef {object} PlotProps
 * @property {string} label
 * @property {number[]} times in milliseconds, ascending
 * @property {(number | null)[][]} series the main one, and optionally a lower one; null leaves a gap
 * @property {(value: number) => string} format
 * @property {number} minTop the axis reaches at least this high
 * @property {boolean} [binary] puts the grid lines at powers of two
 * @property {(index: number | undefined) => void} onHover
 */

const HEIGHT = 120;
const AXIS_DIGIT_WIDTH = 7;
const MIN_SPAN_MILLIS = 60_000;
const TIME_STEPS_MILLIS = [0.25, 0.5, 1, 2, 5, 10, 20, 30, 60].map((minutes) => minutes * 60_000);

/**
 * One or two series over time.
 *
 * @param {PlotProps} props
 */
export function Plot(props) {
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  const plot = useRef(/** @type {uPlot | undefined} */ (undefined));
  const currentTheme = useStore(theme);

  useLayoutEffect(() => {
    const container = /** @type {HTMLElement} */ (element.current);
    const created = new uPlot(
      options(props, container),
      [[], ...props.series.map(() => [])],
      container,
    );
    const observer = new ResizeObserver(() =>
      created.setSize({ width: container.clientWidth, height: HEIGHT }),
    );
    observer.observe(container);
    plot.current = created;
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, [currentTheme]);

  useLayoutEffect(() => {
    plot.current?.setData([props.times, ...props.series]);
  }, [currentTheme, props.times, props.series]);

  return html`<div class="plot" ref=${element} role="img" aria-label=${props.label} style=${{ height: HEIGHT }} />`;
}

/**
 * @param {PlotProps} props
 * @param {HTMLElement} container
 * @returns {uPlot.Options}
 */
function options({ series, format, minTop, binary, onHover }, container) {
  // A canvas cannot use CSS variables, so the style sheet passes the colors in these properties.
  const { color, caretColor, outlineColor, columnRuleColor, fontFamily } =
    getComputedStyle(container);
  const axis = { stroke: color, font: `11px ${fontFamily}`, ticks: { show: false } };
  return {
    width: container.clientWidth,
    height: HEIGHT,
    padding: [8, 8, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    hooks: { setCursor: [({ cursor }) => onHover(cursor.idx ?? undefined)] },
    scales: {
      x: { time: false, range: ({ data: [times] }) => timeRange(times) },
      y: { range: (_plot, _min, max) => [0, roundUp(Math.max(max ?? 0, minTop), binary)] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        space: 64,
        incrs: TIME_STEPS_MILLIS,
        grid: { show: false },
        // A label at the right edge would be cut off. During a resize, the elements still have the old width.
        values: (plot, times) => {
          const edge = plot.valToPos(plot.scales.x.max ?? 0, "x");
          return times.map((time) =>
            plot.valToPos(time, "x") < edge - 20 ? formatClock(time) : "",
          );
        },
      },
      {
        ...axis,
        size: (_plot, labels) =>
          Math.max(0, ...(labels ?? []).map(({ length }) => length)) * AXIS_DIGIT_WIDTH + 8,
        grid: { stroke: columnRuleColor, width: 1 },
        splits: (_plot, _axis, _min, max) => [0, max / 2, max],
        values: (_plot, values) => values.map((value) => (value ? format(value) : "0")),
      },
    ],
    series: [
      {},
      ...[{ stroke: caretColor, fill: outlineColor }, { stroke: color }]
        .slice(0, series.length)
        .map((style) => ({
          ...style,
          width: 1.5,
          points: { show: false, filter: isolatedPoints, size: 3, fill: style.stroke },
        })),
    ],
  };
}

/**
 * A value between two gaps is on no line, so it needs a dot.
 *
 * @param {uPlot} plot
 * @param {number} series
 */
function isolatedPoints({ data }, series) {
  const has = (/** @type {number} */ i) => typeof data[series][i] === "number";
  return Array.from(data[0], (_, i) => i).filter((i) => has(i) && !has(i - 1) && !has(i + 1));
}

/**
 * @param {ArrayLike<number>} times
 * @returns {[number, number]}
 */
function timeRange(times) {
  const end = times[times.length - 1] ?? Date.now();
  return [Math.min(times[0] ?? end, end - MIN_SPAN_MILLIS), end];
}

/**
 * Returns a round number above a value, whose half is also round.
 *
 * @param {number} value
 */
function roundUp(value, binary = false) {
  if (binary) {
    return 2 ** Math.ceil(Math.log2(value));
  }
  const magnitude = 10 ** Math.floor(Math.log10(value));
  return magnitude * ([1, 2, 4, 6].find((step) => step * magnitude >= value) ?? 10);
}
