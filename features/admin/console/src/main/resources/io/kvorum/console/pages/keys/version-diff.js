import { Async, Notice } from "../../components/states.js";
import { collect } from "../../lib/api.js";
import { decodeText, fromBase64, toBase64 } from "../../lib/bytes.js";
import { useLoad } from "../../lib/poll.js";
import { html } from "../../vendor/preact.js";
import { show } from "./show.js";
import { DiffView } from "./value/diff-view.js";
import { hexDump } from "./value/hex.js";
import { formatJson } from "./value/json.js";
import { MaskNotice } from "./value/mask-notice.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Value } from "../../lib/messages.js" */

/**
 * Compares the values of a key at two revisions. Without `from`, the whole value is new.
 *
 * @param {{ name: Bytes, from?: number, to: number, revealed: boolean,
 *   onReveal: (revealed: boolean) => void }} props
 */
export function VersionDiff({ name, from, to, revealed, onReveal }) {
  const query = useLoad(
    async (signal) => {
      /** @param {number} revision */
      const valueAt = async (revision) =>
        (await show(name, { revision, revealed, signal })).version?.value;
      const values = [from ? await valueAt(from) : undefined, await valueAt(to)];
      const texts = comparableTexts(values);
      const looksSame = from !== undefined && values.every(Boolean) && texts[0] === texts[1];
      return {
        texts,
        hidden: looksSame && (await differs(name, { from, to, signal })),
        masked: values.some((value) => value?.masked),
        truncated: values.some((value) => value?.truncated),
      };
    },
    [name, from, to, revealed],
  );
  /** @param {NonNullable<typeof query.data>} comparison */
  const diff = ({ texts: [before, after], hidden, masked, truncated }) => html`
    ${masked && html`<${MaskNotice} onReveal=${onReveal}>Changes to the data of this Secret are masked.<//>`}
    ${truncated && html`<${Notice} tone="warning">Only the beginning of each value is compared.<//>`}
    ${
      hidden
        ? html`<p class="muted">The values differ only in ${masked || truncated ? "parts that are" : "details such as managedFields, which are"} not shown.</p>`
        : html`<${DiffView} before=${before} after=${after} />`
    }
  `;
  return html`<${Async} query=${query}>${diff}<//>`;
}

/**
 * Compares the stored bytes, which a decoded or masked value does not show in full.
 *
 * @param {Bytes} key
 * @param {{ from: number, to: number, signal: AbortSignal }} options
 */
async function differs(key, { from, to, signal }) {
  const selector = { keys: [toBase64(key)] };
  const request = { selector, from: { revision: from }, to: { revision: to }, limit: 1 };
  return (await collect("Diff", request, { signal })).some((response) => response.differences);
}

/**
 * Returns the values in a common form. JSON is indented unless that would hide the difference.
 *
 * @param {(Value | undefined)[]} values
 */
function comparableTexts(values) {
  const contents = values.map((value) => fromBase64(value?.content));
  if (values.some((value) => value && !value.format)) {
    return contents.map((content) => hexDump(content));
  }
  const texts = contents.map(decodeText);
  const [before, after] = texts.map((text) => text && formatJson(text));
  return before !== undefined && after !== undefined && before !== after ? [before, after] : texts;
}
