import { PageHeader } from "../../components/layout.js";
import { PrefixFilter } from "../../components/prefix-filter.js";
import { updateParams } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { Busiest } from "./busiest.js";
import { Changes } from "./changes.js";

/** @param {{ params: import("../../lib/router.js").Params }} props */
export function ActivityPage({ params: { prefix = "" } }) {
  return html`
    <${PageHeader} title="Activity" description="Changes as they happen, and where the load comes from.">
      <${PrefixFilter} prefix=${prefix} onPrefix=${(/** @type {string} */ prefix) => updateParams({ prefix })} />
    <//>
    <div class="activity">
      <${Changes} prefix=${prefix} />
      <${Busiest} />
    </div>
  `;
}
