import { Button, Segmented } from "../../components/controls.js";
import { Async, Empty } from "../../components/states.js";
import { useWritable } from "../../lib/permissions.js";
import { href, navigate, updateParams } from "../../lib/router.js";
import { html, useState } from "../../vendor/preact.js";
import { RollbackButton } from "../time-travel/rollback/dialog.js";
import { isDeleted, namespaceOf } from "../time-travel/rollback/namespace.js";
import { DeleteButton } from "./delete.js";
import { Editor } from "./edit/editor.js";
import { EntryCard } from "./entry-card.js";
import { History } from "./history.js";
import { useKey } from "./show.js";
import { VersionView } from "./version-view.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { ShowResponse } from "../../lib/messages.js" */
/** @import { Params } from "../../lib/router.js" */
/** @import { Entry } from "./entry.js" */

const TABS = [
  { value: "", label: "Value" },
  { value: "history", label: "History" },
];

/** @param {{ entry: Entry, params: Params }} props */
export function KeyPanel({ entry, params }) {
  const { key } = entry;
  const tab = params.tab === "history" ? "history" : "";
  // This is not in the URL, so that no link can reveal a Secret.
  const [revealed, setRevealed] = useState(false);
  const query = useKey(key, { revealed });
  const writable = useWritable();
  const secrecy = { revealed, onReveal: setRevealed };

  if (params.edit) {
    const close = () => {
      updateParams({ edit: undefined, from: undefined }, { replace: true });
      query.refresh();
    };
    return html`
      <${EntryCard} entry=${entry}>
        <${Editor} name=${key} from=${Number(params.from) || undefined} onClose=${close} ...${secrecy} />
      <//>
    `;
  }

  const namespace = query.data && isDeleted(query.data.version) && namespaceOf(key);
  const actions = html`
    <${Segmented} label="View" options=${TABS} value=${tab} onValue=${(/** @type {string} */ tab) => navigate("keys", { key, tab })} />
    ${namespace && html`<${RollbackButton} plan=${{ scope: { namespace } }}>Undo its deletion<//>`}
    ${
      query.data?.version &&
      html`
      <${Button} icon="edit" denied=${!writable.key(key)} href=${href("keys", { key, edit: true })}>Edit<//>
      <${DeleteButton} entry=${entry} onDeleted=${query.refresh} />
    `
    }
  `;
  /** @param {ShowResponse} shown */
  const value = ({ version, modified }) =>
    version
      ? html`<${VersionView} version=${version} modified=${modified} ...${secrecy} />`
      : html`<${Absent} name=${key} />`;
  return html`
    <${EntryCard} entry=${entry} actions=${actions}>
      ${
        tab === "history"
          ? html`<${History} name=${key} params=${params} ...${secrecy} />`
          : html`<${Async} query=${query} denied="Your roles do not allow you to read this key.">${value}<//>`
      }
    <//>
  `;
}

/** @param {{ name: Bytes }} props */
function Absent({ name }) {
  const denied = !useWritable().key(name);
  const create = html`<${Button} icon="plus" denied=${denied} href=${href("keys", { key: name, edit: true })}>Create it<//>`;
  return html`
    <${Empty} icon="file" title="This key does not exist" action=${create}>
      If it was deleted, its history shows when and by whom.
    <//>
  `;
}
