import { Field, Segmented } from "../../../components/controls.js";
import { Notice } from "../../../components/states.js";
import { html, useState } from "../../../vendor/preact.js";
import { draftBytes, toDraft, toHexDraft } from "./draft.js";

/** @import { Draft } from "./draft.js" */

export const MALFORMED_HEX = "The value must consist of pairs of hexadecimal digits.";

const NOT_TEXT =
  "This value is binary or has mixed line endings, so editing it as text would alter it.";

const FORMATS = [
  { value: "text", label: "Text" },
  { value: "hex", label: "Hex" },
];

/** @param {{ draft: Draft, onChange: (draft: Draft) => void }} props */
export function DraftField({ draft, onChange }) {
  const [refusal, setRefusal] = useState({ draft, reason: "" });

  /** @param {string} format */
  function convert(format) {
    const bytes = draftBytes(draft);
    if (bytes === undefined) return setRefusal({ draft, reason: MALFORMED_HEX });
    const converted = format === "hex" ? toHexDraft(bytes) : toDraft(bytes);
    if (format === "text" && converted.hex) return setRefusal({ draft, reason: NOT_TEXT });
    onChange(converted);
  }

  /** @param {{ currentTarget: HTMLTextAreaElement }} event */
  const onInput = ({ currentTarget }) => onChange({ ...draft, text: currentTarget.value });
  return html`
    <div class="row">
      <${Segmented} label="Format" options=${FORMATS} value=${draft.hex ? "hex" : "text"} onValue=${convert} />
    </div>
    ${refusal.draft === draft && refusal.reason && html`<${Notice} tone="warning">${refusal.reason}<//>`}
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
    return "Write each byte as two digits. Spaces and line breaks are ignored.";
  }
  const kept = [crlf && "CRLF line endings", bom && "byte order mark"].filter(Boolean);
  return kept.length > 0 && `The value keeps its ${kept.join(" and its ")}.`;
}
