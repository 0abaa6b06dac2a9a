import { directoriesOf, parentPrefix } from "../../../lib/bytes.js";
import { entryId } from "../entry.js";

/** @import { Bytes } from "../../../lib/bytes.js" */
/** @import { Entry } from "../entry.js" */

/** Each open directory costs a request per refresh, and up to a page of rows. */
const MAX_OPEN_DIRECTORIES = 16;

/** @typedef {Entry & { keys: number, bytes: number }} Child */
/** @typedef {{ children: Child[], more: boolean, keys: number, bytes: number }} Listing */
/** @typedef {(prefix: Bytes, startAfter: Bytes) => Promise<Listing>} Lister */

/**
 * The part of an open directory that is shown. It is replaced when the user pages, so a response
 * for the previous page cannot overwrite the new one.
 *
 * @typedef {object} Page
 * @property {Bytes} startAfter empty for the first page
 * @property {Bytes[]} earlier the `startAfter` of the pages that the user came through
 * @property {Bytes} [target] a child that the next load must move the page to
 * @property {Listing} [listing]
 * @property {boolean} [loaded] whether the listing is for this page, and not carried over
 */

/**
 * @typedef {{ id: string, level: number, parent: Bytes }} Position
 * @typedef {Position & Child & { type: "child", expanded: boolean }} ChildRow
 * @typedef {Position & { type: "first" | "previous" | "next" | "loading" }} PagingRow
 * @typedef {ChildRow | PagingRow} Row
 */

/** Tracks the open directories of a tree, and one page of children for each. */
export class TreeModel {
  /** @type {Map<Bytes, Page>} least recently opened first */
  #pages = new Map();

  /** @param {Bytes} root the prefix whose children form the first level */
  constructor(root) {
    this.root = root;
    this.open(root);
  }

  /** @param {Bytes} prefix */
  open(prefix) {
    const page = this.#pages.get(prefix) ?? { startAfter: "", earlier: [] };
    this.#pages.delete(prefix);
    this.#pages.set(prefix, page);
    if (this.#pages.size > MAX_OPEN_DIRECTORIES) {
      const unrelated = [...this.#pages.keys()].find((other) => !prefix.startsWith(other));
      if (unrelated) this.close(unrelated);
    }
    return page;
  }

  /** @param {Bytes} prefix */
  close(prefix) {
    for (const other of this.#pages.keys()) {
      if (other.startsWith(prefix)) this.#pages.delete(other);
    }
  }

  /**
   * Opens the directories on the path to an entry, at the pages where it is or would be.
   *
   * @param {Entry} entry
   */
  reveal({ key, directory }) {
    const path = directoriesOf(key).filter((prefix) => prefix.startsWith(this.root));
    path.forEach((prefix, i) => {
      const page = this.open(prefix);
      const target = path[i + 1] ?? key;
      if (directory && prefix === key) return;
      if (!page.listing?.children.some((child) => child.key === target)) {
        this.#pages.set(prefix, { ...page, target, loaded: false });
      }
    });
  }

  /**
   * @param {Bytes} prefix
   * @param {"first" | "previous" | "next"} direction
   */
  turn(prefix, direction) {
    const page = this.#pages.get(prefix);
    const last = page?.listing?.children.at(-1);
    if (!page?.loaded) return;
    const starts =
      direction === "next" && last ? [...page.earlier, page.startAfter, last.key] : page.earlier;
    this.#pages.set(prefix, {
      startAfter: starts.at(-1) ?? "",
      earlier: starts.slice(0, -1),
      listing: page.listing,
    });
  }

  /** Marks every page as out of date. Its rows remain until it has been loaded again. */
  invalidate() {
    for (const [prefix, page] of this.#pages) this.#pages.set(prefix, { ...page, loaded: false });
  }

  /**
   * Loads the pages one at a time, starting with those that the user is waiting for.
   *
   * @param {Lister} list
   * @param {{ live: boolean, onLoad: () => void }} options unless `live`, loaded pages are kept
   */
  async refresh(list, { live, onLoad }) {
    const pages = [...this.#pages].sort(([a], [b]) => a.length - b.length);
    const missing = pages.filter(([, page]) => !page.loaded);
    const loaded = pages.filter(([, page]) => page.loaded);
    for (const [prefix, page] of live ? [...missing, ...loaded] : missing) {
      if (!this.#isVisible(prefix)) continue;
      let { startAfter, earlier, target, loaded: wasLoaded } = page;
      let listing = await list(prefix, startAfter);
      if (target !== undefined && !covers(listing, startAfter, target)) {
        startAfter = target === prefix ? "" : justBefore(target);
        earlier = [];
        listing = await list(prefix, startAfter);
      }
      Object.assign(page, { startAfter, earlier, listing, target: undefined, loaded: true });
      if (!wasLoaded) onLoad();
    }
  }

  /**
   * An open directory can be on another page of its parent, or be empty or unreadable.
   *
   * @param {Bytes} prefix
   * @returns {boolean}
   */
  #isVisible(prefix) {
    if (prefix === this.root) return true;
    const parent = parentPrefix(prefix);
    const siblings = this.#pages.get(parent)?.listing?.children ?? [];
    return siblings.some((child) => child.key === prefix) && this.#isVisible(parent);
  }

  /** The listing of the root, once it has been loaded. */
  get listing() {
    return this.#pages.get(this.root)?.listing;
  }

  /**
   * Returns the visible rows from top to bottom.
   *
   * @returns {Row[]}
   */
  rows(parent = this.root, level = 1) {
    const { listing, startAfter, earlier } = /** @type {Page} */ (this.#pages.get(parent));
    /** @type {(type: PagingRow["type"]) => Row} */
    const paging = (type) => ({ type, id: `${type}:${parent}`, level, parent });
    if (!listing) return [paging("loading")];

    const rows = startAfter ? [paging(earlier.length ? "previous" : "first")] : [];
    for (const child of listing.children) {
      const expanded = child.directory && this.#pages.has(child.key);
      rows.push({ ...child, type: "child", id: entryId(child), level, parent, expanded });
      if (expanded) rows.push(...this.rows(child.key, level + 1));
    }
    return listing.more ? [...rows, paging("next")] : rows;
  }
}

/**
 * Returns a `startAfter` for a page that begins with a key. No key has an exact predecessor, but few
 * sort between this one and the key.
 *
 * @param {Bytes} key
 */
function justBefore(key) {
  const stem = key.slice(0, -1);
  const last = key.charCodeAt(stem.length);
  return last === 0 ? stem : stem + String.fromCharCode(last - 1) + "\xff".repeat(8);
}

/**
 * @param {Listing} listing
 * @param {Bytes} startAfter
 * @param {Bytes} key
 */
function covers({ children, more }, startAfter, key) {
  return key > startAfter && (!more || children.some((child) => child.key >= key));
}
