import { html } from "../vendor/preact.js";

/** @import { ComponentChildren } from "preact" */

/** @typedef {"neutral" | "accent" | "ok" | "warning" | "danger"} Tone */

/**
 * The top of every page. The children are its actions.
 *
 * @param {{ title: string, description?: ComponentChildren, children?: ComponentChildren }} props
 */
export function PageHeader({ title, description, children }) {
  return html`
    <header class="page-header">
      <div>
        <h1>${title}</h1>
        ${description && html`<p>${description}</p>`}
      </div>
      ${children && html`<div class="row">${children}</div>`}
    </header>
  `;
}

/**
 * A section of a page. `flush` removes the padding, for a table or a list.
 *
 * @param {{ title?: ComponentChildren, note?: ComponentChildren, actions?: ComponentChildren,
 *   flush?: boolean, class?: string, children: ComponentChildren }} props
 */
export function Card({ title, note, actions, flush, class: className = "", children }) {
  return html`
    <section class="card ${className}" aria-label=${typeof title === "string" ? title : undefined}>
      ${
        title &&
        html`
        <header class="card-header">
          <h2>${title}</h2>
          ${note && html`<span class="hint">${note}</span>`}
          ${actions && html`<div class="row">${actions}</div>`}
        </header>
      `
      }
      <div class=${flush ? "card-body flush" : "card-body"}>${children}</div>
    </section>
  `;
}

/** @param {{ tone?: Tone, children: ComponentChildren }} props */
export function Badge({ tone = "neutral", children }) {
  return html`<span class="badge tone-${tone}">${children}</span>`;
}

/**
 * A row of headline figures.
 *
 * @param {{ items: { label: string, value: ComponentChildren, note?: ComponentChildren }[] }} props
 */
export function Stats({ items }) {
  return html`
    <dl class="stats">
      ${items.map(
        ({ label, value, note }) => html`
          <div>
            <dt>${label}</dt>
            <dd>${value}${note && html`<span class="hint">${note}</span>`}</dd>
          </div>
        `,
      )}
    </dl>
  `;
}

/**
 * A thin bar that illustrates a figure next to it.
 *
 * @param {{ fraction: number, tone?: Tone }} props
 */
export function Meter({ fraction, tone = "accent" }) {
  const width = `${Math.min(Math.max(fraction, 0), 1) * 100}%`;
  return html`<span class="meter tone-${tone}" aria-hidden="true"><span style=${{ width }} /></span>`;
}
