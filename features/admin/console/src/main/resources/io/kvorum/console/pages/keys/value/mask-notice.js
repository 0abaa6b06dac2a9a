import { Button } from "../../../components/controls.js";
import { Notice } from "../../../components/states.js";
import { html } from "../../../vendor/preact.js";

/** @param {{ onReveal: (revealed: boolean) => void, children: import("preact").ComponentChildren }} props */
export function MaskNotice({ onReveal, children }) {
  return html`
    <${Notice}>
      <div class="toolbar">
        <span>${children}</span>
        <${Button} small icon="eye" onClick=${() => onReveal(true)}>Reveal<//>
      </div>
    <//>
  `;
}
