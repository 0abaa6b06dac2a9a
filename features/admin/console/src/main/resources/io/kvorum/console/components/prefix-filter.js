import { escapeKey, parseKey } from "../lib/bytes.js";
import { html, useLayoutEffect, useState } from "../vendor/preact.js";
import { Button, Form, Input } from "./controls.js";

/** @import { Bytes } from "../lib/bytes.js" */

/** @param {{ prefix: Bytes, onPrefix: (prefix: Bytes) => void }} props */
export function PrefixFilter({ prefix, onPrefix }) {
  const [text, setText] = useState("");
  useLayoutEffect(() => setText(escapeKey(prefix)), [prefix]);
  return html`
    <${Form} class="inline-form" onSubmit=${() => onPrefix(parseKey(text))}>
      <${Input} mono aria-label="Key prefix" placeholder="Key prefix" value=${text} onValue=${setText} />
      <${Button} type="submit">Filter<//>
    <//>
  `;
}
