import { Field } from "../../../components/controls.js";
import { html } from "../../../vendor/preact.js";

/** @import { Draft } from "./draft.js" */

/** @param {{ draft: Draft, onChange: (draft: Draft) => void }} props */
export function DraftField({ draft, onChange }) {
  /** @param {{ currentTarget: HTMLTextAreaElement }} event */
  const onInput = ({ currentTarget }) => onChange({ ...draft, text: currentTarget.value });
  return html`
    <${Field} label=${draft.hex ? "Value in hexadecimal" : "Value"} hint=${hintFor(draft)}>
      <textarea
        class="input mono editor"
        autocomplete="off"
        autocapitalize="off"
        spellcheck=${false}
        value=${draft.text}
        onInput=${onInput}
      />
    <//>
  `;
}

/** @param {Draft} draft */
function hintFor({ hex, crlf, bom }) {
  if (hex) {
    return "This value is binary or has mixed line endings, so editing it as text would alter it.";
  }
  const kept = [crlf && "CRLF line endings", bom && "byte order mark"].filter(Boolean);
  return kept.length > 0 && `The value keeps its ${kept.join(" and its ")}.`;
}
