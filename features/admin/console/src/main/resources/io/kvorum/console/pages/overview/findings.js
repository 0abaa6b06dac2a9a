import { Icon } from "../../components/icon.js";
import { Card } from "../../components/layout.js";
import { formatCount, formatTime } from "../../lib/format.js";
import { html } from "../../vendor/preact.js";

/** @import { DoctorResponse, Finding } from "../../lib/messages.js" */

const SEVERITIES = /** @type {const} */ ({
  OK: { tone: "ok", label: "Passed" },
  INFO: { tone: "info", label: "Note" },
  WARNING: { tone: "warning", label: "Warning" },
  CRITICAL: { tone: "danger", label: "Critical" },
});

/** @type {(finding: Pick<Finding, "severity">) => boolean} */
const isProblem = ({ severity }) => severity === "WARNING" || severity === "CRITICAL";

/**
 * Doctor's verdict, and the problems that led to it.
 *
 * @param {{ report: DoctorResponse, keyCount?: number, stale: boolean }} props
 */
export function Verdict({ report, keyCount, stale }) {
  const problems = report.findings.filter(isProblem);
  const [, headline, detail] = /^(.*?\.)(?: (.*))?$/s.exec(report.verdict) ?? ["", report.verdict];
  const { tone } = SEVERITIES[stale ? "INFO" : (problems[0]?.severity ?? "OK")];
  return html`
    <section class="card" aria-label="Verdict">
      <div class="verdict tone-${tone}">
        <span class="verdict-icon"><${Icon} name=${tone} /></span>
        <div class="verdict-text" role="status">
          <h2>${stale ? "The state of the cluster is unknown." : headline}</h2>
          <p class="muted">${stale ? `This is the last report, from ${formatTime(report.time_millis)}.` : detail}</p>
        </div>
        <dl class="facts">
          ${keyCount !== undefined && html`<div><dt>Keys</dt><dd>${formatCount(keyCount)}</dd></div>`}
          <div><dt>Revision</dt><dd>${formatCount(report.header.revision)}</dd></div>
        </dl>
      </div>
      ${problems.length > 0 && html`<${Findings} findings=${problems} />`}
    </section>
  `;
}

/**
 * The findings that need no action.
 *
 * @param {{ findings: Finding[] }} props
 */
export function Checks({ findings }) {
  const others = findings.filter((finding) => !isProblem(finding));
  return html`
    <${Card} title="Checks" note=${html`The same as in <code>kvorum ctl doctor</code>`} flush>
      <${Findings} findings=${others} />
    <//>
  `;
}

/** @param {{ findings: Finding[] }} props */
function Findings({ findings }) {
  return html`
    <ul class="findings">
      ${findings.map(({ check, severity, message, remedy }) => {
        const { tone, label } = SEVERITIES[severity ?? "OK"];
        return html`
          <li class="tone-${tone}">
            <span class="finding-check">
              <${Icon} name=${tone} /><span class="visually-hidden">${label}: </span>${checkName(check)}
            </span>
            <div>
              <p>${withCode(message)}</p>
              ${remedy && html`<p class="muted">${withCode(remedy)}</p>`}
            </div>
          </li>
        `;
      })}
    </ul>
  `;
}

/** @param {string} check */
function checkName(check) {
  return check === "tls" ? "TLS" : check[0].toUpperCase() + check.slice(1);
}

/**
 * Doctor puts commands in backticks.
 *
 * @param {string} text
 */
function withCode(text) {
  return text.split("`").map((part, i) => (i % 2 ? html`<code>${part}</code>` : part));
}
