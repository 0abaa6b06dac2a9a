import { html } from "../vendor/preact.js";
import { Button } from "./controls.js";
import { Icon } from "./icon.js";

/** @import { ComponentChildren } from "preact" */
/** @import { ApiError } from "../lib/api.js" */
/** @import { IconName } from "./icon.js" */

/** @param {{ icon?: IconName, title: string, action?: ComponentChildren, children?: ComponentChildren }} props */
export function Empty({ icon = "info", title, action, children }) {
  return html`
    <div class="state">
      <span class="state-icon"><${Icon} name=${icon} /></span>
      <p class="state-title">${title}</p>
      ${children && html`<p>${children}</p>`}
      ${action}
    </div>
  `;
}

export function Loading() {
  return html`<div class="state loading" role="status"><span class="spinner" />Loading…</div>`;
}

/** @param {{ children?: ComponentChildren }} props */
export function Denied({ children = "Your roles do not allow you to see this." }) {
  return html`<${Empty} icon="lock" title="Permission denied">${children}<//>`;
}

/** @param {{ error: ApiError, onRetry?: () => void }} props */
export function Failure({ error, onRetry }) {
  if (error.transient) {
    return html`
      <${Empty} icon="warning" title="Not available right now">
        ${error.message} The console keeps trying.
      <//>
    `;
  }
  const retry = onRetry && html`<${Button} onClick=${onRetry}>Try again<//>`;
  return html`<${Empty} icon="danger" title="The request failed" action=${retry}>${error.message}<//>`;
}

/**
 * A message within a page or a dialog.
 *
 * @param {{ tone?: "info" | "ok" | "warning" | "danger", children: ComponentChildren }} props
 */
export function Notice({ tone = "info", children }) {
  return html`
    <div class="notice tone-${tone}" role=${tone === "danger" ? "alert" : "status"}>
      <${Icon} name=${tone} />
      <div>${children}</div>
    </div>
  `;
}

/**
 * Shows the state of a query, and once it has data, calls its child with it.
 *
 * @template T
 * @param {{ query: import("../lib/poll.js").Query<T>, denied?: ComponentChildren,
 *   children: (data: T) => ComponentChildren }} props
 */
export function Async({ query: { data, error, refresh }, denied, children }) {
  if (error?.kind === "denied") {
    return html`<${Denied}>${denied}<//>`;
  }
  // During an outage, the last data is more useful than an error, and the shell shows a banner.
  if (error && (data === undefined || !error.transient)) {
    return html`<${Failure} error=${error} onRetry=${refresh} />`;
  }
  return data === undefined ? html`<${Loading} />` : children(data);
}
