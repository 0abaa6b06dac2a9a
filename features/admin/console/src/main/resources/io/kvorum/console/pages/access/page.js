import { Filter, filterOf } from "../../components/filter.js";
import { KeyRange } from "../../components/key-range.js";
import { Badge, Card, PageHeader } from "../../components/layout.js";
import { ShowMore, useLimit } from "../../components/show-more.js";
import { Async, Empty, Notice } from "../../components/states.js";
import { Table } from "../../components/table.js";
import { escapeText } from "../../lib/bytes.js";
import { useLoad } from "../../lib/poll.js";
import { session } from "../../lib/session.js";
import { html } from "../../vendor/preact.js";
import { loadAccess } from "./model.js";

/** @import { Column } from "../../components/table.js" */
/** @import { Access, Role, User } from "./model.js" */

const LISTED = 50;
const PERMISSION_LABELS = { READ: "Read", WRITE: "Write", READWRITE: "Read and write" };

/** @type {Column<User>[]} */
const USER_COLUMNS = [
  {
    title: "User",
    cell: ({ name }) =>
      html`<strong>${escapeText(name)}</strong>${name === session.value.user && html` <span class="hint">you</span>`}`,
  },
  {
    title: "Roles",
    cell: ({ roles }) => roles.map(escapeText).join(", ") || html`<span class="muted">none</span>`,
  },
];

/** @type {Column<Role>[]} */
const ROLE_COLUMNS = [
  { title: "Role", cell: ({ name }) => html`<strong>${escapeText(name)}</strong>` },
  { title: "Permissions", cell: (role) => html`<${Permissions} role=${role} />` },
];

/** @param {{ params: import("../../lib/router.js").Params }} props */
export function AccessPage({ params }) {
  const { user, unprivileged } = session.value;
  const filter = filterOf(params);
  const onlyUser = unprivileged ? user : undefined;
  const [users, moreUsers] = useLimit(LISTED);
  const [roles, moreRoles] = useLimit(LISTED);
  const query = useLoad(
    (signal) => loadAccess(filter, onlyUser, { users, roles }, signal),
    [filter, onlyUser, users, roles],
    {
      keepData: true,
    },
  );
  const search = html`<${Filter} label="Filter users and roles" value=${filter} />`;
  return html`
    <${PageHeader} title="Access" description=${html`Who may read and write which keys. To change it, use <code>kvorum ctl</code>.`}>
      ${!onlyUser && search}
    <//>
    ${onlyUser && html`<${Notice}>You see only your own roles. Listing other users requires the root role.<//>`}
    <${Async} query=${query} denied="Only users with the root role can list users and roles.">
      ${(/** @type {Access} */ access) => html`<${UsersAndRoles} ...${access} filtered=${Boolean(filter)} onMoreUsers=${moreUsers} onMoreRoles=${moreRoles} />`}
    <//>
  `;
}

/** @param {Access & { filtered: boolean, onMoreUsers: () => void, onMoreRoles: () => void }} props */
function UsersAndRoles(props) {
  const { enabled, users, roles, userCount, roleCount, filtered, onMoreUsers, onMoreRoles } = props;
  const byName = (/** @type {User | Role} */ { name }) => name;
  const empty = (/** @type {string} */ nouns) =>
    html`<${Empty} icon="shield" title=${filtered ? `No ${nouns} match` : `No ${nouns}`} />`;
  return html`
    ${
      !enabled &&
      html`
      <${Notice} tone="warning">
        <p><strong>Auth is disabled.</strong> Any client that can connect may read and write every key.</p>
        <p>To enable it, run <code>kvorum ctl user add root</code> and <code>kvorum ctl auth enable</code>.</p>
      <//>
    `
    }
    <div class="access">
      <${Card} title="Users" flush>
        ${users.length > 0 ? html`<${Table} label="Users" columns=${USER_COLUMNS} rows=${users} rowKey=${byName} />` : empty("users")}
        <${ShowMore} shown=${users.length} total=${userCount} noun="user" onMore=${onMoreUsers} />
      <//>
      <${Card} title="Roles" flush>
        ${roles.length > 0 ? html`<${Table} label="Roles" columns=${ROLE_COLUMNS} rows=${roles} rowKey=${byName} />` : empty("roles")}
        <${ShowMore} shown=${roles.length} total=${roleCount} noun="role" onMore=${onMoreRoles} />
      <//>
    </div>
  `;
}

/** @param {{ role: Role }} props */
function Permissions({ role: { permissions } }) {
  const [limit, showMore] = useLimit(LISTED);
  return html`
    <ul class="permissions">
      ${permissions.slice(0, limit).map(
        (permission) => html`
          <li><${KeyRange} range=${permission} /><${Badge}>${PERMISSION_LABELS[permission.permType ?? "READ"]}<//></li>
        `,
      )}
      ${permissions.length === 0 && html`<li class="muted">none</li>`}
    </ul>
    <${ShowMore} shown=${limit} total=${permissions.length} noun="permission" onMore=${showMore} />
  `;
}
