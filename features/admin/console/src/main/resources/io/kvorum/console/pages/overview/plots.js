import { Plot } from "../../components/plot.js";
import {
  formatBytes,
  formatClock,
  formatDecimal,
  formatLatency,
  formatPercent,
  num,
} from "../../lib/format.js";
import { html, useMemo, useState } from "../../vendor/preact.js";

/** @import { Health } from "../../lib/health.js" */
/** @import { Latency, LoadSample } from "../../lib/messages.js" */

/** @typedef {(sample: LoadSample) => number | null} Figure */

/** @type {(pick: (sample: LoadSample) => Latency | undefined) => Figure[]} */
const percentiles = (pick) => [
  (sample) => (pick(sample) ? num(pick(sample)?.p99_micros) : null),
  (sample) => (pick(sample) ? num(pick(sample)?.p50_micros) : null),
];

/** @type {Record<string, Figure[]>} */
const FIGURES = {
  requests: [(sample) => (num(sample.requests) * 1000) / num(sample.window_millis)],
  reads: percentiles((sample) => sample.reads),
  writes: percentiles((sample) => sample.writes),
  size: [(sample) => num(sample.size_bytes)],
};

/** @param {Health} props */
export function Plots({ report, samples }) {
  const quotas = report.members.map((member) => num(member.quota_bytes)).filter(Boolean);
  const quota = Math.min(...quotas);
  const used = num(samples.at(-1)?.size_bytes) / quota;
  const quotaNote = quotas.length ? `${formatPercent(used)} of the quota` : "no quota";
  const latency = { note: "p99", samples, format: formatLatency, minTop: 1000 };
  return html`
    <div class="columns overview-plots">
      <${Metric} title="Requests" note="per second" samples=${samples} figures=${FIGURES.requests} format=${formatDecimal} minTop=${10} />
      <${Metric} title="Read latency" figures=${FIGURES.reads} ...${latency} />
      <${Metric} title="Write latency" figures=${FIGURES.writes} ...${latency} />
      <${Metric} title="Size" note=${quotaNote} samples=${samples} figures=${FIGURES.size} format=${formatBytes} minTop=${1024} binary />
    </div>
  `;
}

/**
 * A plot with its latest value, or the value under the pointer. A second figure is the median.
 *
 * @param {{ title: string, note: string, samples: LoadSample[], figures: Figure[],
 *   format: (value: number) => string, minTop: number, binary?: boolean }} props
 */
function Metric({ title, note, samples, figures, ...scale }) {
  const [hovered, setHovered] = useState(/** @type {number | undefined} */ (undefined));
  const times = useMemo(() => samples.map((sample) => num(sample.time_millis)), [samples]);
  const series = useMemo(() => figures.map((figure) => samples.map(figure)), [samples]);
  const [value, median] = series.map((values) => values.at(hovered ?? -1) ?? undefined);
  return html`
    <section class="card metric" aria-label=${title}>
      <h2>${title}${hovered !== undefined && html` <span class="hint">at ${formatClock(times[hovered])}</span>`}</h2>
      <p>
        <strong>${value === undefined ? "–" : scale.format(value)}</strong>
        <span class="hint truncate">${note}${median !== undefined && ` · ${scale.format(median)} p50`}</span>
      </p>
      <${Plot} label="${title} in the last hour" times=${times} series=${series} onHover=${setHovered} ...${scale} />
    </section>
  `;
}
