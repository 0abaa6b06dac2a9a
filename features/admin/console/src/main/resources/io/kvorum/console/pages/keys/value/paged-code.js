import { Button } from "../../../components/controls.js";
import { formatCount } from "../../../lib/format.js";
import { html, useState } from "../../../vendor/preact.js";

/**
 * A block of code that is rendered one page at a time, however long it is.
 *
 * @param {{ label: string, pages: number, class?: string,
 *   children: (page: number) => import("preact").ComponentChildren }} props
 */
export function PagedCode({ label, pages, class: className = "", children }) {
  const [wanted, setPage] = useState(0);
  const page = Math.min(wanted, pages - 1);
  /** @param {{ currentTarget: HTMLInputElement }} event */
  const jump = ({ currentTarget }) =>
    setPage(Math.max(0, Math.floor(currentTarget.valueAsNumber) - 1 || 0));
  return html`
    <div key=${page} class="code mono ${className}" role="group" aria-label=${label} tabindex="0">
      ${children(page)}
    </div>
    ${
      pages > 1 &&
      html`
      <div key="pager" class="row pager hint">
        <${Button} small icon="chevron-left" label="Previous page" disabled=${page === 0} onClick=${() => setPage(page - 1)} />
        <label>Page <input class="input" type="number" min="1" max=${pages} value=${page + 1} onInput=${jump} /></label>
        of ${formatCount(pages)}
        <${Button} small icon="chevron-right" label="Next page" disabled=${page === pages - 1} onClick=${() => setPage(page + 1)} />
      </div>
    `
    }
  `;
}
