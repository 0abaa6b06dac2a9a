import { Notice } from "../components/states.js";
import { memberName } from "../lib/format.js";
import { hasQuorum, isResponder, leaderOf, useHealth } from "../lib/health.js";
import { route } from "../lib/router.js";
import { session } from "../lib/session.js";
import { useStore } from "../lib/store.js";
import { html } from "../vendor/preact.js";

/** @import { DoctorResponse } from "../lib/messages.js" */

/** Explains, on every page, why the data may be out of date. */
export function ConnectionBanner() {
  const { data, error } = useHealth();
  const report = data?.report;
  if (error) {
    const problem = ["unreachable", "timeout"].includes(error.kind)
      ? "This member is not responding."
      : error.message;
    return html`
      <${Banner} tone="danger" title=${problem} report=${report}>
        What you see may be out of date. ${error.transient && "The console keeps trying to reconnect."}
      <//>
    `;
  }
  if (report && !hasQuorum(report)) {
    return html`
      <${Banner} tone="danger" title="This member has no quorum." report=${report}>
        It cannot read or write keys until a majority of the members is back.
      <//>
    `;
  }
  if (report && !leaderOf(report)) {
    return html`
      <${Banner} tone="warning" title="The cluster is electing a leader.">Requests resume when it has one.<//>
    `;
  }
  return null;
}

/**
 * @param {{ tone: "warning" | "danger", title: string, report?: DoctorResponse,
 *   children: import("preact").ComponentChildren }} props
 */
function Banner({ tone, title, report, children }) {
  return html`
    <div class="banner">
      <${Notice} tone=${tone}>
        <strong>${title}</strong> ${children}
        ${report && html`<${OtherMembers} report=${report} />`}
      <//>
    </div>
  `;
}

/**
 * Links to the current view on the other members.
 *
 * @param {{ report: DoctorResponse }} props
 */
function OtherMembers({ report }) {
  useStore(route);
  const links = report.members
    .filter((health) => !isResponder(report, health) && !health.learner)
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
