import { useAction } from "../lib/action.js";
import { html, useLayoutEffect, useRef } from "../vendor/preact.js";
import { Button } from "./controls.js";
import { Notice } from "./states.js";

/** @import { ComponentChildren } from "preact" */

/**
 * A modal dialog, which is open for as long as it is rendered. While it is `busy`, Escape does not
 * close it: that would not stop the write, but would hide its outcome.
 *
 * @param {{ title: string, wide?: boolean, busy?: boolean, onClose: () => void,
 *   actions?: ComponentChildren, children: ComponentChildren }} props
 */
export function Dialog({ title, wide, busy, onClose, actions, children }) {
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    // Closing it, rather than only removing it, returns the focus to where it was.
    return () => dialog?.close();
  }, []);
  const closed = () => element.current && onClose();
  const canceled = (/** @type {Event} */ event) => busy && event.preventDefault();
  return html`
    <dialog ref=${element} class=${wide ? "dialog wide" : "dialog"} aria-label=${title} oncancel=${canceled} onclose=${closed}>
      <h2>${title}</h2>
      <div class="dialog-body stack">${children}</div>
      ${actions && html`<div class="dialog-actions">${actions}</div>`}
    </dialog>
  `;
}

/**
 * Asks before a destructive action. It closes when `onConfirm` succeeds, and otherwise shows why not.
 *
 * @param {{ title: string, confirmLabel: string, variant?: "danger" | "primary", wide?: boolean,
 *   disabled?: boolean, onConfirm: () => Promise<unknown>, onClose: () => void,
 *   children: ComponentChildren }} props
 */
export function ConfirmDialog(props) {
  const { title, confirmLabel, variant = "danger", wide, disabled, onConfirm, onClose } = props;
  const { run, busy, error } = useAction(() => onConfirm().then(onClose));
  const actions = html`
    <${Button} autofocus disabled=${busy} onClick=${onClose}>Cancel<//>
    <${Button} variant=${variant} disabled=${disabled || busy} onClick=${run}>${confirmLabel}<//>
  `;
  return html`
    <${Dialog} title=${title} wide=${wide} busy=${busy} onClose=${onClose} actions=${actions}>
      ${props.children}
      ${
        error &&
        html`
        <${Notice} tone="danger">
          ${error.message} ${error.outcomeUnknown && "The change may or may not have taken effect."}
        <//>
      `
      }
    <//>
  `;
}
