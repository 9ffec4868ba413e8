import { v1 } from "../../api/http.js";
import { ownProject } from "../../api/session.js";
import { action } from "../../forms/actions.js";
import { destructive, order, post } from "../../forms/orders.js";
import { parameter, volumeHref } from "../../state/place.js";
import { mirach } from "../../text/shell.js";
import { size } from "../../text/units.js";
import { readSize, readTags, writeSize, writeTags } from "../../text/written.js";
import { change, NAME_FIELD, poolNames, projectChoices } from "./targets.js";

/** @import { Volume } from "../../api/views.js" */
/** @import { Action, Field } from "../../forms/form.js" */

/** @type {(pools: string[]) => Field | false} */
const poolField = (pools) =>
  pools.length > 0 && {
    name: "pool",
    title: "Pool",
    choices: pools.map((name) => [name]),
    initial: "default",
    hint: "Its clones will be in it too.",
  };

export const createVolume = action("Create volume", "CHANGE_VOLUMES", async () => ({
  title: "Create a volume",
  verb: "Create",
  fields: [
    NAME_FIELD,
    { name: "size", title: "Size", initial: "10GiB", half: true },
    {
      name: "project",
      title: "Project",
      choices: await projectChoices(),
      initial: ownProject() || parameter("project") || "default",
      half: true,
    },
    poolField(await poolNames()),
    { name: "tags", title: "Tags", kind: "lines", example: "env=test", hint: "Optional. One KEY=VALUE on each line." },
  ],
  plan(values) {
    const { name } = values;
    const project = values.project === "default" ? undefined : values.project;
    const pool = values.pool === "default" ? undefined : values.pool;
    const sizeBytes = readSize(values.size);
    const tags = readTags(values.tags);
    const labels = project || values.tags ? { project, tags } : undefined;
    return {
      orders: [
        order(
          mirach("volume create", [name], {
            size: writeSize(sizeBytes),
            project,
            pool,
            tag: writeTags(tags),
          }),
          post(v1`/volumes`, { name, sizeBytes, labels, pool }),
        ),
      ],
      done: `Created ${name}`,
      next: volumeHref(name),
    };
  },
}));

/** @param {Volume} volume */
export const resize = (volume) =>
  action("Resize", "CHANGE_VOLUMES", () => ({
    title: `Resize ${volume.name}`,
    verb: "Resize",
    about: `It has ${size(volume.sizeBytes)}. It can grow while it is used. To shrink, it must be detached.`,
    fields: [
      {
        name: "size",
        title: "Size",
        initial: writeSize(volume.sizeBytes),
        hint: "The new size, or an increase such as +5GiB.",
      },
      volume.attachments.some(({ nqn }) => !nqn) && {
        name: "reconnect",
        title: "Reconnect NBD clients",
        kind: "box",
        hint: "Closes their connections. Clients see the new size when they reconnect.",
      },
    ],
    plan(values) {
      const sizeBytes = values.size.startsWith("+")
        ? volume.sizeBytes + readSize(values.size.slice(1))
        : readSize(values.size);
      const flags = { shrink: sizeBytes < volume.sizeBytes || undefined, reconnect: !!values.reconnect || undefined };
      const call = change(volume, "size", { sizeBytes, ...flags });
      return {
        orders: [
          order(
            mirach("volume resize", [volume.name, writeSize(sizeBytes)], flags),
            flags.shrink ? destructive(volume.name, call) : call,
          ),
        ],
        loss: flags.shrink && {
          name: volume.name,
          text: `All data beyond the first ${size(sizeBytes)} will be lost. Shrink the file system first.`,
        },
        done: `Resized ${volume.name} to ${size(sizeBytes)}`,
      };
    },
  }));

/** @param {Volume} volume */
export const rename = (volume) =>
  action("Rename", "CHANGE_VOLUMES", () => ({
    title: `Rename ${volume.name}`,
    verb: "Rename",
    about: "It must be detached.",
    fields: [{ ...NAME_FIELD, initial: volume.name }],
    plan: ({ name }) => ({
      orders: [order(mirach("volume rename", [volume.name, name]), change(volume, "rename", { name }))],
      done: `Renamed ${volume.name} to ${name}`,
      next: volumeHref(name),
    }),
  }));

/** @type {(volume: Volume, snapshot?: string) => Action} */
export function clone(volume, snapshot) {
  const source = snapshot ? `${volume.name}@${snapshot}` : volume.name;
  return action("Clone", "CHANGE_VOLUMES", () => ({
    title: `Clone ${source}`,
    verb: "Clone",
    about: "A clone is ready immediately, and takes no space until it is written to.",
    fields: [NAME_FIELD, { name: "size", title: "Size", example: "The same", half: true }],
    plan({ name, size: text }) {
      const sizeBytes = text ? readSize(text) : undefined;
      return {
        orders: [
          order(
            mirach("volume clone", [source, name], { size: text && writeSize(readSize(text)) }),
            change(volume, "clones", { name, snapshot, sizeBytes }),
          ),
        ],
        done: `Cloned ${source}`,
        next: volumeHref(name),
      };
    },
  }));
}

/** @param {Volume} volume */
export const flatten = (volume) =>
  action("Flatten", "CHANGE_VOLUMES", () => ({
    title: `Flatten ${volume.name}`,
    verb: "Flatten",
    about:
      "The clone copies what it reads from its parent, in the background. Then it is independent, and takes the space of all its content.",
    plan: () => ({
      orders: [order(mirach("volume flatten", [volume.name], { "no-wait": true }), change(volume, "flatten"))],
      done: `Flattening ${volume.name}`,
    }),
  }));
