import { Icon } from "../../components/icon.js";
import { Card } from "../../components/layout.js";
import { isResponder } from "../../lib/health.js";
import { href } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";

const TOUR = [
  { page: "keys", icon: "key", title: "Keys", text: "Create, edit, and search keys." },
  {
    page: "activity",
    icon: "activity",
    title: "Activity",
    text: "See each change, and who made it.",
  },
  {
    page: "time-travel",
    icon: "history",
    title: "Time travel",
    text: "Look at the past, and undo mistakes.",
  },
];

/**
 * Introduces Kvorum while the store is empty.
 *
 * @param {{ report: import("../../lib/messages.js").DoctorResponse }} props
 */
export function Welcome({ report }) {
  const endpoint = report.members.find((member) => isResponder(report, member))?.client_urls?.[0];
  const introduction =
    "Kvorum stores configuration and coordination data on several members, and keeps it available while a majority of them is running. Any etcd client can use it:";
  return html`
    <${Card} title="The store is empty">
      <div class="stack welcome">
        <p>${introduction}</p>
        <pre>kvorum ctl --endpoints ${endpoint} put /app/greeting hello</pre>
        <div class="columns">
          ${TOUR.map(
            ({ page, icon, title, text }) => html`
              <a href=${href(page)}>
                <strong><${Icon} name=${icon} /> ${title}</strong>
                <span class="muted">${text}</span>
              </a>
            `,
          )}
        </div>
      </div>
    <//>
  `;
}
