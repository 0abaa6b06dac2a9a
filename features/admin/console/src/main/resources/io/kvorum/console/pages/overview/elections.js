import { Card } from "../../components/layout.js";
import { Time } from "../../components/revision.js";
import { ShowMore, useLimit } from "../../components/show-more.js";
import { memberName } from "../../lib/format.js";
import { html } from "../../vendor/preact.js";

const LISTED_CHANGES = 5;

/** The most that a member remembers. */
const MAX_CHANGES = 32;

/** @param {{ changes: import("../../lib/messages.js").LeaderChange[] }} props */
export function Elections({ changes }) {
  const [limit, showMore] = useLimit(LISTED_CHANGES);
  const end =
    changes.length < MAX_CHANGES
      ? "This member started"
      : "Any earlier ones are in this member's log";
  return html`
    <${Card} title="Recent elections">
      <ol class="timeline">
        ${changes.slice(0, limit).map(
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
        ${changes.length <= limit && html`<li class="muted"><span class="dot tone-neutral" />${end}</li>`}
      </ol>
      <${ShowMore} shown=${limit} total=${changes.length} noun="change" onMore=${showMore} />
    <//>
  `;
}
