import { Button } from "../components/controls.js";
import { Icon } from "../components/icon.js";
import { escapeText } from "../lib/bytes.js";
import { memberName } from "../lib/format.js";
import { isResponder, useHealth } from "../lib/health.js";
import { href } from "../lib/router.js";
import { session, signOut } from "../lib/session.js";
import { useStore } from "../lib/store.js";
import { theme, toggleTheme } from "../lib/theme.js";
import { html, useState } from "../vendor/preact.js";
import { problemOf } from "./banner.js";
import { PAGES } from "./pages.js";

/**
 * The navigation. On a phone, it is a bar with a menu.
 *
 * @param {{ current: string }} props
 */
export function Sidebar({ current }) {
  const [open, setOpen] = useState(false);
  const close = () => setOpen(false);
  return html`
    <header
      class=${open ? "sidebar open" : "sidebar"}
      onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.key === "Escape" && close()}
    >
      <div class="sidebar-top">
        <a class="brand" href=${href("overview")} onClick=${close}><img src="logo.svg" alt="" />Kvorum</a>
        <${Button}
          variant="quiet"
          icon=${open ? "close" : "menu"}
          label="Menu"
          aria-expanded=${String(open)}
          onClick=${() => setOpen(!open)}
        />
      </div>
      <nav aria-label="Pages">
        ${PAGES.map(
          ({ id, title, icon, section }) => html`
            ${section && html`<p>${section}</p>`}
            <a href=${href(id)} aria-current=${id === current ? "page" : undefined} onClick=${close}>
              <${Icon} name=${icon} />${title}
            </a>
          `,
        )}
      </nav>
      <div class="sidebar-bottom"><${ConnectionStatus} /><${Account} /></div>
    </header>
  `;
}

function ConnectionStatus() {
  const health = useHealth();
  const { data, error } = health;
  const responder = data?.report.members.find((member) => isResponder(data.report, member));
  if (error) {
    return html`<p class="row"><span class="dot tone-danger" />Not connected</p>`;
  }
  return (
    responder &&
    html`
      <p class="row">
        <span class="dot tone-${problemOf(health)?.tone ?? "ok"}" />
        <span class="truncate">Connected to ${memberName(responder.member)}</span>
      </p>
    `
  );
}

function Account() {
  const { state, user } = useStore(session);
  const isDark = useStore(theme) === "dark";
  const nameless = state === "proxied" ? "kvorum console" : "Anonymous";
  return html`
    <div class="row">
      <${Icon} name="user" />
      <span class="truncate">${user ? escapeText(user) : nameless}</span>
      ${user && html`<${Button} variant="quiet" small icon="sign-out" label="Sign out" onClick=${signOut} />`}
      <${Button}
        variant="quiet"
        small
        icon=${isDark ? "sun" : "moon"}
        label=${isDark ? "Use the light theme" : "Use the dark theme"}
        onClick=${toggleTheme}
      />
    </div>
  `;
}
