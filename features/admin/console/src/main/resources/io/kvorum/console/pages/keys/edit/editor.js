import { Button, Field, Input } from "../../../components/controls.js";
import { Async, Notice } from "../../../components/states.js";
import { escapeKey, parseKey } from "../../../lib/bytes.js";
import { useWritable } from "../../../lib/permissions.js";
import { useLoad } from "../../../lib/poll.js";
import { href, navigate } from "../../../lib/router.js";
import { html, useLayoutEffect, useRef, useState } from "../../../vendor/preact.js";
import { MaskNotice } from "../value/mask-notice.js";
import { DraftField, MALFORMED_HEX } from "./draft-field.js";
import { draftBytes, toDraft } from "./draft.js";
import { ReviewDialog } from "./review.js";
import { ABSENT, readEarlier, readStored } from "./stored.js";
import { useEdit } from "./use-edit.js";

/** @import { Bytes } from "../../../lib/bytes.js" */
/** @import { Stored } from "./stored.js" */

/**
 * Edits a key, starting from its current value or from the one at revision `from`.
 *
 * @param {{ name: Bytes, from?: number, revealed: boolean, onReveal: (revealed: boolean) => void,
 *   onClose: () => void }} props
 */
export function Editor({ name, from, revealed, onReveal, onClose }) {
  const query = useLoad(
    async (signal) => {
      const base = await readStored(name, { signal });
      return { base, source: from ? await readEarlier(name, { revision: from, signal }) : base };
    },
    [name, from],
  );
  /** @param {{ base: Stored, source?: Stored }} versions */
  const form = ({ base, source }) =>
    !source
      ? html`
          <${Notice}>
            This value cannot be edited, because it has been compacted.${" "}
            <a href=${href("time-travel", { key: name, revision: from })}>Roll the key back</a> instead.
          <//>
        `
      : source.secret && !revealed
        ? html`<${MaskNotice} onReveal=${onReveal}>This is a Secret. Editing it shows its data.<//>`
        : html`
          <${EditForm}
            subject="${from ?? "current"}:${name}"
            name=${name}
            base=${base}
            value=${source.bytes}
            revealed=${revealed}
            onClose=${onClose}
          />
        `;
  return html`<${Async} query=${query} denied="Your roles do not allow you to read this key.">${form}<//>`;
}

/** @param {{ prefix: Bytes }} props */
export function NewKey({ prefix }) {
  /** @param {Bytes} [key] */
  const close = (key) => navigate("keys", key ? { key } : { prefix }, { replace: true });
  return html`<${EditForm} subject="new:${prefix}" naming name=${prefix} base=${ABSENT} value="" onClose=${close} />`;
}

/**
 * @param {{ subject: string, naming?: boolean, name: Bytes, base: Stored, value: Bytes,
 *   revealed?: boolean, onClose: (saved?: Bytes) => void }} props
 */
function EditForm({ subject, naming, name, base, value, revealed, onClose }) {
  const start = () => ({ name: escapeKey(name), draft: toDraft(value), base });
  const { edit, resumed, update, discard } = useEdit(subject, start);
  const [reviewed, setReviewed] = useState(/** @type {Bytes | undefined} */ (undefined));
  const [malformed, setMalformed] = useState(false);
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => element.current?.querySelector(naming ? "input" : "textarea")?.focus(), []);

  const key = parseKey(edit.name);
  const denied = !useWritable().key(key) && key !== "";
  // A conflict concerns one key, so it does not carry over to another name.
  const rename = (/** @type {string} */ name) => update({ name, base: ABSENT, conflict: false });

  function review() {
    const bytes = draftBytes(edit.draft);
    setMalformed(bytes === undefined);
    setReviewed(bytes);
  }

  /** @param {Bytes} [saved] */
  function close(saved) {
    discard();
    onClose(saved);
  }

  return html`
    <div ref=${element} class="stack">
      ${resumed && html`<${Notice}>This is your unsaved edit from earlier.<//>`}
      ${
        naming &&
        html`
        <${Field} label="Key" hint=${"Write a backslash as \\\\, and any other byte as \\xNN."}>
          <${Input} mono value=${edit.name} onValue=${rename} />
        <//>
      `
      }
      <${DraftField} draft=${edit.draft} onChange=${(/** @type {typeof edit.draft} */ draft) => update({ draft })} />
      ${malformed && html`<${Notice} tone="danger">${MALFORMED_HEX}<//>`}
      <div class="row">
        <${Button} variant="primary" disabled=${!key} denied=${denied} onClick=${review}>Review and save<//>
        <${Button} onClick=${() => close()}>Discard<//>
        ${denied && html`<span class="hint">Your roles do not allow you to write this key.</span>`}
      </div>
      ${
        reviewed !== undefined &&
        html`
        <${ReviewDialog}
          name=${key}
          bytes=${reviewed}
          edit=${edit}
          naming=${naming}
          revealed=${revealed}
          onConflict=${(/** @type {Stored} */ base) => update({ base, conflict: true })}
          onSaved=${() => close(key)}
          onClose=${() => setReviewed(undefined)}
        />
      `
      }
    </div>
  `;
}
