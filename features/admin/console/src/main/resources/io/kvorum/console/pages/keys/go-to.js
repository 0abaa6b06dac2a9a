import { Form, Input } from "../../components/controls.js";
import { asApiError, collect } from "../../lib/api.js";
import { directoriesOf, fromBase64, parseKey, toBase64 } from "../../lib/bytes.js";
import { useLoad } from "../../lib/poll.js";
import { html, useState } from "../../vendor/preact.js";

/** @import { Bytes } from "../../lib/bytes.js" */
/** @import { Entry } from "./entry.js" */

const SEPARATORS = ["/", ":"];

/** @param {{ revision?: number, onSelect: (entry: Entry) => void }} props */
export function GoTo({ revision, onSelect }) {
  const [text, setText] = useState("");
  const [wanted, setWanted] = useState(/** @type {{ name: Bytes } | undefined} */ (undefined));
  // Leaving the page, or entering another name, cancels the search.
  useLoad(
    async (signal) => wanted && onSelect(await findEntry(wanted.name, revision, signal)),
    [wanted],
  );
  return html`
    <${Form} class="tree-go-to" onSubmit=${() => setWanted({ name: parseKey(text) })}>
      <${Input} mono aria-label="Go to key" placeholder="Go to a key or a directory" value=${text} onValue=${setText} />
    <//>
  `;
}

/**
 * Returns the entry with a name. `/users` is the directory `/users/` if only that exists.
 *
 * @param {Bytes} name
 * @param {number | undefined} revision
 * @param {AbortSignal} signal
 * @returns {Promise<Entry>}
 */
async function findEntry(name, revision, signal) {
  if (isDirectory(name)) return { key: name, directory: true };
  try {
    const first = await firstChild(name, revision, signal);
    if (first && first !== name) {
      for (const key of SEPARATORS.map((separator) => name + separator).filter(isDirectory)) {
        if (await firstChild(key, revision, signal)) return { key, directory: true };
      }
    }
  } catch (error) {
    asApiError(error); // The key's own panel explains why it cannot be read.
  }
  return { key: name, directory: false };
}

/** @type {(name: Bytes) => boolean} */
const isDirectory = (name) => directoriesOf(name).at(-1) === name;

/**
 * Returns the first readable key or directory that starts with a prefix, or "" if there is none.
 *
 * @type {(prefix: Bytes, revision: number | undefined, signal: AbortSignal) => Promise<Bytes>}
 */
async function firstChild(prefix, revision, signal) {
  const request = { prefix: toBase64(prefix), at: { revision }, limit: 1 };
  const responses = await collect("List", request, { signal });
  return fromBase64(responses.flatMap(({ children = [] }) => children).at(0)?.key);
}
