import { PageHeader } from "../../components/layout.js";
import { html } from "../../vendor/preact.js";

export function SpacePage() {
  return html`<${PageHeader} title="Space" />`;
}
