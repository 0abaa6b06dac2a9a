import { Stats } from "../../components/layout.js";
import { call } from "../../lib/api.js";
import { formatBytes, formatDuration, formatPercent, num, plural } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { html } from "../../vendor/preact.js";

const INTERVAL_MILLIS = 5000;

/** What counts against the quota. The server reports it only to users with the root role. */
export function StoreUsage() {
  const { data } = usePoll((signal) => call("List", { limit: 1 }, { signal }), [], {
    interval: INTERVAL_MILLIS,
  });
  if (!data?.store) {
    return null;
  }
  const { live_bytes, history_bytes, quota_bytes, seconds_until_quota } = data.store;
  const used = (num(live_bytes) + num(history_bytes)) / num(quota_bytes);
  const items = [
    {
      label: "Live data",
      value: formatBytes(live_bytes),
      note: `${plural(data.total?.keys, "key")}, with overhead`,
    },
    { label: "History", value: formatBytes(history_bytes), note: "Freed by compaction" },
    quota_bytes
      ? { label: "Quota", value: formatBytes(quota_bytes), note: `${formatPercent(used)} used` }
      : { label: "Quota", value: "None" },
    seconds_until_quota
      ? {
          label: "Time until full",
          value: formatDuration(num(seconds_until_quota) * 1000),
          note: "At the recent rate of growth",
        }
      : { label: "Time until full", value: "–", note: "No estimate available" },
    {
      label: "Undo window",
      value: formatBytes(data.store.undo_window_bytes),
      note: "Compacted, outside the quota",
    },
  ];
  return html`<${Stats} items=${items} />`;
}
