import { ToastRegion } from "./components/toast.js";
import { session, startSession } from "./lib/session.js";
import { useStore } from "./lib/store.js";
import { Loading } from "./components/states.js";
import { Login, ProxyRejected } from "./shell/login.js";
import { Shell } from "./shell/shell.js";
import { html, render } from "./vendor/preact.js";

function App() {
  const { state, reason } = useStore(session);
  switch (state) {
    case "starting":
      return html`<${Loading} />`;
    case "signed-out":
      return html`<${Login} reason=${reason} />`;
    case "proxy-rejected":
      return html`<${ProxyRejected} reason=${reason} />`;
    default:
      return html`<${Shell} /><${ToastRegion} />`;
  }
}

startSession();
render(html`<${App} />`, /** @type {HTMLElement} */ (document.getElementById("app")));
