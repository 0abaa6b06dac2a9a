import { Stats } from "../../components/layout.js";
import { asApiError, call } from "../../lib/api.js";
import { formatBytes, formatDuration, formatPercent, num, plural } from "../../lib/format.js";
import { useHealth } from "../../lib/health.js";
import { usePoll } from "../../lib/poll.js";
import { html } from "../../vendor/preact.js";

const INTERVAL_MILLIS = 5000;

/** What counts against the quota. The server reports it only to users with the root role. */
export function StoreUsage() {
  const { data } = usePoll((signal) => call("List", { limit: 1 }, { signal }), [], {
    interval: INTERVAL_MILLIS,
  });
  const undo = useUndoReach(data?.store);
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
    ...(undo ? [undo] : []),
  ];
  return html`<${Stats} items=${items} />`;
}

/**
 * Says how far back undo reaches. The size of the undo window does not: it counts only compacted
 * history, so it is zero until the first compaction.
 *
 * @param {import("../../lib/messages.js").StoreUsage | undefined} store
 */
function useUndoReach(store) {
  const { data } = usePoll(loadReach, [], {
    interval: INTERVAL_MILLIS,
  });
  const now = useHealth().data?.report.time_millis; // the browser's clock can differ
  if (!data) {
    return undefined;
  }
  const { revision, time_millis, isCurrent } = data;
  const label = "Undo reaches back";
  const bytes = store?.undo_window_bytes;
  const size = num(bytes) > 0 ? `, with ${formatBytes(bytes)} outside the quota` : "";
  if (num(revision) <= 1) {
    return { label, value: "To the start", note: `All history is kept${size}` };
  }
  return time_millis && now
    ? {
        label,
        value: formatDuration(num(now) - num(time_millis)),
        note: `To revision ${revision}${size}`,
      }
    : {
        label,
        value: `To revision ${revision}`,
        note: `${isCurrent ? "No changes since" : "Of unknown age"}${size}`,
      };
}

/**
 * Returns the oldest revision, with the time of the change after it: that is the oldest one that can
 * be undone, and the one whose age `doctor` reports.
 *
 * @param {AbortSignal} signal
 * @returns {Promise<{ revision: string, time_millis?: string, isCurrent?: boolean }>}
 */
async function loadReach(signal) {
  const {
    oldest: { revision },
    current,
  } = await call("Revisions", {}, { signal });
  if (revision === current.revision) return { revision, isCurrent: true };
  try {
    const selectors = [{ revision: num(revision) + 1 }];
    const { revisions } = await call("Revisions", { selectors }, { signal });
    return { revision, time_millis: revisions?.[0].time_millis };
  } catch (error) {
    if (asApiError(error).kind !== "out-of-range") throw error;
    return loadReach(signal); // The history was trimmed between the calls.
  }
}
