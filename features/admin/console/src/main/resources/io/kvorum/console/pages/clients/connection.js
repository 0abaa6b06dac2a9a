import { Button } from "../../components/controls.js";
import { ConfirmDialog, Dialog } from "../../components/dialog.js";
import { KeyRange } from "../../components/key-range.js";
import { Key } from "../../components/key.js";
import { Badge } from "../../components/layout.js";
import { toast } from "../../components/toast.js";
import { call } from "../../lib/api.js";
import { escapeText, fromBase64, trimCutCharacter } from "../../lib/bytes.js";
import {
  formatBytes,
  formatCount,
  formatDuration,
  formatId,
  num,
  plural,
} from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { html, useState } from "../../vendor/preact.js";

/** @import { Row } from "./page.js" */

/** A member cuts off the bounds of a watch's range after this many bytes. */
const MAX_BOUND_BYTES = 128;

/** @param {{ connection?: Row, onClose: () => void, onDisconnected: () => void }} props */
export function ConnectionDialog({ connection, onClose, onDisconnected }) {
  const [target, setTarget] = useState(/** @type {Row | undefined} */ (undefined));
  if (target) {
    const disconnect = async () => {
      await call("Disconnect", { id: target.id });
      toast(`Disconnected ${target.address}.`);
      onDisconnected();
      onClose();
    };
    return html`
      <${ConfirmDialog} title="Disconnect ${target.address}?" confirmLabel="Disconnect" onConfirm=${disconnect} onClose=${() => setTarget(undefined)}>
        <p>This cancels its calls and ${plural(target.watch_count, "watch", "watches")}. The client is free to reconnect.</p>
        <p class="muted">No keys are deleted, unless the client then lets its leases expire.</p>
      <//>
    `;
  }
  const actions = html`
    ${connection && html`<${Button} onClick=${() => setTarget(connection)}>Disconnect<//>`}
    <${Button} autofocus onClick=${onClose}>Close<//>
  `;
  return html`
    <${Dialog} title=${connection?.address ?? "Connection closed"} onClose=${onClose} actions=${actions}>
      ${connection ? html`<${Details} connection=${connection} />` : html`<p>No member lists this connection anymore.</p>`}
    <//>
  `;
}

/** @param {{ connection: Row }} props */
function Details({ connection }) {
  const { load, watches = [], leases = [] } = connection;
  const unlisted = num(connection.watch_count) - watches.length;
  const properties = {
    User: connection.principal ? escapeText(connection.principal) : "anonymous",
    "User agent": connection.user_agent ?? "none",
    Connected: `to ${connection.member} for ${formatDuration(connection.age_millis)}`,
    Requests: `${plural(load.reads, "read")}, ${plural(load.writes, "write")}, ${formatCount(load.other)} other`,
    Traffic: `${formatBytes(load.received_bytes)} received, ${formatBytes(load.sent_bytes)} sent`,
    Watches: watches.length
      ? [
          ...watches.map((watch) => html`<${Watch} watch=${watch} />`),
          unlisted > 0 && `and ${formatCount(unlisted)} more, none of which is further behind`,
        ]
      : "none",
    Leases: leases.length
      ? [
          ...leases
            .map(formatId)
            .map(
              (id) =>
                html`<div><a class="mono" href=${href("leases", { lease: id })}>${id}</a></div>`,
            ),
          connection.moreLeases &&
            html`These are the most recently used. See <a href=${href("leases")}>all leases</a>.`,
        ]
      : "none",
  };
  return html`
    <dl class="properties">
      ${Object.entries(properties).map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}
    </dl>
  `;
}

/** @param {{ watch: import("../../lib/messages.js").WatchInfo }} props */
function Watch({ watch }) {
  const [key, end] = [watch.key, watch.range_end].map(fromBase64);
  return html`
    <div class="row">
      ${
        Math.max(key.length, end.length) < MAX_BOUND_BYTES
          ? html`<${KeyRange} range=${watch} />`
          : html`<span><span class="hint">a range that starts with</span> <${Key} value=${trimCutCharacter(key)} />…</span>`
      }
      ${num(watch.lag_revisions) > 0 && html`<${Badge} tone="warning">${plural(watch.lag_revisions, "revision")} behind<//>`}
    </div>
  `;
}
