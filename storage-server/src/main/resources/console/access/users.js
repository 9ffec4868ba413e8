import { v1 } from "../api/http.js";
import { usePoll } from "../api/poll.js";
import { action, actionButton, actionColumn, actionMenu } from "../forms/actions.js";
import { order, post, remove } from "../forms/orders.js";
import { mirach } from "../text/shell.js";
import { NOTHING } from "../text/units.js";
import { someOf } from "../text/words.js";
import { readTime, writeTime } from "../text/written.js";
import { code, div, p, span, strong } from "../ui/elements.js";
import { quiet } from "../ui/layout.js";
import { moment } from "../ui/marks.js";
import { loaded } from "../ui/problems.js";
import { snippet } from "../ui/snippet.js";
import { listing } from "../ui/table.js";
import { projectChoices } from "../volumes/actions/targets.js";

/** @import { Polled } from "../api/poll.js" */
/** @import { Access } from "../api/views.js" */
/** @import { Action, Plan } from "../forms/form.js" */
/** @import { PageProps } from "../frame/pages.js" */

const KINDS = { DISABLED: "Disabled by a recovery", TOKEN: "Token", CODE: "Unused one-time code", KEY: "Key" };

/** @param {string} kind */
const noun = (kind) => (kind === "DISABLED" ? "credential" : kind.toLowerCase());

/** @param {Access} access */
function reach({ projects, ordersOf, backups }) {
  if (backups) {
    return "backups of all projects";
  }
  if (ordersOf) {
    return `restricted to project ${ordersOf}`;
  }
  return projects.includes("*") ? "all projects" : someOf(projects, 3);
}

/** @param {PageProps} props */
export function UsersPage({ top }) {
  /** @type {Polled<Access[]>} */
  const access = usePoll(v1`/access`, 10_000);
  return [
    top(actionButton(createToken), actionButton(addUser, "primary")),
    loaded(access, (all) =>
      listing(
        all.toSorted((one, other) => Number(one.kind === "KEY") - Number(other.kind === "KEY")),
        [
          { title: "Name", cell: ({ name }) => strong(name) },
          {
            title: "Role",
            cell: (each) => div({ class: "named" }, span(each.role), quiet(reach(each))),
          },
          { title: "Credential", look: "medium", cell: ({ kind }) => KINDS[kind] },
          { title: "Id", look: "wide", cell: ({ id }) => quiet(code(id)) },
          {
            title: "Expires",
            look: "figure",
            cell: ({ expiresAtMs }) => (expiresAtMs ? moment(expiresAtMs) : NOTHING),
          },
          actionColumn((each) => actionMenu(each.name, [revoke(each)])),
        ],
      ),
    ),
  ];
}

const ROLES = Object.entries({
  viewer: "has read-only access",
  operator: "also changes volumes, maintains nodes",
  admin: "also manages nodes, projects and users",
  "project-user": "uses the volumes of one project",
  "project-admin": "also deletes them permanently",
  platform: "also sets QoS limits, enrols gateways",
  auditor: "reads the audit log",
}).map(([role, rights]) => [role, `${role}: ${rights}`]);

/** @type {(text: string, about: string, command: string, path: string, result: Plan["result"]) => Action} */
const grant = (text, about, command, path, result) =>
  action(text, "GRANT", async () => ({
    title: text,
    verb: text,
    about,
    fields: [
      { name: "name", title: "Name", needed: "NAME", half: true },
      { name: "life", title: "Valid for", initial: "12h", half: true },
      { name: "role", title: "Role", choices: ROLES },
      {
        name: "project",
        title: "Project",
        choices: await projectChoices(),
        when: ({ role }) => role.startsWith("project-") || role === "platform",
      },
    ],
    plan({ name, role, project, life }) {
      const lifeMs = readTime(life);
      return {
        orders: [
          order(
            mirach(command, [name], { role, project, for: writeTime(lifeMs) }),
            post(path, { name, role, projects: project ? [project] : undefined, lifeMs }),
          ),
        ],
        done: `Gave access to ${name}`,
        result,
      };
    },
  }));

const addUser = grant("Add user", "Creates a one-time login code for the user.", "user add", v1`/codes`, (answer) => [
  p("The user runs this. It works once, within 24 hours, and cannot be shown again."),
  snippet(mirach("login", [answer.code])),
]);

const createToken = grant(
  "Create token",
  "For scripts, platforms and Prometheus.",
  "token create",
  v1`/tokens`,
  ({ token }) => [p("Copy the token now. It cannot be shown again."), snippet(token, "token")],
);

/** @param {Access} access */
const revoke = ({ id, name, kind }) =>
  action("Revoke", "GRANT", () => ({
    title: `Revoke this ${noun(kind)} of ${name}`,
    verb: "Revoke",
    plan: () => ({
      orders: [order(mirach("access revoke id", [id]), remove(v1`/access/id/${id}`))],
      loss: kind !== "CODE" && {
        name,
        text: "It is never trusted again. Its connections, sessions and attachments are closed immediately.",
      },
      done: `Revoked a ${noun(kind)} of ${name}`,
    }),
  }));
