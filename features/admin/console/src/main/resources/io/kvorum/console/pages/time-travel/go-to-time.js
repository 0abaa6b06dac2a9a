import { Button, Form, Input } from "../../components/controls.js";
import { Notice } from "../../components/states.js";
import { useAction } from "../../lib/action.js";
import { call } from "../../lib/api.js";
import { num } from "../../lib/format.js";
import { updateParams } from "../../lib/router.js";
import { html, useLayoutEffect, useState } from "../../vendor/preact.js";

/**
 * Moves to the revision that was current at a time. The field starts at `millis`, or at the present.
 *
 * @param {{ millis?: string }} props
 */
export function GoToTime({ millis }) {
  const [text, setText] = useState("");
  useLayoutEffect(() => setText(localIsoTime(num(millis) || Date.now())), [millis]);
  const go = useAction(async () => {
    // The last moment of the chosen second, so that its own revisions are included.
    const selectors = [{ time_millis: new Date(text).getTime() + 999 }];
    const { revisions } = await call("Revisions", { selectors });
    updateParams({ revision: revisions?.[0].revision });
  });
  return html`
    <${Form} class="row go-to-time" onSubmit=${go.run}>
      <${Input} type="datetime-local" step="1" required aria-label="Time" value=${text} onValue=${setText} />
      <${Button} type="submit">Go<//>
    <//>
    ${go.error && html`<${Notice} tone="warning">${go.error.message}<//>`}
  `;
}

/**
 * Formats a time as a `datetime-local` input expects it: "2026-03-14T15:09:26".
 *
 * @param {number} millis
 */
function localIsoTime(millis) {
  const offsetMillis = new Date(millis).getTimezoneOffset() * 60_000;
  return new Date(millis - offsetMillis).toISOString().replace(/\..*/, "");
}
