import { Async, Notice } from "../../components/states.js";
import { decodeText, fromBase64 } from "../../lib/bytes.js";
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
      return {
        texts: comparableTexts(values),
        masked: values.some((value) => value?.masked),
        truncated: values.some((value) => value?.truncated),
      };
    },
    [name, from, to, revealed],
  );
  /** @param {NonNullable<typeof query.data>} comparison */
  const diff = ({ texts: [before, after], masked, truncated }) => html`
    ${masked && html`<${MaskNotice} onReveal=${onReveal}>Changes to the data of this Secret are masked.<//>`}
    ${truncated && html`<${Notice} tone="warning">Only the beginning of each value is compared.<//>`}
    <${DiffView} before=${before} after=${after} />
  `;
  return html`<${Async} query=${query}>${diff}<//>`;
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
