import { PageHeader } from "../../components/layout.js";
import { html } from "../../vendor/preact.js";

export function KeysPage() {
  return html`<${PageHeader} title="Keys" />`;
}
