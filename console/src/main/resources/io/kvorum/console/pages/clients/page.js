import { PageHeader } from "../../components/layout.js";
import { html } from "../../vendor/preact.js";

export function ClientsPage() {
  return html`<${PageHeader} title="Clients" />`;
}
