// Each of these changes one volume, whose present settings are then given, or many.

import { v1 } from "../../api/http.js";
import { ownProject } from "../../api/session.js";
import { action } from "../../forms/actions.js";
import { limitFields } from "../../forms/limits.js";
import { order, post } from "../../forms/orders.js";
import { mirach } from "../../text/shell.js";
import { wordsOf } from "../../text/words.js";
import {
  linesOf,
  readCount,
  readSize,
  readTags,
  readTime,
  writeSize,
  writeTags,
  writeTime,
} from "../../text/written.js";
import { called, change, naming, ordersFor, projectChoices } from "./targets.js";

/** @import { AnyVolume, Labels, Limits, Schedule } from "../../api/views.js" */
/** @import { Action, Order } from "../../forms/form.js" */
/** @import { Limit } from "../../forms/limits.js" */

/** @type {(volumes: AnyVolume[], options: Parameters<typeof mirach>[2], body: object) => Order[]} */
const setAll = (volumes, options, body) =>
  ordersFor(volumes, (volume) => order(mirach("volume set", [volume.name], options), change(volume, "settings", body)));

/** @type {(volumes: AnyVolume[], current?: Labels) => Action} */
export const editLabels = (volumes, current) =>
  action("Edit tags", "CHANGE_VOLUMES", async () => ({
    title: `Tags of ${called(volumes)}`,
    verb: "Save",
    about: naming(volumes, ""),
    fields: [
      {
        name: "tags",
        title: current ? "Tags" : "Tags to set",
        kind: "lines",
        initial: writeTags(current?.tags ?? {}).join("\n"),
        example: "env=test",
        hint: "One KEY=VALUE on each line.",
      },
      !current && { name: "untag", title: "Keys to remove" },
      !ownProject() && {
        name: "project",
        title: "Project",
        initial: current?.project,
        choices: [...(current ? [] : [["", "Unchanged"]]), ...(await projectChoices())],
        hint: "Users and gateways of the former project lose access immediately.",
      },
    ],
    plan(values) {
      const written = readTags(values.tags);
      const tags = Object.fromEntries(Object.entries(written).filter(([key, value]) => current?.tags?.[key] !== value));
      const untag = current
        ? Object.keys(current.tags ?? {}).filter((key) => !Object.hasOwn(written, key))
        : wordsOf(values.untag);
      const project = (values.project !== current?.project && values.project) || undefined;
      const tag = writeTags(tags);
      return {
        orders:
          project || tag.length || untag.length
            ? setAll(volumes, { project, tag, untag }, { labels: { project, tags, untag } })
            : [],
        done: `Changed ${called(volumes)}`,
      };
    },
  }));

/** @type {Limit[]} */
const LIMITS = [
  { name: "readIops", option: "read-iops", title: "Read IOPS", read: readCount, write: String },
  { name: "writeIops", option: "write-iops", title: "Write IOPS", read: readCount, write: String },
  {
    name: "readBytesPerSecond",
    option: "read-rate",
    title: "Read bandwidth per second",
    read: readSize,
    write: writeSize,
  },
  {
    name: "writeBytesPerSecond",
    option: "write-rate",
    title: "Write bandwidth per second",
    read: readSize,
    write: writeSize,
  },
];

/** @type {(volumes: AnyVolume[], current?: Limits) => Action} */
export const editLimits = (volumes, current) =>
  action("Edit QoS limits", "LIMIT", () => {
    const { fields, changes } = limitFields(LIMITS, 0, current ?? {}, current ? "No limit" : "Unchanged");
    const burst = current ? writeTime(current.burstMs) : "";
    return {
      title: `QoS limits of ${called(volumes)}`,
      verb: "Save",
      about: naming(
        volumes,
        "New limits apply immediately. Write a bandwidth as a size, such as 200MiB; “none” removes a limit.",
      ),
      fields: [
        ...fields,
        {
          name: "burst",
          title: "Burst",
          initial: burst,
          example: "Unchanged",
          hint: "For how long unused capacity is saved up.",
        },
      ],
      plan(values) {
        const { any, body, options } = changes(values);
        const burstMs = values.burst && values.burst !== burst ? readTime(values.burst) : undefined;
        return {
          orders:
            any || burstMs
              ? setAll(
                  volumes,
                  { ...options, burst: !!burstMs && writeTime(burstMs) },
                  { limits: { ...body, burstMs } },
                )
              : [],
          done: `Changed the limits of ${called(volumes)}`,
        };
      },
    };
  });

/** @type {(volumes: AnyVolume[], current?: Schedule | null) => Action} */
export const editSchedule = (volumes, current) =>
  action("Edit schedule", "CHANGE_VOLUMES", () => ({
    title: `Snapshot schedule of ${called(volumes)}`,
    verb: "Save",
    about: naming(volumes, "The first snapshot of each period is kept for the given time."),
    fields: [
      {
        name: "rules",
        title: "Retention policy",
        kind: "lines",
        example: "every 1h keep 1d",
        hint: "Write one rule per line. Without rules the schedule is off, and its snapshots stay.",
        initial:
          current?.rules
            .map(({ everyMs, keepMs }) => `every ${writeTime(everyMs)} keep ${writeTime(keepMs)}`)
            .join("\n") ?? "every 1h keep 1d\nevery 1d keep 30d",
      },
    ],
    plan(values) {
      const rules = linesOf(values.rules).map(readRule);
      const options =
        rules.map(({ everyMs, keepMs }) => `--every ${writeTime(everyMs)} --keep ${writeTime(keepMs)}`).join(" ") ||
        "--off";
      return {
        orders: ordersFor(volumes, (volume) =>
          order(
            `${mirach("snapshot schedule", [volume.name])} ${options}`,
            change(volume, "schedule", rules.length ? { schedule: { rules } } : {}),
          ),
        ),
        previews:
          rules.length > 0 &&
          volumes.map(({ name }) => post(v1`/volumes/${name}/schedule/preview`, { schedule: { rules } })),
        loss: rules.length > 0 &&
          volumes.some(({ snapshots }) => snapshots) && {
            name: called(volumes),
            text: "Scheduled snapshots that these rules do not keep will be lost. Those that somebody took or protected stay.",
          },
        done: `Changed the schedule of ${called(volumes)}`,
      };
    },
  }));

/** @param {string} line */
export function readRule(line) {
  const [, every, keep] = /^every +(.+?),? +keep +(.+)$/i.exec(line.trim()) ?? [];
  if (!keep) {
    throw new Error(`“${line}” is not a rule such as: every 1h keep 1d`);
  }
  return { everyMs: readTime(every), keepMs: readTime(keep) };
}
