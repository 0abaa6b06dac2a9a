import { Button } from "../../components/controls.js";
import { Icon } from "../../components/icon.js";
import { Badge } from "../../components/layout.js";
import { Author, historyStart, Time } from "../../components/revision.js";
import { Async, Empty, Notice } from "../../components/states.js";
import { collect } from "../../lib/api.js";
import { toBase64 } from "../../lib/bytes.js";
import { formatBytes, formatCount, num } from "../../lib/format.js";
import { useWritable } from "../../lib/permissions.js";
import { usePoll } from "../../lib/poll.js";
import { href, updateParams } from "../../lib/router.js";
import { html } from "../../vendor/preact.js";
import { VersionDiff } from "./version-diff.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { KeyChange } from "../../lib/messages.js" */
/** @typedef {{ revealed: boolean, onReveal: (revealed: boolean) => void }} Secrecy */

const PAGE_SIZE = 25;

/**
 * The changes to a key, newest first. The parameter `until` selects a page, and `change` the
 * revision whose diff is open.
 *
 * @param {{ name: Bytes, params: import("../../lib/router.js").Params } & Secrecy} props
 */
export function History({ name, params, ...secrecy }) {
  const until = Number(params.until) || undefined;
  const query = usePoll((signal) => loadChanges(name, until, signal), [name, until], {
    keepData: true,
    interval: until && Infinity,
  });
  const newest =
    until &&
    html`
    <${Button} small href=${href("keys", { key: name, tab: "history" })}>Newest changes<//>
  `;

  /** @param {Awaited<ReturnType<typeof loadChanges>>} page */
  function list({ changes, more, retainedRevision }) {
    if (changes.length === 0) {
      return html`
        <${Empty} icon="history" title="No recorded changes">
          ${retainedRevision > 0 && historyStart(retainedRevision)}
        <//>
      `;
    }
    const revisions = changes.map((change) => change.revision.revision);
    const older = href("keys", { key: name, tab: "history", until: num(revisions.at(-1)) - 1 });
    return html`
      <ol class="history" aria-label="Changes">
        ${changes.map((change, i) => {
          const open = revisions[i] === params.change;
          // Opening a change pins the page, so that new ones do not push it away.
          const toggle = () =>
            updateParams({ change: !open && revisions[i], until: until ?? revisions[0] });
          return html`
            <li key=${revisions[i]}>
              <${ChangeSummary} change=${change} open=${open} onToggle=${toggle} />
              ${open && html`<${ChangeDetails} name=${name} change=${change} retainedRevision=${retainedRevision} ...${secrecy} />`}
            </li>
          `;
        })}
      </ol>
      ${more && html`<div><${Button} small href=${older}>Older changes<//></div>`}
      ${!more && retainedRevision > 0 && html`<p class="hint">${historyStart(retainedRevision)}</p>`}
    `;
  }
  return html`
    ${newest && html`<div class="toolbar"><span class="hint">Up to revision ${formatCount(until)}</span>${newest}</div>`}
    <${Async} query=${query} denied="Your roles do not allow you to read this key.">${list}<//>
  `;
}

/** @param {{ change: KeyChange, open: boolean, onToggle: () => void }} props */
function ChangeSummary({ change: { revision, version }, open, onToggle }) {
  const [tone, verb] = !version
    ? ["danger", "Deleted"]
    : num(version.version) === 1
      ? ["ok", "Created"]
      : ["neutral", "Updated"];
  return html`
    <button type="button" aria-expanded=${String(open)} onClick=${onToggle}>
      <${Icon} name=${open ? "chevron-down" : "chevron-right"} />
      <span><${Badge} tone=${tone}>${verb}<//></span>
      <${Time} millis=${revision.time_millis} />
      <span class="truncate"><${Author} revision=${revision} /></span>
      <span class="hint numeric">
        ${version && `${formatBytes(version.value.size)} · `}revision ${formatCount(revision.revision)}
      </span>
    </button>
  `;
}

/** @param {{ name: Bytes, change: KeyChange, retainedRevision: number } & Secrecy} props */
function ChangeDetails({ name, change, retainedRevision, ...secrecy }) {
  const revision = num(change.revision.revision);
  const writable = useWritable();
  const isCreation = num(change.version?.version) === 1;
  const previous = revision > retainedRevision ? revision - 1 : undefined;
  return html`
    <div class="stack">
      ${!previous && !isCreation && html`<${Notice}>The previous version is no longer available.<//>`}
      <${VersionDiff} name=${name} from=${previous} to=${revision} ...${secrecy} />
      <div class="row">
        <${Button} small icon="history" href=${href("time-travel", { key: name, revision })}>Open in time travel<//>
        ${
          change.version &&
          html`
          <${Button} small icon="undo" denied=${!writable.key(name)} href=${href("keys", { key: name, edit: true, from: revision })}>Restore this value<//>
        `
        }
      </div>
    </div>
  `;
}

/**
 * @param {Bytes} key
 * @param {number | undefined} until
 * @param {AbortSignal} signal
 */
async function loadChanges(key, until, signal) {
  const request = {
    selector: { keys: [toBase64(key)] },
    until: { revision: until },
    limit: PAGE_SIZE,
  };
  const responses = await collect("History", request, { signal });
  return {
    changes: responses.flatMap((response) => response.changes ?? []),
    more: responses.some((response) => response.more),
    retainedRevision: num(responses.at(-1)?.retained_revision),
  };
}
