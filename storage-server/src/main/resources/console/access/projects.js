import { v1 } from "../api/http.js";
import { usePoll } from "../api/poll.js";
import { may } from "../api/session.js";
import { action, actionButton, actionColumn, actionMenu } from "../forms/actions.js";
import { limitFields } from "../forms/limits.js";
import { order, post, remove } from "../forms/orders.js";
import { queryOf } from "../state/place.js";
import { mirach } from "../text/shell.js";
import { count, NOTHING, size } from "../text/units.js";
import { readCount, readSize, readTime, writeSize, writeTime } from "../text/written.js";
import { a, div, span } from "../ui/elements.js";
import { note, quiet } from "../ui/layout.js";
import { meter } from "../ui/marks.js";
import { loaded } from "../ui/problems.js";
import { listing } from "../ui/table.js";
import { NAME_FIELD, projectChoices } from "../volumes/actions/targets.js";

/** @import { Polled } from "../api/poll.js" */
/** @import { Project } from "../api/views.js" */
/** @import { Limit } from "../forms/limits.js" */
/** @import { PageProps } from "../frame/pages.js" */
/** @import { Leaf } from "../ui/elements.js" */
/** @import { Column } from "../ui/table.js" */

/** @type {(used: number, most: number, format: (value: number) => string) => Leaf} */
function usage(used, most, format) {
  const share = most ? used / most : 1;
  return div(
    { class: "gauge usage" },
    span(format(used), most >= 0 && quiet(` of ${format(most)}`)),
    most >= 0 && meter(share, share >= 1 ? "ERROR" : share >= 0.85 ? "WARN" : "OK"),
  );
}

/** @type {Column<Project>[]} */
export const QUOTA_COLUMNS = [
  { title: "Size of volumes", cell: ({ use, quota }) => usage(use.bytes, quota.maxBytes, size) },
  { title: "Volumes", cell: ({ use, quota }) => usage(use.volumes, quota.maxVolumes, count) },
  { title: "Snapshots", look: "medium", cell: ({ use, quota }) => usage(use.snapshots, quota.maxSnapshots, count) },
  {
    title: "Trash",
    look: "medium",
    cell: ({ trashBytes, quota }) =>
      trashBytes === null ? NOTHING : usage(trashBytes, quota.maxTrashBytes ?? -1, size),
  },
];

/** @param {PageProps} props */
export function ProjectsPage({ top }) {
  /** @type {Polled<Project[]>} */
  const projects = usePoll(v1`/projects`, 5000);
  return [
    top(actionButton(setQuota(), "primary")),
    loaded(projects, (all) => [
      listing(all, [
        {
          title: "Project",
          cell: ({ name }) => div({ class: "named" }, a({ href: `#/volumes${queryOf({ project: name })}` }, name)),
        },
        ...QUOTA_COLUMNS,
        actionColumn((project) =>
          actionMenu(project.name, [setQuota(project), project.name !== "default" && removeProject(project)]),
        ),
      ]),
      note(
        "A quota counts the sizes of volumes, not what is written.",
        all.length < 2 &&
          may("ADMINISTER") &&
          " Create a project for each team or platform that shall have its own quota and users.",
      ),
    ]),
  ];
}

/** @type {Limit[]} */
const QUOTAS = [
  { name: "maxVolumes", option: "max-volumes", title: "Volumes", read: readCount, write: String },
  { name: "maxSnapshots", option: "max-snapshots", title: "Snapshots", read: readCount, write: String },
  { name: "maxBytes", option: "max-bytes", title: "Size of volumes", read: readSize, write: writeSize },
  { name: "maxTrashBytes", option: "max-trash", title: "Size of the trash", read: readSize, write: writeSize },
  { name: "maxLockMs", option: "max-lock", title: "Longest lock of a snapshot", read: readTime, write: writeTime },
];

/** @param {Project} [project] left out for a new one */
const setQuota = (project) =>
  action(project ? "Edit quota" : "Create project", "ADMINISTER", async () => {
    // One route creates and changes, so it would not refuse a name that is taken.
    const taken = project ? [] : (await projectChoices()).flat();
    const { fields, changes } = limitFields(QUOTAS, -1, project?.quota ?? {}, project ? "No limit" : "Optional");
    return {
      title: project ? `Quota of ${project.name}` : "Create a project",
      verb: project ? "Save" : "Create",
      about: project
        ? "A project that exceeds a lowered quota keeps what it has."
        : "Write sizes such as 2TiB. With a quota, the trash defaults to twice the size, and locks to 366d.",
      fields: [!project && NAME_FIELD, ...fields],
      plan(values) {
        const name = project?.name ?? values.name;
        if (taken.includes(name)) {
          throw new Error(`There is a project “${name}” already`);
        }
        const { body, options } = changes(values);
        return {
          orders: [order(mirach("project set", [name], options), post(v1`/projects/${name}`, body))],
          done: `Saved project ${name}`,
        };
      },
    };
  });

/** @param {Project} project */
const removeProject = ({ name }) =>
  action("Remove", "ADMINISTER", () => ({
    title: `Remove project ${name}`,
    verb: "Remove",
    about: "This is refused while it has volumes, users or gateways. Volumes in the trash count too.",
    plan: () => ({
      orders: [order(mirach("project rm", [name]), remove(v1`/projects/${name}`))],
      done: `Removed project ${name}`,
    }),
  }));
