import { Card } from "../../components/layout.js";
import { Time } from "../../components/revision.js";
import { memberName } from "../../lib/format.js";
import { html } from "../../vendor/preact.js";

const MAX_CHANGES = 5;

/** @param {{ changes: import("../../lib/messages.js").LeaderChange[] }} props */
export function Elections({ changes }) {
  return html`
    <${Card} title="Recent elections">
      <ol class="timeline">
        ${changes.slice(0, MAX_CHANGES).map(
          ({ time_millis, term, leader }) => html`
            <li>
              <span class="dot ${leader ? "tone-accent" : "tone-warning"}" />
              <span class="truncate">
                ${leader ? html`<strong>${memberName(leader)}</strong> won term ${term}` : "The leader was lost"}
              </span>
              <span class="hint"><${Time} millis=${time_millis} /></span>
            </li>
          `,
        )}
        <li class="muted"><span class="dot tone-neutral" />${changes.length > MAX_CHANGES ? `${changes.length - MAX_CHANGES} earlier` : "This member started"}</li>
      </ol>
    <//>
  `;
}
