import { Button } from "../../components/controls.js";
import { ConfirmDialog } from "../../components/dialog.js";
import { Key } from "../../components/key.js";
import { Async } from "../../components/states.js";
import { toast } from "../../components/toast.js";
import { ApiError, call } from "../../lib/api.js";
import { prefixRange, toBase64 } from "../../lib/bytes.js";
import { num, plural } from "../../lib/format.js";
import { useWritable } from "../../lib/permissions.js";
import { useLoad } from "../../lib/poll.js";
import { html, useState } from "../../vendor/preact.js";

/** @import { Entry } from "./entry.js" */

/** Deleting a million keys takes longer than an ordinary call. */
const DELETE_TIMEOUT_MILLIS = 60_000;

/** @param {{ entry: Entry, small?: boolean, disabled?: boolean, onDeleted: () => void }} props */
export function DeleteButton({ small, disabled, ...props }) {
  const [asking, setAsking] = useState(false);
  const writable = useWritable();
  const { key, directory } = props.entry;
  const allowed = directory ? writable.all(key) : writable.key(key);
  return html`
    <${Button} icon="trash" small=${small} denied=${!allowed} disabled=${disabled} onClick=${() => setAsking(true)}>Delete<//>
    ${asking && html`<${DeleteDialog} onClose=${() => setAsking(false)} ...${props} />`}
  `;
}

/** @param {{ entry: Entry, onDeleted: () => void, onClose: () => void }} props */
function DeleteDialog({ entry, onDeleted, onClose }) {
  const { key, directory } = entry;
  const range = directory ? prefixRange(key) : { key: toBase64(key) };
  const [attempt, setAttempt] = useState(0);
  const counted = useLoad(
    (signal) => call("Range", { ...range, count_only: true }, { signal }),
    [attempt],
  );
  const count = num(counted.data?.count);

  async function remove() {
    // The keys of a directory may change, but none may be newer than the count. A single key must
    // still have the value that the user saw.
    const limit = num(counted.data?.header.revision) + 1;
    const guard = directory
      ? { target: "CREATE", create_revision: limit }
      : { target: "MOD", mod_revision: limit };
    const { succeeded, responses } = await call(
      "Txn",
      {
        compare: [{ ...range, result: "LESS", ...guard }],
        success: [{ request_delete_range: range }],
      },
      { timeout: DELETE_TIMEOUT_MILLIS },
    );
    if (!succeeded) {
      setAttempt(attempt + 1);
      const reason = directory ? "keys were added in the meantime" : "the key has just changed";
      throw new ApiError(
        "failed",
        `Nothing was deleted, because ${reason}. Confirm again to proceed.`,
      );
    }
    toast(`Deleted ${plural(responses?.[0].response_delete_range?.deleted, "key")}.`);
    onDeleted();
  }

  const question = () => html`
    <p>
      This deletes ${directory ? html`<strong>${plural(count, "key")}</strong> under ` : "the key "}
      <${Key} value=${key} />.
    </p>
    <p class="muted">You can undo this in Activity for as long as the history is retained.</p>
  `;
  return html`
    <${ConfirmDialog}
      title=${directory ? "Delete this directory?" : "Delete this key?"}
      confirmLabel=${counted.data ? `Delete ${plural(count, "key")}` : "Delete"}
      disabled=${count === 0}
      onConfirm=${remove}
      onClose=${onClose}
    >
      <${Async} query=${counted} denied="Your roles cover only some of the keys with this prefix.">${question}<//>
    <//>
  `;
}
