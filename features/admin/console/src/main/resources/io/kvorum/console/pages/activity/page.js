import { PageHeader } from "../../components/layout.js";
import { PrefixFilter } from "../../components/prefix-filter.js";
import { decodeText } from "../../lib/bytes.js";
import { updateParams } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { RollbackProgress } from "../time-travel/rollback/progress.js";
import { Busiest } from "./busiest.js";
import { Changes } from "./changes.js";

/** @param {{ params: import("../../lib/router.js").Params }} props */
export function ActivityPage({ params }) {
  const { prefix = "", filter = "", author = "", deleted, until } = params;
  const selection = {
    prefix,
    filter: decodeText(filter),
    author: decodeText(author),
    onlyDeleted: Boolean(deleted),
    until: Number(until) || undefined,
  };
  return html`
    <${PageHeader} title="Activity" description="Changes as they happen, and where the load comes from.">
      <${PrefixFilter} prefix=${prefix} onPrefix=${(/** @type {string} */ prefix) => updateParams({ prefix })} />
    <//>
    <${RollbackProgress} />
    <div class="activity">
      <${Changes} selection=${selection} />
      <${Busiest} />
    </div>
  `;
}
