import { Button, Field, Form, Input } from "../components/controls.js";
import { Notice } from "../components/states.js";
import { useAction } from "../lib/action.js";
import { signIn } from "../lib/session.js";
import { html, useLayoutEffect, useRef, useState } from "../vendor/preact.js";

/** @param {{ reason?: string }} props */
export function Login({ reason }) {
  const [name, setName] = useState("");
  const [password, setPassword] = useState("");
  const { run, busy, error } = useAction(() => signIn(name, password));
  const problem =
    error?.kind === "unauthenticated" ? "The user name or password is incorrect." : error?.message;
  return html`
    <${Gate} title="Sign in to Kvorum">
      <${Form} class="stack" onSubmit=${run}>
        ${reason && !problem && html`<${Notice}>${reason}<//>`}
        ${problem && html`<${Notice} tone="danger">${problem}<//>`}
        <${Field} label="User name">
          <${Input} required autocomplete="username" value=${name} onValue=${setName} />
        <//>
        <${Field} label="Password">
          <${Input} type="password" autocomplete="current-password" value=${password} onValue=${setPassword} />
        <//>
        <${Button} type="submit" variant="primary" disabled=${busy}>Sign in<//>
        <p class="hint">The console acts with your permissions.</p>
      <//>
    <//>
  `;
}

/** @param {{ reason?: string }} props */
export function ProxyRejected({ reason }) {
  return html`
    <${Gate} title="This page is not authorized">
      <div class="stack">
        <p>Open the URL that <code>kvorum console</code> printed. It changes each time the command starts.</p>
        <p>If the cluster requires a user, start the command with <code>--user</code>.</p>
        <p class="hint">${reason}</p>
      </div>
    <//>
  `;
}

/** @param {{ title: string, children: import("preact").ComponentChildren }} props */
function Gate({ title, children }) {
  const main = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    document.title = title;
    main.current?.querySelector("input")?.focus();
  }, [title]);
  return html`
    <main class="gate" ref=${main}>
      <img src="logo.svg" alt="" />
      <h1>${title}</h1>
      <div class="card">${children}</div>
    </main>
  `;
}
