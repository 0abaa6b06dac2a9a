import { PageHeader } from "../../components/layout.js";
import { html } from "../../vendor/preact.js";

export function OverviewPage() {
  return html`<${PageHeader} title="Overview" />`;
}
