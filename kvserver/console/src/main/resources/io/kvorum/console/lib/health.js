import { createContext, useContext } from "../vendor/preact.js";
import { call } from "./api.js";
import { num } from "./format.js";
import { usePoll } from "./poll.js";
import { completeSignIn, doctorRequest } from "./session.js";

/** @import { DoctorResponse, MemberHealth } from "./messages.js" */
/** @import { Query } from "./poll.js" */

/**
 * The cluster's load between two reports. A figure is null if it is not known.
 *
 * @typedef {object} Sample
 * @property {number} timeMillis
 * @property {number | null} requestsPerSecond
 * @property {number | null} latencyMicros
 * @property {number | null} sizeBytes
 */

/** @typedef {{ report: DoctorResponse, samples: Sample[] }} Health */

const INTERVAL_MILLIS = 1000;
const TIMEOUT_MILLIS = 4000;
const HISTORY_MILLIS = 5 * 60_000;
const MAX_SAMPLES = HISTORY_MILLIS / INTERVAL_MILLIS;

// Reports that are further apart, because the tab was hidden, leave a gap in the plots.
const MAX_SAMPLE_MILLIS = 15_000;

export const HealthContext = createContext(/** @type {Query<Health>} */ ({}));

/** Returns the latest health report. The shell polls it, so the samples survive navigation. */
export const useHealth = () => useContext(HealthContext);

export function useHealthPoll() {
  return usePoll(loadHealth, [], { interval: INTERVAL_MILLIS });
}

/** @type {(report: DoctorResponse) => boolean} */
export const hasQuorum = (report) => num(report.failure_tolerance) >= 0;

/** @type {(report: DoctorResponse) => MemberHealth | undefined} */
export const leaderOf = (report) => report.members.find(({ role }) => role === "LEADER");

/** @type {(report: DoctorResponse, member: MemberHealth) => boolean} */
export const isResponder = (report, { member }) => member.id === report.header.member_id;

/**
 * @param {AbortSignal} signal
 * @param {Health | undefined} previous
 * @returns {Promise<Health>}
 */
async function loadHealth(signal, previous) {
  const report = await call("Doctor", doctorRequest(), { signal, timeout: TIMEOUT_MILLIS });
  if (hasQuorum(report) && leaderOf(report)) {
    await completeSignIn();
  }
  const oldest = num(report.time_millis) - HISTORY_MILLIS;
  const recent = (previous?.samples ?? []).filter(
    ({ timeMillis }) => timeMillis > oldest && timeMillis < num(report.time_millis),
  );
  return { report, samples: [...recent, sample(previous?.report, report)].slice(-MAX_SAMPLES) };
}

/**
 * @param {DoctorResponse | undefined} before
 * @param {DoctorResponse} after
 * @returns {Sample}
 */
function sample(before, after) {
  const timeMillis = num(after.time_millis);
  const sizeBytes = Math.max(...after.members.map((member) => num(member.size_bytes)));
  const elapsedMillis = timeMillis - num(before?.time_millis);
  if (!before || elapsedMillis <= 0 || elapsedMillis > MAX_SAMPLE_MILLIS) {
    return { timeMillis, requestsPerSecond: null, latencyMicros: null, sizeBytes };
  }
  let requests = 0;
  let micros = 0;
  for (const now of after.members) {
    const then = before.members.find(({ member }) => member.id === now.member.id);
    // A member's counters are missing while it is unreachable, and start over when it restarts.
    if (then?.role && now.role && num(now.uptime_millis) >= num(then.uptime_millis)) {
      requests += num(now.requests) - num(then.requests);
      micros += num(now.request_micros) - num(then.request_micros);
    }
  }
  return {
    timeMillis,
    requestsPerSecond: (requests * 1000) / elapsedMillis,
    latencyMicros: requests > 0 ? micros / requests : null,
    sizeBytes,
  };
}
