import { html } from "../vendor/preact.js";

const CIRCLE = "M14 8A6 6 0 1 1 2 8a6 6 0 0 1 12 0";

// Strokes on a grid of 16 by 16.
const PATHS = {
  overview: "M2.5 2.5h4.5v5.5h-4.5zM9 2.5h4.5v3h-4.5zM9 8h4.5v5.5h-4.5zM2.5 10.5h4.5v3h-4.5z",
  key: "M8 10.5a3 3 0 1 1-6 0 3 3 0 0 1 6 0M7.2 8.3 13 2.5M11 4.5l2.2 2.2",
  history: "M2.2 9a6 6 0 1 0 1-4.5M2.5 2v3h3M8 5v3.2l2 1.3",
  activity: "M1.5 8h2.7L6 3l4 10 1.8-5h2.7",
  space: "M2.5 2.5h11v11h-11zM8.5 2.5v11M8.5 8.5h5M11 8.5v5",
  lock: "M3.5 7h9v6.5h-9zM5.5 7V5a2.5 2.5 0 0 1 5 0v2",
  clients: "M3 3.5h10v7H3zM1.5 13h13",
  shield: "M8 1.8l5 1.9v4c0 3-2 5.3-5 6.5-3-1.2-5-3.5-5-6.5v-4z",
  server: "M2.5 2.5h11V7h-11zM2.5 9h11v4.5h-11zM5 4.75h.01M5 11.25h.01",
  user: "M10.7 5a2.7 2.7 0 1 1-5.4 0 2.7 2.7 0 0 1 5.4 0M3 14a5 4 0 0 1 10 0",
  folder: "M2 3.5h4l1.5 2H14v7.5H2z",
  file: "M3.5 2h5.5l3.5 3.5V14h-9zM9 2v3.5h3.5",
  search: "M11.5 7a4.5 4.5 0 1 1-9 0 4.5 4.5 0 0 1 9 0M10.3 10.3 14 14",
  plus: "M8 3v10M3 8h10",
  edit: "M2.5 13.5l.7-3L11 2.7 13.3 5l-7.8 7.8z",
  trash: "M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.6 9h6.8l.6-9",
  copy: "M5.5 5.5h8v8h-8zM10.5 5.5v-3h-8v8h3",
  download: "M8 2.5v8M4.5 7 8 10.5 11.5 7M3 13.5h10",
  undo: "M5.5 3 2.5 6l3 3M2.5 6H10a3.5 3.5 0 0 1 0 7H7",
  eye: "M1.5 8S4 3.5 8 3.5 14.5 8 14.5 8 12 12.5 8 12.5 1.5 8 1.5 8M9.5 8a1.5 1.5 0 1 1-3 0 1.5 1.5 0 0 1 3 0",
  play: "M4.5 3v10L13 8z",
  pause: "M5.5 3v10M10.5 3v10",
  check: "M3 8.5l3.2 3.2L13 4.5",
  close: "M4 4l8 8M12 4l-8 8",
  menu: "M2.5 4h11M2.5 8h11M2.5 12h11",
  "chevron-left": "M10 4 6 8l4 4",
  "chevron-right": "M6 4l4 4-4 4",
  "chevron-down": "M4 6l4 4 4-4",
  ok: `${CIRCLE}M5.5 8.2l1.8 1.8 3.2-3.7`,
  info: `${CIRCLE}M8 7.5V11M8 5.2h.01`,
  warning: "M8 2.2 14.3 13.3H1.7zM8 6.5v3M8 11.4h.01",
  danger: `${CIRCLE}M8 5v3.5M8 10.9h.01`,
  sun: "M10.7 8a2.7 2.7 0 1 1-5.4 0 2.7 2.7 0 0 1 5.4 0M8 1.5v1M8 13.5v1M1.5 8h1M13.5 8h1M3.4 3.4l.7.7M11.9 11.9l.7.7M3.4 12.6l.7-.7M11.9 4.1l.7-.7",
  moon: "M13.5 9.5a5.8 5.8 0 1 1-7-7 5.3 5.3 0 0 0 7 7z",
  "sign-out": "M6.5 2.5H3v11h3.5M6.5 8H14M11 5l3 3-3 3",
};

/** @typedef {keyof typeof PATHS} IconName */

/**
 * A decorative icon in the color of the text.
 *
 * @param {{ name: IconName }} props
 */
export function Icon({ name }) {
  return html`<svg class="icon" viewBox="0 0 16 16" aria-hidden="true"><path d=${PATHS[name]} /></svg>`;
}
