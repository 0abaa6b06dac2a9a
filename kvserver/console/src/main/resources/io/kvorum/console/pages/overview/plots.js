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

/** @import { Health, Sample } from "../../lib/health.js" */

/** @param {Health} props */
export function Plots({ report, samples }) {
  const quotas = report.members.map((member) => num(member.quota_bytes)).filter(Boolean);
  const quota = Math.min(...quotas);
  const used = num(samples.at(-1)?.sizeBytes ?? 0) / quota;
  const quotaNote = quotas.length
    ? `${formatPercent(used)} of the ${formatBytes(quota)} quota`
    : "no quota";
  return html`
    <div class="columns overview-plots">
      <${Metric} title="Requests" note="per second" samples=${samples} field="requestsPerSecond" format=${formatDecimal} minTop=${10} />
      <${Metric} title="Latency" note="on average" samples=${samples} field="latencyMicros" format=${formatLatency} minTop=${1000} />
      <${Metric} title="Size" note=${quotaNote} samples=${samples} field="sizeBytes" format=${formatBytes} minTop=${1024} binary />
    </div>
  `;
}

/**
 * A plot with its latest value, or the value under the pointer.
 *
 * @param {{ title: string, note: string, samples: Sample[], field: keyof Sample,
 *   format: (value: number) => string, minTop: number, binary?: boolean }} props
 */
function Metric({ title, note, samples, field, ...scale }) {
  const [hovered, setHovered] = useState(/** @type {number | undefined} */ (undefined));
  const times = useMemo(() => samples.map((sample) => sample.timeMillis), [samples]);
  const values = useMemo(() => samples.map((sample) => sample[field]), [samples]);
  const value = values.at(hovered ?? -1) ?? null;
  return html`
    <section class="card metric" aria-label=${title}>
      <h2>${title}</h2>
      <p>
        <strong>${value === null ? "–" : scale.format(value)}</strong>
        <span class="hint">${hovered === undefined ? note : `at ${formatClock(times[hovered])}`}</span>
      </p>
      <${Plot} label="${title} in the last few minutes" times=${times} values=${values} onHover=${setHovered} ...${scale} />
    </section>
  `;
}
