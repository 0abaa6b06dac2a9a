import { PageHeader } from "../components/layout.js";
import { Empty } from "../components/states.js";
import { HealthContext, useHealthPoll } from "../lib/health.js";
import { usePermissionsPoll } from "../lib/permissions.js";
import { route } from "../lib/router.js";
import { session } from "../lib/session.js";
import { useStore } from "../lib/store.js";
import { UnfinishedRollback } from "../pages/time-travel/rollback/progress.js";
import { html, useLayoutEffect, useMemo, useRef } from "../vendor/preact.js";
import { Banner } from "./banner.js";
import { PAGES } from "./pages.js";
import { Sidebar } from "./sidebar.js";

/** @import { Page } from "./pages.js" */
/** @import { Params } from "../lib/router.js" */

const PAGES_WITH_ROLLBACKS = ["keys", "time-travel", "activity"];

export function Shell() {
  const { page: id, params } = useStore(route);
  const { state } = useStore(session);
  const health = useHealthPoll();
  usePermissionsPoll();
  const page = PAGES.find((candidate) => candidate.id === id);
  const main = useRef(/** @type {HTMLElement | null} */ (null));
  const shown = useRef(id);

  useLayoutEffect(() => {
    document.title = `${page?.title ?? "Not found"} · Kvorum`;
    // As after loading a page, the keyboard and screen readers continue at the top of the new one.
    if (shown.current !== id) {
      shown.current = id;
      main.current?.focus({ preventScroll: true });
      scrollTo(0, 0);
    }
  }, [id]);

  // The same element is not rendered again, so a health report updates only those who use it.
  const content = useMemo(() => contentOf(page, params, state), [page, params, state]);
  return html`
    <${HealthContext.Provider} value=${health}>
      <div class="shell">
        <button class="button skip-link" onClick=${() => main.current?.focus()}>Skip to content</button>
        <${Sidebar} current=${id} />
        <main ref=${main} tabindex="-1">
          <${Banner} />
          <div class="page">
            ${!PAGES_WITH_ROLLBACKS.includes(id) && html`<${UnfinishedRollback} />`}
            ${content}
          </div>
        </main>
      </div>
    <//>
  `;
}

/**
 * @param {Page | undefined} page
 * @param {Params} params
 * @param {import("../lib/session.js").Session["state"]} state
 */
function contentOf(page, params, state) {
  if (!page) {
    return html`
      <${PageHeader} title="Not found" />
      <${Empty} icon="search" title="The console has no such page" />
    `;
  }
  if (state === "password-only" && page.id !== "overview") {
    return html`
      <${PageHeader} title=${page.title} />
      <${Empty} icon="warning" title="Waiting for a quorum">
        Until the cluster can complete your sign-in, only the overview is available.
      <//>
    `;
  }
  return html`<${page.view} params=${params} />`;
}
