import { PageHeader } from "../../components/layout.js";
import { html } from "../../vendor/preact.js";

export function AccessPage() {
  return html`<${PageHeader} title="Access" />`;
}
