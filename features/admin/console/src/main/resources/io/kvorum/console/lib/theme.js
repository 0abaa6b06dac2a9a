import { Store } from "./store.js";

const STORAGE_KEY = "kvorum.theme";
const systemIsDark = matchMedia("(prefers-color-scheme: dark)");

const systemTheme = () => (systemIsDark.matches ? "dark" : "light");

/** "light" or "dark". A canvas has to be drawn again when it changes. */
export const theme = new Store(systemTheme());

/** Switches to the other theme. If that is the system's, the console follows the system again. */
export function toggleTheme() {
  const next = theme.value === "dark" ? "light" : "dark";
  if (next === systemTheme()) {
    localStorage.removeItem(STORAGE_KEY);
  } else {
    localStorage.setItem(STORAGE_KEY, next);
  }
  applyTheme();
}

function applyTheme() {
  const current = localStorage.getItem(STORAGE_KEY) ?? systemTheme();
  document.documentElement.dataset.theme = current;
  theme.set(current);
}

systemIsDark.addEventListener("change", applyTheme);
applyTheme();
