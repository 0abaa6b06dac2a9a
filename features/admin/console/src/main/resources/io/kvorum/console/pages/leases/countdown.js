import { Meter } from "../../components/layout.js";
import { formatDuration } from "../../lib/format.js";
import { html, useEffect, useState } from "../../vendor/preact.js";

/** @import { Ttl } from "./leases.js" */

const TICK_MILLIS = 500;
const LOW_FRACTION = 0.2;

/**
 * The remaining TTL of a lease, which counts down between readings.
 *
 * @param {{ ttl: Ttl, plain?: boolean }} props
 */
export function Countdown({ ttl: { readAt, remaining, granted }, plain }) {
  const [, setTicks] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTicks((ticks) => ticks + 1), TICK_MILLIS);
    return () => clearInterval(timer);
  }, []);
  const left = remaining - Math.floor((performance.now() - readAt) / 1000) * 1000;
  const text = html`<span role="timer">${formatDuration(left)}</span>`;
  const tone = left < granted * LOW_FRACTION ? "warning" : "accent";
  return plain
    ? text
    : html`<div class="gauge"><${Meter} fraction=${left / granted} tone=${tone} />${text}</div>`;
}
