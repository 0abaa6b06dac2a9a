import { Button, Segmented } from "../../../components/controls.js";
import { Notice } from "../../../components/states.js";
import { toast } from "../../../components/toast.js";
import { decodeText, fromBase64, toArray } from "../../../lib/bytes.js";
import { formatBytes } from "../../../lib/format.js";
import { html, useMemo, useState } from "../../../vendor/preact.js";
import { hexDump } from "./hex.js";
import { formatJson } from "./json.js";
import { MaskNotice } from "./mask-notice.js";
import { PagedCode } from "./paged-code.js";
import { paginate } from "./paginate.js";
import { looksLikeYaml, tokenize } from "./syntax.js";
import { visible } from "./visible.js";

/** @import { Bytes } from "../../../lib/bytes.js" */
/** @import { Value } from "../../../lib/messages.js" */
/** @import { Language } from "./syntax.js" */

const HEX_PAGE_BYTES = 4096;

/** @param {{ value: Value, revealed: boolean, onReveal: (revealed: boolean) => void }} props */
export function ValueView({ value, revealed, onReveal }) {
  const bytes = useMemo(() => fromBase64(value.content), [value]);
  const views = useMemo(() => viewsOf(value, bytes), [value]);
  const [wanted, setView] = useState("");
  const view = wanted in views ? wanted : Object.keys(views)[0];
  const options = Object.keys(views).map((name) => ({ value: name, label: name }));
  const isExact = value.format !== "KUBERNETES" && !value.masked && !value.truncated;
  const copy = () => navigator.clipboard.writeText(decodeText(bytes)).then(() => toast("Copied."));

  if (!bytes) {
    return html`<p class="muted">The value is empty.</p>`;
  }
  return html`
    ${value.masked && html`<${MaskNotice} onReveal=${onReveal}>The data of this Secret is masked.<//>`}
    ${value.truncated && html`<${Notice} tone="warning">Only the first ${formatBytes(bytes.length)} are shown.<//>`}
    <div class="value">
      <div class="toolbar">
        ${
          options.length > 1
            ? html`<${Segmented} label="Format" options=${options} value=${view} onValue=${setView} />`
            : html`<span class="hint">${view}</span>`
        }
        <div class="row">
          ${revealed && html`<${Button} small variant="quiet" icon="eye" onClick=${() => onReveal(false)}>Mask<//>`}
          ${isExact && value.format && navigator.clipboard && html`<${Button} small variant="quiet" icon="copy" onClick=${copy}>Copy<//>`}
          ${isExact && html`<${Button} small variant="quiet" icon="download" onClick=${() => download(bytes)}>Download<//>`}
        </div>
      </div>
      ${views[view]}
    </div>
  `;
}

/**
 * Returns the ways to show a value by their names, the most useful one first.
 *
 * @param {Value} value
 * @param {Bytes} bytes
 * @returns {Record<string, unknown>}
 */
function viewsOf({ format }, bytes) {
  const Hex = html`<${HexView} bytes=${bytes} />`;
  if (!format) return { "Binary data": Hex };
  const text = decodeText(bytes);
  /** @type {(text: string, language: Language) => unknown} */
  const as = (text, language) => html`<${TextView} text=${text} language=${language} />`;
  if (format === "KUBERNETES") return { "Decoded from protobuf": as(text, "yaml") };
  const json = formatJson(text);
  if (json) return { JSON: as(json, "json"), Text: as(text, "text"), Hex };
  return looksLikeYaml(text) ? { YAML: as(text, "yaml"), Hex } : { Text: as(text, "text"), Hex };
}

/** @param {{ text: string, language: Language }} props */
function TextView({ text, language }) {
  const pages = useMemo(() => paginate(text), [text]);
  /** @param {number} page */
  function lines(page) {
    const { text, firstLine } = pages[page];
    const texts = text.replace(/\r?\n$/, "").split(/\r?\n/);
    return texts.map(
      (line, i) => html`
        <div class="line" data-number=${firstLine + i}>
          ${tokenize(line, language).map(({ text, type }) =>
            type ? html`<span class="token-${type}">${visible(text)}</span>` : visible(text),
          )}
        </div>
      `,
    );
  }
  return html`<${PagedCode} label="Content" pages=${pages.length}>${lines}<//>`;
}

/** @param {{ bytes: Bytes }} props */
function HexView({ bytes }) {
  /** @param {number} page */
  function dump(page) {
    const start = page * HEX_PAGE_BYTES;
    return html`<pre>${hexDump(bytes.slice(start, start + HEX_PAGE_BYTES), start)}</pre>`;
  }
  return html`<${PagedCode} label="Content" pages=${Math.ceil(bytes.length / HEX_PAGE_BYTES)}>${dump}<//>`;
}

/** @param {Bytes} bytes */
function download(bytes) {
  // With any other type, a browser might render the value as a page of this origin.
  const href = URL.createObjectURL(
    new Blob([toArray(bytes)], { type: "application/octet-stream" }),
  );
  Object.assign(document.createElement("a"), { href, download: "value" }).click();
  URL.revokeObjectURL(href);
}
