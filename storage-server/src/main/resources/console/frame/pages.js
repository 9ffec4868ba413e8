import { AuditPage } from "../access/audit.js";
import { GatewaysPage } from "../access/gateways.js";
import { ProjectsPage } from "../access/projects.js";
import { UsersPage } from "../access/users.js";
import { may } from "../api/session.js";
import { BackupsPage, UnprotectedPage } from "../backups/page.js";
import { PoliciesPage } from "../backups/policies.js";
import { RestoresPage } from "../backups/restores.js";
import { StandbysPage } from "../backups/standbys.js";
import { EventsPage } from "../events/page.js";
import { GroupsPage } from "../nodes/groups.js";
import { NodesPage } from "../nodes/page.js";
import { OverviewPage } from "../overview/page.js";
import { PoolsPage } from "../pools/page.js";
import { VolumePage } from "../volumes/one/page.js";
import { VolumesPage } from "../volumes/page.js";
import { TrashPage } from "../volumes/trash.js";

/** @import { Polled } from "../api/poll.js" */
/** @import { Members, Overview, Permission } from "../api/views.js" */
/** @import { Content, Leaf } from "../ui/elements.js" */
/** @import { IconName } from "../ui/icons.js" */

/**
 * @typedef {object} Page
 * @property {string} path if it ends with a slash and a star, a name follows there
 * @property {string} title
 * @property {Permission} needs
 * @property {import("preact").FunctionComponent<PageProps>} show
 */

/**
 * @typedef {object} PageProps
 * @property {string} name what stands for the star
 * @property {Polled<Overview>} overview
 * @property {Members} [outage] set while no meta leader answers
 * @property {(...actions: Content[]) => Leaf[]} top the section's heading and tabs
 */

/**
 * The navigation: a link for each section, and in it a tab for each page.
 * @type {{title: string, picture: IconName, pages: Page[]}[]}
 */
export const SECTIONS = [
  {
    title: "Overview",
    picture: "pulse",
    pages: [{ path: "/", title: "Overview", needs: "SEE_VOLUMES", show: OverviewPage }],
  },
  {
    title: "Volumes",
    picture: "volume",
    pages: [
      { path: "/volumes", title: "All volumes", needs: "SEE_VOLUMES", show: VolumesPage },
      { path: "/volumes/*", title: "Volume", needs: "SEE_VOLUMES", show: VolumePage },
      { path: "/trash", title: "Trash", needs: "SEE_VOLUMES", show: TrashPage },
      { path: "/pools", title: "Pools", needs: "SEE_VOLUMES", show: PoolsPage },
    ],
  },
  {
    title: "Backups",
    picture: "shield",
    pages: [
      { path: "/backups", title: "With backups", needs: "SEE_VOLUMES", show: BackupsPage },
      { path: "/unprotected", title: "Without backups", needs: "SEE_VOLUMES", show: UnprotectedPage },
      { path: "/backup-policies", title: "Policies", needs: "OBSERVE", show: PoliciesPage },
      { path: "/restores", title: "Restores", needs: "SEE_VOLUMES", show: RestoresPage },
      { path: "/standbys", title: "Standbys", needs: "SEE_VOLUMES", show: StandbysPage },
    ],
  },
  {
    title: "Nodes",
    picture: "node",
    pages: [
      { path: "/nodes", title: "Nodes and disks", needs: "OBSERVE", show: NodesPage },
      { path: "/pgs", title: "Placement groups", needs: "OBSERVE", show: GroupsPage },
    ],
  },
  {
    title: "Events",
    picture: "clock",
    pages: [{ path: "/events", title: "Events", needs: "OBSERVE", show: EventsPage }],
  },
  {
    title: "Projects and access",
    picture: "key",
    pages: [
      { path: "/projects", title: "Projects", needs: "SEE_VOLUMES", show: ProjectsPage },
      { path: "/users", title: "Users and tokens", needs: "SEE_ACCESS", show: UsersPage },
      { path: "/gateways", title: "Gateways", needs: "SEE_VOLUMES", show: GatewaysPage },
      { path: "/audit", title: "Audit log", needs: "SEE_AUDIT", show: AuditPage },
    ],
  },
];

/**
 * Administrators see every tab. Those that they may not use say who may.
 * @param {Page[]} pages
 */
export const offeredOf = (pages) =>
  pages.filter(({ path, needs }) => !path.endsWith("*") && (may(needs) || may("ADMINISTER")));

/** @param {string} path */
export function pageAt(path) {
  const [, folder, name = ""] = /^(\/\w+)\/(\w[\w.-]*)$/.exec(path) ?? [];
  const page = SECTIONS.flatMap(({ pages }) => pages).find(
    (each) => each.path === (name ? `${folder}/*` : path.replace("*", "")),
  );
  return { page, name, within: SECTIONS.find(({ pages }) => page && pages.includes(page)) };
}
