import { Notice } from "../components/states.js";
import { memberName, plural } from "../lib/format.js";
import { hasQuorum, isResponder, leaderOf, useHealth } from "../lib/health.js";
import { href, route } from "../lib/router.js";
import { session } from "../lib/session.js";
import { useStore } from "../lib/store.js";
import { html } from "../vendor/preact.js";

/** @import { DoctorResponse, MemberHealth } from "../lib/messages.js" */

/**
 * @typedef {object} Problem
 * @property {"warning" | "danger"} tone
 * @property {string} title
 * @property {string} detail
 * @property {boolean} [local] another member may not have it
 */

/** Explains, on every page, why requests fail or the data may be out of date. */
export function Banner() {
  const health = useHealth();
  const { page } = useStore(route);
  const problem = problemOf(health);
  const report = health.data?.report;
  if (!problem) return null;
  return html`
    <div class="banner">
      <${Notice} tone=${problem.tone}>
        <strong>${problem.title}</strong> ${problem.detail}
        ${
          problem.local
            ? report && html`<${OtherMembers} report=${report} />`
            : page !== "overview" && html` <a href=${href("overview")}>See the overview</a>`
        }
      <//>
    </div>
  `;
}

/**
 * Returns the most urgent problem.
 *
 * @param {ReturnType<typeof useHealth>} health
 * @returns {Problem | undefined}
 */
export function problemOf({ data, error }) {
  if (error) {
    const title = ["unreachable", "timeout"].includes(error.kind)
      ? "This member is not responding."
      : error.message;
    const retry = error.transient ? " The console keeps trying to reconnect." : "";
    return {
      tone: "danger",
      title,
      detail: `What you see may be out of date.${retry}`,
      local: true,
    };
  }
  return data && clusterProblem(data.report);
}

/** @type {(report: DoctorResponse) => Problem | undefined} */
function clusterProblem(report) {
  const absent = report.members.filter(({ role }) => !role);
  const down = absent.filter(({ slow }) => !slow);
  /** @type {Problem | undefined} */
  const slowness =
    absent.length > 0 && down.length === 0
      ? {
          tone: "warning",
          title: `${subjects(absent)} slow.`,
          detail: "The latest health check timed out, but the connection is still open.",
        }
      : undefined;
  // A late report does not show that the quorum or the leader is lost, but an election does.
  const isElecting = report.members.some(({ role }) => role === "CANDIDATE");
  if (slowness && !isElecting && !(hasQuorum(report) && leaderOf(report))) {
    return slowness;
  }
  if (!hasQuorum(report)) {
    const detail = "It cannot read or write keys until a majority of the members is back.";
    return { tone: "danger", title: "This member has no quorum.", detail, local: true };
  }
  if (!leaderOf(report)) {
    const detail = "Requests resume when it has one.";
    return { tone: "warning", title: "The cluster is electing a leader.", detail };
  }
  const critical = report.findings.filter(({ severity }) => severity === "CRITICAL");
  const alarm = critical.find(({ check }) => check === "alarms");
  if (critical.length > 0) {
    const title = alarm ? "Writes are rejected." : "The cluster needs immediate attention.";
    return { tone: "danger", title, detail: (alarm ?? critical[0]).message };
  }
  if (down.length > 0) {
    const spare = report.failure_tolerance;
    return {
      tone: "warning",
      title: `${subjects(down)} down.`,
      detail: spare
        ? `The cluster can tolerate ${plural(spare, "more failure")}.`
        : "The cluster stops serving requests if another voter fails.",
    };
  }
  if (slowness) {
    return slowness;
  }
  if (report.standby?.phase && report.standby.phase !== "PROMOTED") {
    const detail = "It rejects writes until it is promoted.";
    return { tone: "warning", title: "This cluster is a standby.", detail };
  }
  return undefined;
}

/**
 * Returns "n2 is" or "n2, n3 are".
 *
 * @type {(members: MemberHealth[]) => string}
 */
const subjects = (members) =>
  `${members.map(({ member }) => memberName(member)).join(", ")} ${members.length === 1 ? "is" : "are"}`;

/**
 * Links to the current view on the other members that responded to the latest health check.
 *
 * @param {{ report: DoctorResponse }} props
 */
function OtherMembers({ report }) {
  const links = report.members
    .filter((health) => health.role && !isResponder(report, health) && !health.learner)
    .flatMap(({ member, client_urls = [] }) => {
      const url = client_urls.find((candidate) => /^https?:\/\//.test(candidate));
      return url ? [html`<a href="${url}/ui/${location.hash}">${memberName(member)}</a>`] : [];
    });
  // `kvorum console` fails over by itself.
  if (links.length === 0 || session.value.state === "proxied") {
    return null;
  }
  return html` <span class="banner-links">Try another member: ${links}</span>`;
}
