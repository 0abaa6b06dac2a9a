import { Icon } from "../../components/icon.js";
import { Badge } from "../../components/layout.js";
import { formatCount, formatDuration, formatLatency, memberName, num } from "../../lib/format.js";
import { leaderOf } from "../../lib/health.js";
import { html } from "../../vendor/preact.js";

/** @import { DoctorResponse, MemberHealth } from "../../lib/messages.js" */

const ROLES = /** @type {const} */ ({
  LEADER: { tone: "accent", label: "Leader" },
  FOLLOWER: { tone: "neutral", label: "Follower" },
  LEARNER: { tone: "neutral", label: "Learner" },
  CANDIDATE: { tone: "warning", label: "Candidate" },
  SLOW: { tone: "warning", label: "Slow" },
  UNREACHABLE: { tone: "danger", label: "Unreachable" },
  DISCONNECTED: { tone: "danger", label: "Not connected" },
});

/**
 * The leader, with a line to each member that it replicates to.
 *
 * @param {{ report: DoctorResponse }} props
 */
export function Members({ report }) {
  const leader = leaderOf(report);
  const others = report.members
    .filter((health) => health !== leader)
    .sort((a, b) =>
      memberName(a.member).localeCompare(memberName(b.member), "en", { numeric: true }),
    );
  const vacancy = others.some(({ slow }) => slow) ? "Leader unknown" : "No leader";
  return html`
    <div class="topology">
      ${leader ? html`<${Member} health=${leader} />` : html`<p class="member vacant">${vacancy}</p>`}
      ${
        others.length > 0 &&
        html`
        <ul>
          ${others.map(
            (health) => html`
              <li key=${health.member.id} class=${leader && health.role ? "linked" : undefined}>
                <${Member} health=${health} />
              </li>
            `,
          )}
        </ul>
      `
      }
    </div>
  `;
}

/** @param {{ health: MemberHealth }} props */
function Member({ health }) {
  const name = memberName(health.member);
  const absence = health.slow ? "SLOW" : health.state ? "DISCONNECTED" : "UNREACHABLE";
  const role = health.role && health.learner ? "LEARNER" : (health.role ?? absence);
  const figures = {
    "Raft index": formatCount(health.applied_index),
    Lag: formatCount(health.lag_entries),
    "Disk sync": num(health.disk_latency_micros) ? formatLatency(health.disk_latency_micros) : "–",
    Uptime: formatDuration(health.uptime_millis),
  };
  return html`
    <div class="member ${role.toLowerCase()}" role="group" aria-label=${name}>
      <div class="member-name">
        <${Icon} name="server" />
        <h3 class="truncate">${name}</h3>
        <span class="hint truncate">${health.client_urls?.[0]?.replace(/^https?:\/\//, "")}</span>
        <${Badge} tone=${ROLES[role].tone}>${ROLES[role].label}<//>
      </div>
      ${health.state_description && health.state_description !== "serving" && html`<p class="hint">It is ${health.state_description}.</p>`}
      <dl class="facts">
        ${Object.entries(figures).map(
          ([label, value]) =>
            html`<div><dt>${label}</dt><dd>${health.role ? value : "–"}</dd></div>`,
        )}
      </dl>
    </div>
  `;
}
