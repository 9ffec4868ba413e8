import { v1 } from "../api/http.js";
import { usePoll } from "../api/poll.js";
import { action, actionButton, actionColumn, actionMenu } from "../forms/actions.js";
import { order, post, remove } from "../forms/orders.js";
import { mirach } from "../text/shell.js";
import { count } from "../text/units.js";
import { dotted } from "../text/words.js";
import { linesOf, readTime, writeTime } from "../text/written.js";
import { div, p } from "../ui/elements.js";
import { empty, note } from "../ui/layout.js";
import { loaded } from "../ui/problems.js";
import { grid } from "../ui/table.js";
import { NAME_FIELD } from "../volumes/actions/targets.js";
import { lossOf, optionsOf, readBackupRule, rulesField, writableStores } from "./actions.js";
import { writeRule } from "./cells.js";

/** @import { Polled } from "../api/poll.js" */
/** @import { BackupPolicy, PolicyState } from "../api/views.js" */
/** @import { PageProps } from "../frame/pages.js" */
/** @import { Column } from "../ui/table.js" */

/** @param {PageProps} props */
export function PoliciesPage({ top }) {
  /** @type {Polled<PolicyState[]>} */
  const polled = usePoll(v1`/backup-policies`, 5000);
  const none = empty(
    "shield",
    "No policies",
    "A policy backs up all volumes of a project or with a tag, future ones included.",
  );
  return [
    top(actionButton(setPolicy(), "primary")),
    loaded(polled, (rows) =>
      rows.length
        ? div(
            { class: "card" },
            grid(rows, ({ policy }) => policy.name, COLUMNS),
          )
        : none,
    ),
  ];
}

/** @type {Column<PolicyState>[]} */
const COLUMNS = [
  { title: "Policy", cell: ({ policy }) => policy.name },
  {
    title: "Matches",
    look: "medium",
    cell: ({ policy: { project, tag, exceptTag } }) =>
      dotted(!!project && `project ${project}`, !!tag && `tag ${tag}`, !!exceptTag && `except tag ${exceptTag}`),
  },
  { title: "Store", look: "medium", cell: ({ policy }) => policy.store },
  {
    title: "Schedule",
    look: "wide",
    cell: ({ policy: { rules, keepDeletedMs } }) => [
      rules.map((rule) => p(writeRule(rule))),
      !!keepDeletedMs && note(`Deleted volumes: keep ${writeTime(keepDeletedMs)}`),
    ],
  },
  {
    title: "Backed up",
    cell: ({ backedUp, volumes, blocked, problems: [first] }) => [
      p(`${count(backedUp)} of ${count(volumes)}`),
      first && note(`${count(blocked)} blocked; ${first.volume}: ${first.problem.message}`),
    ],
  },
  actionColumn(({ policy }) => actionMenu(policy.name, [setPolicy(policy), removePolicy(policy)])),
];

/** @param {BackupPolicy} [current] */
const setPolicy = (current) =>
  action(current ? "Edit" : "New policy", "MAINTAIN", async () => ({
    title: current ? `Backup policy ${current.name}` : "New backup policy",
    verb: "Save",
    about: "Give a project, a tag, or both. Each matching volume is backed up on its own.",
    fields: [
      !current && NAME_FIELD,
      { name: "project", title: "Project", initial: current?.project ?? "" },
      { name: "tag", title: "Tag", example: "backup=gold", initial: current?.tag ?? "", half: true },
      { name: "exceptTag", title: "Except tag", initial: current?.exceptTag ?? "", half: true },
      {
        name: "store",
        title: "Store",
        choices: (await writableStores()).map((name) => [name, name]),
        initial: current?.store,
      },
      rulesField(current),
      {
        name: "keepDeleted",
        title: "Keep deleted volumes",
        example: "30d",
        hint: "Their backups stay this long after the trash, then expire by the rules. Empty: until removed.",
        initial: current?.keepDeletedMs ? writeTime(current.keepDeletedMs) : "",
      },
    ],
    plan({ store, ...values }) {
      const name = current?.name ?? values.name;
      const [project, tag, exceptTag] = [values.project, values.tag, values.exceptTag].map((text) => text || undefined);
      const rules = linesOf(values.rules).map(readBackupRule);
      const keepDeletedMs = values.keepDeleted ? readTime(values.keepDeleted) : undefined;
      const body = { policy: { name, project, tag, exceptTag, store, rules, keepDeletedMs } };
      const command = mirach("backup policy set", [name], {
        project,
        tag,
        "except-tag": exceptTag,
        to: store,
        "keep-deleted": keepDeletedMs ? writeTime(keepDeletedMs) : undefined,
      });
      return {
        orders: [order([command, ...rules.map(optionsOf)].join(" "), post(v1`/backup-policies`, body))],
        previews: name !== NAME_FIELD.needed && !!(project || tag) && [post(v1`/backup-policy-preview`, body)],
        loss: lossOf(name, !!current, rules),
        done: `Saved policy ${name}`,
      };
    },
  }));

/** @param {BackupPolicy} policy */
const removePolicy = ({ name }) =>
  action("Remove", "MAINTAIN", () => ({
    title: `Remove backup policy ${name}`,
    verb: "Remove",
    about: "It takes no further backups. Existing backups are kept.",
    plan: () => ({
      orders: [order(mirach("backup policy rm", [name]), remove(v1`/backup-policies/${name}`))],
      done: `Removed policy ${name}`,
    }),
  }));
