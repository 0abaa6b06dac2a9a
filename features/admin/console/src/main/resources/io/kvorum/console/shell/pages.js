// The pages are not loaded on demand, because navigation must work while the member is down.
import { AccessPage } from "../pages/access/page.js";
import { ActivityPage } from "../pages/activity/page.js";
import { ClientsPage } from "../pages/clients/page.js";
import { KeysPage } from "../pages/keys/page.js";
import { LeasesPage } from "../pages/leases/page.js";
import { OverviewPage } from "../pages/overview/page.js";
import { SpacePage } from "../pages/space/page.js";
import { TimeTravelPage } from "../pages/time-travel/page.js";

/**
 * @typedef {object} Page
 * @property {string} id its name in the URL
 * @property {string} title
 * @property {import("../components/icon.js").IconName} icon
 * @property {string} [section] starts a group in the navigation
 * @property {(props: { params: import("../lib/router.js").Params }) => unknown} view
 */

/** @type {Page[]} */
export const PAGES = [
  { id: "overview", title: "Overview", icon: "overview", view: OverviewPage },
  { id: "keys", title: "Keys", icon: "key", view: KeysPage, section: "Data" },
  { id: "time-travel", title: "Time travel", icon: "history", view: TimeTravelPage },
  { id: "activity", title: "Activity", icon: "activity", view: ActivityPage },
  { id: "space", title: "Space", icon: "space", view: SpacePage },
  { id: "leases", title: "Leases and locks", icon: "lock", view: LeasesPage, section: "Cluster" },
  { id: "clients", title: "Clients", icon: "clients", view: ClientsPage },
  { id: "access", title: "Access", icon: "shield", view: AccessPage },
];
