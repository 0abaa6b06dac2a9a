import { Button, Segmented } from "../../components/controls.js";
import { Breadcrumbs } from "../../components/key.js";
import { Card, PageHeader } from "../../components/layout.js";
import { Async, Empty, Notice } from "../../components/states.js";
import { formatBytes, formatCount, plural } from "../../lib/format.js";
import { useLoad } from "../../lib/poll.js";
import { href, updateParams } from "../../lib/router.js";
import { html, useState } from "../../vendor/preact.js";
import { HistoryUsage } from "./history-usage.js";
import { PartTable } from "./part-table.js";
import { spaceHref } from "./part.js";
import { StoreUsage } from "./store-usage.js";
import { Treemap } from "./treemap.js";
import { loadBreakdown } from "./usage.js";

const METRICS = [
  { value: "bytes", label: "By size" },
  { value: "keys", label: "By key count" },
];

/** @param {{ params: import("../../lib/router.js").Params }} props */
export function SpacePage({ params: { prefix = "", by, all } }) {
  const metric = by === "keys" ? "keys" : "bytes";
  // The map is not polled, because its tiles would move under the pointer.
  const [refreshes, setRefreshes] = useState(0);
  const query = useLoad(
    (signal) => loadBreakdown({ prefix, metric, exhaustive: Boolean(all) }, signal),
    [prefix, metric, all, refreshes],
    { keepData: true },
  );
  const total = query.data?.total;
  const summary = total && `${formatBytes(total.bytes)} in ${plural(total.keys, "key")}`;
  const path = html`
    <${Breadcrumbs} prefix=${prefix} hrefFor=${(/** @type {string} */ target) => spaceHref(target, metric)} />
  `;
  const actions = html`
    <${Button} small href=${href("keys", { prefix })}>Browse keys<//>
    <${Button} small onClick=${() => setRefreshes(refreshes + 1)}>Refresh<//>
  `;
  return html`
    <${PageHeader} title="Space" description="What fills the store. The map counts keys and their current values, but not their history.">
      <${Segmented}
        label="Measure"
        options=${METRICS}
        value=${metric}
        onValue=${(/** @type {string} */ value) => updateParams({ by: value === "keys" && value })}
      />
    <//>
    <${StoreUsage} />
    <${HistoryUsage} prefix=${prefix} metric=${metric} refreshes=${refreshes} />
    <${Card} flush title=${path} note=${query.loading ? "Measuring…" : summary} actions=${actions}>
      <${Async} query=${query} denied="Your roles do not allow you to read any key with this prefix.">
        ${contentOf}
      <//>
    <//>
  `;
}

/** @param {import("./usage.js").Breakdown} breakdown */
function contentOf(breakdown) {
  if (breakdown.parts.length === 0) {
    return html`<${Empty} icon="space" title=${breakdown.prefix ? "No keys have this prefix" : "No keys yet"} />`;
  }
  return html`
    <div class="card-body stack">
      ${
        !breakdown.complete &&
        html`
        <${Notice} tone="warning">
          Only the first ${formatCount(breakdown.examined)} children were examined, so there may be larger ones.${" "}
          <a href=${href("space", { prefix: breakdown.prefix, by: breakdown.metric, all: true })}>Examine all</a>
        <//>
      `
      }
      <${Treemap} breakdown=${breakdown} />
    </div>
    <${PartTable} breakdown=${breakdown} />
  `;
}
