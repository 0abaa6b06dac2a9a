import { PageHeader } from "../../components/layout.js";
import { html } from "../../vendor/preact.js";

export function LeasesPage() {
  return html`<${PageHeader} title="Leases and locks" />`;
}
