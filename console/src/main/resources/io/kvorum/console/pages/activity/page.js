import { PageHeader } from "../../components/layout.js";
import { html } from "../../vendor/preact.js";

export function ActivityPage() {
  return html`<${PageHeader} title="Activity" />`;
}
