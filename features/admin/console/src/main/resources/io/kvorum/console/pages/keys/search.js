import { Button, Checkbox, Form, Input } from "../../components/controls.js";
import { Key } from "../../components/key.js";
import { Badge, Card } from "../../components/layout.js";
import { Empty, Notice } from "../../components/states.js";
import { asApiError, stream } from "../../lib/api.js";
import { decodeText, encodeText, fromBase64, toBase64 } from "../../lib/bytes.js";
import { plural } from "../../lib/format.js";
import { KeyBudget } from "../../lib/key-budget.js";
import { href, updateParams } from "../../lib/router.js";
import { html, useLayoutEffect, useMemo, useState } from "../../vendor/preact.js";
import { literalPattern } from "./search-pattern.js";
import { visible } from "./value/visible.js";

/** @import { ApiError } from "../../lib/api.js" */
/** @import { SearchMatch } from "../../lib/messages.js" */
/** @import { Params } from "../../lib/router.js" */

const MAX_MATCHES = 200;

/** A search that finds nothing can take a long time to say so. The user can stop it. */
const SEARCH_TIMEOUT_MILLIS = 600_000;

/** The labels of the options, by the name of their parameter. */
const OPTIONS = { regex: "Regular expression", case: "Match case", names: "Keys only" };

/**
 * Searches the keys and values under the selected prefix.
 *
 * @param {{ params: Params }} props
 */
export function Search({ params }) {
  const pattern = decodeText(params.search ?? "");
  const [text, setText] = useState(pattern);
  const [submissions, setSubmissions] = useState(0);
  useLayoutEffect(() => setText(pattern), [pattern]);

  /** @param {Record<string, boolean>} [options] */
  function submit(options) {
    updateParams({ search: encodeText(text), ...options });
    setSubmissions(submissions + 1);
  }

  const request = {
    ...(params.regex ? { pattern, regex: true } : literalPattern(pattern)),
    prefix: toBase64(params.prefix ?? ""),
    ignore_case: !params.case,
    scope: params.names ? "KEYS_ONLY" : "KEYS_AND_VALUES",
    limit: MAX_MATCHES,
    skip_slow: true,
  };
  const placeholder = params.prefix ? "Search this directory" : "Search all keys and values";
  return html`
    <${Card} title="Search">
      <div class="stack">
        <${Form} class="search-form" role="search" onSubmit=${submit}>
          <${Input} mono type="search" aria-label="Pattern" placeholder=${placeholder} value=${text} onValue=${setText} />
          <${Button} type="submit" icon="search">Search<//>
          <div class="row">
            ${Object.entries(OPTIONS).map(
              ([name, label]) => html`
                <${Checkbox} checked=${Boolean(params[name])} onValue=${() => submit({ [name]: !params[name] })}>${label}<//>
              `,
            )}
          </div>
        <//>
        ${pattern && html`<${Pages} key=${submissions + JSON.stringify(request)} request=${request} />`}
      </div>
    <//>
  `;
}

/** @param {{ request: object }} props */
function Pages({ request }) {
  const [after, setAfter] = useState("");
  const span = after ? { key: toBase64(`${after}\0`), range_end: toBase64("\0") } : undefined;
  return html`
    ${
      after &&
      html`
      <div class="toolbar">
        <span class="hint truncate">After <${Key} value=${after} /></span>
        <${Button} small onClick=${() => setAfter("")}>First matches<//>
      </div>
    `
    }
    <${Results} key=${after} request=${{ ...request, span }} onNext=${setAfter} />
  `;
}

/**
 * Runs one search, and cancels it when it is unmounted.
 *
 * @param {{ request: object, onNext: (after: import("../../lib/bytes.js").Bytes) => void }} props
 */
function Results({ request, onNext }) {
  const controller = useMemo(() => new AbortController(), []);
  const [matches, setMatches] = useState(/** @type {SearchMatch[]} */ ([]));
  const [end, setEnd] = useState(
    /** @type {{ more?: boolean, stopped?: boolean, error?: ApiError } | undefined} */ (undefined),
  );

  async function search() {
    const { signal } = controller;
    const budget = new KeyBudget();
    let more;
    try {
      for await (const response of stream("Search", request, {
        signal,
        timeout: SEARCH_TIMEOUT_MILLIS,
      })) {
        const found = response.matches ?? [];
        const kept = found.filter(({ key }) => budget.admit(fromBase64(key)));
        if (kept.length > 0) setMatches((earlier) => [...earlier, ...kept]);
        if (kept.length < found.length) return setEnd({ more: true });
        more = response.more;
      }
      setEnd({ more });
    } catch (error) {
      setEnd(signal.aborted ? { stopped: true } : { error: asApiError(error) });
    }
  }
  useLayoutEffect(() => {
    search();
    return () => controller.abort();
  }, []);

  const unknown = matches.filter((match) => match.timed_out && !match.key_matches).length;
  const count =
    plural(matches.length - unknown, "match", "matches") +
    (unknown > 0 ? `, and ${plural(unknown, "key")} not searched` : "");
  if (end?.error && matches.length === 0) {
    return html`<${Notice} tone="danger">${end.error.message}<//>`;
  }
  if (end && !end.stopped && matches.length === 0) {
    return html`<${Empty} icon="search" title="No matches" />`;
  }
  return html`
    <div class="toolbar">
      <span class="hint" role="status">
        ${!end ? `Searching… ${count} so far` : end.stopped ? `Stopped after ${count}` : count}${end?.more && ", and there are more"}
      </span>
      ${!end && html`<${Button} small onClick=${() => controller.abort()}>Stop<//>`}
      ${end?.more && html`<${Button} small onClick=${() => onNext(fromBase64(matches.at(-1)?.key))}>Next matches<//>`}
    </div>
    ${end?.error && html`<${Notice} tone="danger">The search is incomplete. ${end.error.message}<//>`}
    <ul class="matches" aria-label="Matches">
      ${matches.map((match) => html`<${Match} key=${match.key} match=${match} />`)}
    </ul>
  `;
}

/** @param {{ match: SearchMatch }} props */
function Match({ match }) {
  const key = fromBase64(match.key);
  const { before = "", match: found = "", after = "" } = match.excerpt ?? {};
  const line = before + found + after;
  return html`
    <li>
      <a href=${href("keys", { key })}><${Key} value=${key} /></a>
      ${match.timed_out && html`<p class="muted"><${Badge} tone="warning">Not searched<//> Matching it took too long. Open it, or simplify the pattern.</p>`}
      ${match.excerpt && html`<p class="mono muted">${visible(before, line)}<mark>${visible(found, line)}</mark>${visible(after, line)}</p>`}
    </li>
  `;
}
