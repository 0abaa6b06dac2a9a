import { Card, PageHeader } from "../../components/layout.js";
import { Async } from "../../components/states.js";
import { collect } from "../../lib/api.js";
import { num } from "../../lib/format.js";
import { hasQuorum, leaderOf, useHealth } from "../../lib/health.js";
import { usePoll } from "../../lib/poll.js";
import { session } from "../../lib/session.js";
import { html } from "../../vendor/preact.js";
import { Elections } from "./elections.js";
import { Checks, Verdict } from "./findings.js";
import { Members } from "./members.js";
import { Plots } from "./plots.js";
import { Welcome } from "./welcome.js";

/** @import { Health } from "../../lib/health.js" */

const KEY_COUNT_INTERVAL_MILLIS = 3000;

export function OverviewPage() {
  const health = useHealth();
  return html`
    <${PageHeader} title="Overview" description="The health of the cluster, updated every second." />
    <${Async} query=${health}>
      ${(/** @type {Health} */ data) => html`<${Overview} ...${data} stale=${Boolean(health.error)} />`}
    <//>
  `;
}

/** @param {Health & { stale: boolean }} props */
function Overview({ report, samples, stale }) {
  const keyCount = useKeyCount(!stale && hasQuorum(report) && Boolean(leaderOf(report)));
  return html`
    <${Verdict} report=${report} keyCount=${keyCount} stale=${stale} />
    ${keyCount === 0 && html`<${Welcome} report=${report} />`}
    <div class=${stale ? "stack stale" : "stack"}>
      <div class="overview-cluster">
        <${Card} title="Members" note="The leader replicates every write to the others.">
          <${Members} report=${report} />
        <//>
        <${Elections} changes=${report.leader_changes ?? []} />
      </div>
      <${Plots} report=${report} samples=${samples} />
      <${Checks} findings=${report.findings} />
    </div>
  `;
}

/**
 * Returns the number of keys in the store, unless the user may see only some of them.
 *
 * @param {boolean} readable whether the cluster can serve reads
 */
function useKeyCount(readable) {
  const { state, unprivileged } = session.value;
  const enabled = readable && state !== "password-only" && !unprivileged;
  const load = async (/** @type {AbortSignal} */ signal) => {
    const [first] = enabled ? await collect("List", { limit: 1 }, { signal }) : [];
    // Only root gets the store's usage.
    return first?.store && num(first.total?.keys);
  };
  return usePoll(load, [enabled], { interval: KEY_COUNT_INTERVAL_MILLIS, keepData: true }).data;
}
