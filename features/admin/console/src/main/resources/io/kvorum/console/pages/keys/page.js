import { Button } from "../../components/controls.js";
import { Card, PageHeader } from "../../components/layout.js";
import { directoriesOf } from "../../lib/bytes.js";
import { useWritable } from "../../lib/permissions.js";
import { href, navigate } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { RollbackProgress } from "../time-travel/rollback/progress.js";
import { Browser } from "./browser.js";
import { DirectoryPanel } from "./directory-panel.js";
import { NewKey } from "./edit/editor.js";
import { entryId, entryParams, selectedEntry } from "./entry.js";
import { KeyPanel } from "./key-panel.js";
import { Search } from "./search.js";

/** @import { Params } from "../../lib/router.js" */
/** @import { Entry } from "./entry.js" */

/** @param {Entry} entry */
const select = (entry) => navigate("keys", entryParams(entry));

/** @param {{ params: Params }} props */
export function KeysPage({ params }) {
  const entry = selectedEntry(params);
  const prefix = entry.directory ? entry.key : (directoriesOf(entry.key).at(-1) ?? "");
  const writable = useWritable();
  return html`
    <${PageHeader} title="Keys" description="Browse, search, and edit the keys that you may access.">
      ${!entry.directory && html`<${Button} icon="search" href=${href("keys")}>Search<//>`}
      <${Button} variant="primary" icon="plus" denied=${!writable.any("")} href=${href("keys", { prefix, new: true })}>New key<//>
    <//>
    <${RollbackProgress} />
    <${Browser} selection=${entry} onSelect=${select}>
      <${Details} key=${entryId(entry)} entry=${entry} params=${params} />
    <//>
  `;
}

/** @param {{ entry: Entry, params: Params }} props */
function Details({ entry, params }) {
  if (!entry.directory) {
    return html`<${KeyPanel} entry=${entry} params=${params} />`;
  }
  if (params.new) {
    return html`<${Card} title="New key"><${NewKey} prefix=${entry.key} /><//>`;
  }
  return html`
    <${DirectoryPanel} entry=${entry} />
    <${Search} params=${params} />
  `;
}
