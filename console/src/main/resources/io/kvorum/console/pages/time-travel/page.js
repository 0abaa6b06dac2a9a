import { PageHeader } from "../../components/layout.js";
import { html } from "../../vendor/preact.js";

export function TimeTravelPage() {
  return html`<${PageHeader} title="Time travel" />`;
}
