import { Button } from "../../../components/controls.js";
import { Dialog } from "../../../components/dialog.js";
import { Key } from "../../../components/key.js";
import { Notice } from "../../../components/states.js";
import { toast } from "../../../components/toast.js";
import { useAction } from "../../../lib/action.js";
import { decodeText, encodeText } from "../../../lib/bytes.js";
import { formatBytes } from "../../../lib/format.js";
import { html, useMemo, useState } from "../../../vendor/preact.js";
import { DiffView } from "../value/diff-view.js";
import { hexDump } from "../value/hex.js";
import { isJson } from "../value/json.js";
import { MaskNotice } from "../value/mask-notice.js";
import { readStored, writeGuarded } from "./stored.js";

/** @import { ApiError } from "../../../lib/api.js" */
/** @import { Bytes } from "../../../lib/bytes.js" */
/** @import { Stored } from "./stored.js" */

/**
 * Shows what saving will change, and saves. After a conflict, it compares with the newer version.
 *
 * @param {{ name: Bytes, bytes: Bytes, edit: import("./use-edit.js").Edit, naming?: boolean,
 *   revealed?: boolean, onConflict: (current: Stored) => void, onSaved: () => void,
 *   onClose: () => void }} props `naming` means that the user is creating a key
 */
export function ReviewDialog({
  name,
  bytes,
  edit,
  naming,
  revealed,
  onConflict,
  onSaved,
  onClose,
}) {
  const { base, conflict, draft } = edit;
  const exists = base.modRevision > 0;
  const [shown, setShown] = useState(revealed);
  const [before, after] = useMemo(
    () => comparableTexts(base.bytes, bytes, draft.hex),
    [base, bytes],
  );
  const breaksJson = useMemo(() => isJson(before) && !isJson(after), [before, after]);

  const save = useAction(async () => {
    if (await writeGuarded(name, bytes, base)) {
      toast("Saved.");
      return onSaved();
    }
    const current = await readStored(name);
    if (current.modRevision === 0 || current.bytes !== bytes) return onConflict(current);
    // Most likely, an earlier attempt with an unknown outcome took effect.
    toast("The key already has this value.");
    onSaved();
  });

  const actions = html`
    <${Button} disabled=${save.busy} onClick=${onClose}>Keep editing<//>
    <${Button}
      key=${base.modRevision}
      variant=${conflict && exists ? "danger" : "primary"}
      disabled=${save.busy || (exists && base.bytes === bytes)}
      onClick=${save.run}
    >
      ${!exists ? "Create" : conflict ? "Overwrite" : "Save"}
    <//>
  `;
  return html`
    <${Dialog} wide title="Review the change" busy=${save.busy} onClose=${onClose} actions=${actions}>
      <p>
        <${Key} value=${name} />
        <span class="muted"> · ${formatBytes(bytes.length)}${base.leased && " · keeps its lease"}</span>
      </p>
      ${conflict && html`<${Notice} tone="danger">${conflictMessage(exists, naming)}<//>`}
      ${breaksJson && html`<${Notice} tone="warning">The stored value is valid JSON, but the new one is not.<//>`}
      ${
        base.secret && !shown
          ? html`<${MaskNotice} onReveal=${setShown}>The stored value is a Secret, so the diff is hidden.<//>`
          : html`<${DiffView} before=${before} after=${after} />`
      }
      ${save.error && html`<${Notice} tone="danger">${failureMessage(save.error)}<//>`}
    <//>
  `;
}

/**
 * Nothing is reformatted, and bytes that are not UTF-8 are not decoded, so every change shows.
 *
 * @param {Bytes} before
 * @param {Bytes} after
 * @param {boolean} [hex]
 */
function comparableTexts(before, after, hex) {
  const text = decodeText(before);
  return hex || encodeText(text) !== before
    ? [hexDump(before), hexDump(after)]
    : [text, decodeText(after)];
}

/**
 * @param {boolean} exists
 * @param {boolean} [naming]
 */
function conflictMessage(exists, naming) {
  if (exists && naming) {
    return "Not saved: a key with this name already exists. Your text is intact, and the diff now compares it with the stored value.";
  }
  return exists
    ? "Not saved: someone else has written this key in the meantime. Your text is intact, and the diff now compares it with their value."
    : "Not saved: the key has been deleted in the meantime. You can create it again with your text, but without a lease.";
}

/** @param {ApiError} error */
function failureMessage({ message, outcomeUnknown }) {
  return outcomeUnknown
    ? `${message} It is unknown whether the value was saved. Trying again is safe.`
    : `Not saved. ${message}`;
}
