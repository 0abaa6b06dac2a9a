import { html, useLayoutEffect, useRef, useState } from "../../../vendor/preact.js";
import { entryId } from "../entry.js";
import { commandFor, findByName } from "./keyboard.js";
import { TreeRow } from "./tree-row.js";

/** @import { Entry } from "../entry.js" */
/** @import { ChildRow, Row, TreeModel } from "./tree-model.js" */

const TYPE_AHEAD_MILLIS = 700;

/**
 * An ARIA tree. It keeps the focus itself and points to the active row, because rows come and go.
 *
 * @param {{ model: TreeModel, selection: Entry, markOf?: (entry: Entry) => string | undefined,
 *   onSelect: (entry: Entry) => void, onChange: () => void }} props
 */
export function Tree({ model, selection, markOf, onSelect, onChange }) {
  const rows = model.rows();
  const selectedId = entryId(selection);
  const { element, index, setActiveId } = useActiveRow(rows, selectedId);
  const typed = useRef({ text: "", time: 0 });

  /** @param {ChildRow} row */
  function toggle({ key, expanded }) {
    if (expanded) model.close(key);
    else model.open(key);
    onChange();
  }

  /** @param {Row} row */
  function activate(row) {
    if (row.type === "child") {
      if (row.id !== selectedId) onSelect(row);
      else if (row.directory) toggle(row);
    } else if (row.type !== "loading") {
      model.turn(row.parent, row.type);
      setActiveId(firstChildId(row));
      onChange();
    }
  }

  /** @param {MouseEvent & { target: Element }} event */
  function onClick({ target }) {
    const row = rows[Number(target.closest("[data-index]")?.getAttribute("data-index") ?? NaN)];
    if (!row) return;
    setActiveId(row.id);
    if (row.type === "child" && target.closest(".tree-toggle")) toggle(row);
    else activate(row);
  }

  /** @param {KeyboardEvent} event */
  function typeAhead({ key, timeStamp }) {
    if (key.length > 1) return undefined;
    const { text, time } = typed.current;
    typed.current = {
      text: timeStamp - time < TYPE_AHEAD_MILLIS ? text + key : key,
      time: timeStamp,
    };
    return findByName(typed.current.text, rows, index);
  }

  /** @param {KeyboardEvent} event */
  function onKeyDown(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const command = commandFor(event.key, rows, index) ?? typeAhead(event);
    if (command === undefined) return;
    event.preventDefault();
    if (command === "toggle") toggle(/** @type {ChildRow} */ (rows[index]));
    else if (command === "activate") activate(rows[index]);
    else setActiveId(rows[command].id);
  }

  return html`
    <div
      ref=${element}
      class="tree"
      role="tree"
      aria-label="Keys"
      aria-activedescendant="tree-row-${index}"
      tabindex="0"
      onClick=${onClick}
      onKeyDown=${onKeyDown}
    >
      ${rows.map(
        (row, i) => html`
          <${TreeRow}
            key=${row.id}
            row=${row}
            index=${i}
            active=${i === index}
            selected=${row.id === selectedId}
            mark=${row.type === "child" ? markOf?.(row) : undefined}
          />
        `,
      )}
    </div>
  `;
}

/**
 * Tracks the row that the keyboard is on, and scrolls to it when it moves or first appears. If it
 * disappears, the row that takes its place becomes active.
 *
 * @param {Row[]} rows
 * @param {string} selectedId
 */
function useActiveRow(rows, selectedId) {
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  const [activeId, setActiveId] = useState(selectedId);
  const position = useRef(0);
  const found = rows.findIndex(
    (row) => row.id === activeId || (row.type === "child" && firstChildId(row) === activeId),
  );
  position.current = found >= 0 ? found : Math.min(position.current, rows.length - 1);

  useLayoutEffect(() => setActiveId(selectedId), [selectedId]);
  useLayoutEffect(() => {
    element.current?.children[found]?.scrollIntoView({ block: "nearest" });
  }, [rows[found]?.id]);
  return { element, index: position.current, setActiveId };
}

/**
 * Stands for whichever child comes first among a row's siblings, which is unknown while a page loads.
 *
 * @param {Row} row
 */
function firstChildId({ parent }) {
  return `first-child:${parent}`;
}
