import { Store, useStore } from "../lib/store.js";
import { html } from "../vendor/preact.js";
import { Icon } from "./icon.js";

const VISIBLE_MILLIS = 5000;

const message = new Store("");
let timer = 0;

/**
 * Confirms that an action succeeded. Errors belong next to their cause, where they do not vanish.
 *
 * @param {string} text
 */
export function toast(text) {
  message.set(text);
  clearTimeout(timer);
  timer = window.setTimeout(() => message.set(""), VISIBLE_MILLIS);
}

export function ToastRegion() {
  const text = useStore(message);
  return html`
    <div class="toast-region" role="status">
      ${text && html`<div class="toast"><${Icon} name="ok" /><span>${text}</span></div>`}
    </div>
  `;
}
