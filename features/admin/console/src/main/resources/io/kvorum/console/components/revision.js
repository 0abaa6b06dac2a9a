import { authorName } from "../lib/author.js";
import { formatCount, formatTime, num } from "../lib/format.js";
import { session } from "../lib/session.js";
import { html } from "../vendor/preact.js";

/** @param {{ millis: import("../lib/format.js").Numeric }} props */
export function Time({ millis }) {
  if (!num(millis)) {
    return html`<span class="muted">unknown</span>`;
  }
  const iso = new Date(num(millis)).toISOString();
  return html`<time datetime=${iso} title=${iso}>${formatTime(millis)}</time>`;
}

/**
 * Who or what created a revision.
 *
 * @param {{ revision: import("../lib/messages.js").RevisionInfo }} props
 */
export function Author({ revision }) {
  return html`<bdi class=${revision.principal ? undefined : "muted"}>${authorName(revision)}</bdi>`;
}

/**
 * Says where the history starts for this user.
 *
 * @param {import("../lib/format.js").Numeric} oldest
 */
export function historyStart(oldest) {
  const reason = session.value.unprivileged ? " Only root can read compacted history." : "";
  return `The history starts at revision ${formatCount(oldest)}.${reason}`;
}
