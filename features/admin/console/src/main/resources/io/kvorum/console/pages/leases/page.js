import { Button, Form, Input } from "../../components/controls.js";
import { PageHeader } from "../../components/layout.js";
import { PrefixFilter } from "../../components/prefix-filter.js";
import { Notice } from "../../components/states.js";
import { encodeText } from "../../lib/bytes.js";
import { navigate } from "../../lib/router.js";
import { html, useState } from "../../vendor/preact.js";
import { LeaseList } from "./lease-list.js";
import { LeaseView } from "./lease-view.js";
import { parseLeaseId } from "./leases.js";
import { QueueList } from "./queue-list.js";
import { QueueView } from "./queue-view.js";

/** @param {{ params: import("../../lib/router.js").Params }} props */
export function LeasesPage({ params: { lease, queue, prefix = "", start, queues } }) {
  const id = lease && parseLeaseId(lease);
  if (id) {
    return html`<${LeaseView} key=${id} id=${id} prefix=${prefix} />`;
  }
  if (queue) {
    return html`<${QueueView} prefix=${queue} />`;
  }
  return html`
    <${PageHeader} title="Leases and locks" description="Who holds what, and for how long.">
      <${PrefixFilter} prefix=${prefix} onPrefix=${(/** @type {string} */ prefix) => navigate("leases", { prefix })} />
      <${LeaseFinder} />
    <//>
    ${lease && html`<${Notice} tone="danger">A lease ID has up to 16 hexadecimal digits, and is not zero.<//>`}
    <${QueueList} prefix=${prefix} start=${queues} />
    <${LeaseList} prefix=${prefix} start=${start} />
  `;
}

function LeaseFinder() {
  const [text, setText] = useState("");
  return html`
    <${Form} class="inline-form" onSubmit=${() => navigate("leases", { lease: encodeText(text) })}>
      <${Input} mono aria-label="Lease ID" placeholder="Lease ID" value=${text} onValue=${setText} />
      <${Button} type="submit">Open<//>
    <//>
  `;
}
