import { html } from "../vendor/preact.js";
import { Icon } from "./icon.js";

/** @import { ComponentChildren } from "preact" */
/** @import { IconName } from "./icon.js" */

const DENIED = { href: undefined, disabled: true, title: "Your roles do not allow this." };

/**
 * A button, or with `href`, a link that looks like one. A button with only an icon needs a `label`.
 * `denied` disables an action that the user may not perform. Other properties are passed to the element.
 *
 * @param {{ variant?: "primary" | "danger" | "quiet", small?: boolean, icon?: IconName,
 *   label?: string, href?: string, denied?: boolean, children?: ComponentChildren }} props
 */
export function Button({ variant, small, icon, label, denied, children, ...props }) {
  const rest = denied ? { ...props, ...DENIED } : props;
  const classes = [
    "button",
    variant,
    small && "small",
    denied && "denied",
    !children && "icon-only",
  ];
  return html`
    <${rest.href ? "a" : "button"}
      class=${classes.filter(Boolean).join(" ")}
      type=${rest.href ? undefined : "button"}
      aria-label=${label}
      title=${label}
      onClickCapture=${variant === "danger" ? ignoreRepeatedClick : undefined}
      ...${rest}
    >
      ${icon && html`<${Icon} name=${icon} />`}${children}
    <//>
  `;
}

/**
 * The first click of a double click can lead to a new question, which the second must not confirm.
 *
 * @param {MouseEvent} event
 */
function ignoreRepeatedClick(event) {
  if (event.detail > 1) {
    event.stopImmediatePropagation();
  }
}

/**
 * Labels the input, select, or textarea inside it.
 *
 * @param {{ label: string, hint?: ComponentChildren, children: ComponentChildren }} props
 */
export function Field({ label, hint, children }) {
  return html`
    <div class="field">
      <label><span>${label}</span>${children}</label>
      ${hint && html`<p class="hint">${hint}</p>`}
    </div>
  `;
}

/**
 * A text input. Outside a `Field`, it needs an `aria-label`.
 *
 * @param {{ value: string, onValue: (value: string) => void, mono?: boolean }} props
 */
export function Input({ onValue, mono, ...rest }) {
  return html`
    <input
      class=${mono ? "input mono" : "input"}
      autocomplete="off"
      autocapitalize="off"
      spellcheck=${false}
      onInput=${(/** @type {{ currentTarget: HTMLInputElement }} */ event) => onValue(event.currentTarget.value)}
      ...${rest}
    />
  `;
}

/** @param {{ checked: boolean, onValue: (checked: boolean) => void, children: ComponentChildren }} props */
export function Checkbox({ checked, onValue, children }) {
  return html`
    <label class="checkbox">
      <input type="checkbox" checked=${checked} onChange=${() => onValue(!checked)} />
      ${children}
    </label>
  `;
}

/**
 * A choice between a few views.
 *
 * @param {{ label: string, options: { value: string, label: string }[], value: string,
 *   onValue: (value: string) => void }} props
 */
export function Segmented({ label, options, value, onValue }) {
  return html`
    <div class="segmented" role="group" aria-label=${label}>
      ${options.map(
        (option) => html`
          <button type="button" aria-pressed=${String(option.value === value)} onClick=${() => onValue(option.value)}>
            ${option.label}
          </button>
        `,
      )}
    </div>
  `;
}

/**
 * A form that calls `onSubmit` instead of loading a page.
 *
 * @param {{ onSubmit: () => void, children: ComponentChildren }} props
 */
export function Form({ onSubmit, children, ...rest }) {
  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    onSubmit();
  }
  return html`<form onSubmit=${submit} ...${rest}>${children}</form>`;
}
