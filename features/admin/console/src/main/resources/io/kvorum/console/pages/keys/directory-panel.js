import { Button } from "../../components/controls.js";
import { Async } from "../../components/states.js";
import { call } from "../../lib/api.js";
import { toBase64 } from "../../lib/bytes.js";
import { formatBytes, formatCount, num } from "../../lib/format.js";
import { usePoll } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { DeleteButton } from "./delete.js";
import { EntryCard, Facts } from "./entry-card.js";

/** @import { ListResponse } from "../../lib/messages.js" */
/** @import { Entry } from "./entry.js" */

/** @param {{ entry: Entry }} props */
export function DirectoryPanel({ entry }) {
  const prefix = entry.key;
  const query = usePoll(
    (signal) => call("List", { prefix: toBase64(prefix), limit: 1 }, { signal }),
    [prefix],
  );
  const deletable = prefix !== "" && num(query.data?.total?.keys) > 0;
  const actions = html`<${DeleteButton} entry=${entry} disabled=${!deletable} onDeleted=${query.refresh} />`;
  /** @param {ListResponse} response */
  const summary = ({ total }) => html`
    <div class="toolbar">
      <${Facts} items=${{ Keys: formatCount(total?.keys), Size: formatBytes(total?.bytes) }} />
      <div class="row">
        <${Button} small variant="quiet" icon="history" href=${href("time-travel", { prefix })}>Look back<//>
        <${Button} small variant="quiet" icon="activity" href=${href("activity", { prefix })}>Follow changes<//>
        <${Button} small variant="quiet" icon="space" href=${href("space", { prefix })}>Show sizes<//>
      </div>
    </div>
  `;
  return html`
    <${EntryCard} entry=${entry} actions=${prefix && actions}>
      <${Async} query=${query} denied="Your roles do not allow you to read any key in this directory.">${summary}<//>
    <//>
  `;
}
