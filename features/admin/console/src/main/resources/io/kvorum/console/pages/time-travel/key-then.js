import { Button, Segmented } from "../../components/controls.js";
import { Async, Empty, Notice } from "../../components/states.js";
import { num } from "../../lib/format.js";
import { useWritable } from "../../lib/permissions.js";
import { href, updateParams } from "../../lib/router.js";
import { html, useState } from "../../vendor/preact.js";
import { EntryCard } from "../keys/entry-card.js";
import { useKey } from "../keys/show.js";
import { VersionDiff } from "../keys/version-diff.js";
import { VersionView } from "../keys/version-view.js";
import { RollbackButton } from "./rollback/dialog.js";
import { namespaceOf } from "./rollback/namespace.js";

/** @import { ShowResponse } from "../../lib/messages.js" */
/** @import { Entry } from "../keys/entry.js" */

const TABS = [
  { value: "", label: "Value" },
  { value: "diff", label: "Diff to now" },
];

/**
 * A key at a revision, and how it differs from the present.
 *
 * @param {{ entry: Entry, revision?: number, params: import("../../lib/router.js").Params,
 *   hrefFor: (entry: Entry) => string }} props
 */
export function KeyThen({ entry, revision, params, hrefFor }) {
  const { key } = entry;
  const tab = revision && params.tab === "diff" ? "diff" : "";
  const [revealed, setRevealed] = useState(false);
  const secrecy = { revealed, onReveal: setRevealed };
  const then = useKey(key, { revision, revealed });
  const now = useKey(key, { maxBytes: 0 }).data;
  const writable = useWritable();
  const namespace = namespaceOf(key);
  const hasChanged =
    revision && now && then.data?.version?.mod_revision !== now.version?.mod_revision;

  const actions =
    revision &&
    html`
    <${Segmented} label="View" options=${TABS} value=${tab} onValue=${(/** @type {string} */ tab) => updateParams({ tab })} />
    ${
      hasChanged &&
      then.data?.version &&
      html`
      <${Button} icon="edit" denied=${!writable.key(key)} href=${href("keys", { key, edit: true, from: revision })}>Edit this value<//>
    `
    }
    ${
      hasChanged &&
      (namespace && !now.version
        ? html`<${RollbackButton} plan=${{ scope: { namespace } }}>Undo its deletion<//>`
        : html`<${RollbackButton} key=${revision} plan=${{ scope: { key }, revision }} />`)
    }
  `;
  /** @param {ShowResponse} shown */
  const content = ({ version, modified }) => html`
    ${
      hasChanged &&
      html`
      <${Notice} tone="warning">
        This key has since been ${!now.version ? "deleted" : version ? "changed" : "added"}.
        ${" "}<a href=${href("keys", { key, tab: "history" })}>See its history</a>
      <//>
    `
    }
    ${
      tab === "diff"
        ? now &&
          html`<${VersionDiff} name=${key} from=${revision} to=${num(now.revision)} ...${secrecy} />`
        : version
          ? html`<${VersionView} version=${version} modified=${modified} ...${secrecy} />`
          : html`<${Empty} icon="file" title="This key did not exist at this revision" />`
    }
  `;
  return html`
    <${EntryCard} entry=${entry} hrefFor=${hrefFor} actions=${actions}>
      <${Async} query=${then} denied="Your roles do not allow you to read this key.">${content}<//>
    <//>
  `;
}
