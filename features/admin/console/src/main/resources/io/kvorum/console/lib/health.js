import { createContext, useContext } from "../vendor/preact.js";
import { call } from "./api.js";
import { num } from "./format.js";
import { usePoll } from "./poll.js";
import { completeSignIn, doctorRequest } from "./session.js";

/** @import { DoctorResponse, LoadSample, MemberHealth } from "./messages.js" */
/** @import { Query } from "./poll.js" */

/** @typedef {{ report: DoctorResponse, samples: LoadSample[] }} Health */

const INTERVAL_MILLIS = 1000;
const TIMEOUT_MILLIS = 4000;
const HISTORY_MILLIS = 60 * 60_000;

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
  const known = previous?.samples ?? [];
  const request = { ...doctorRequest(), samples_after_millis: num(known.at(-1)?.time_millis) };
  const report = await call("Doctor", request, { signal, timeout: TIMEOUT_MILLIS });
  if (hasQuorum(report) && leaderOf(report)) {
    await completeSignIn();
  }
  const now = num(report.time_millis);
  const samples = [...known, ...(report.samples ?? [])].filter(
    ({ time_millis }) => num(time_millis) > now - HISTORY_MILLIS && num(time_millis) <= now,
  );
  return { report, samples };
}
