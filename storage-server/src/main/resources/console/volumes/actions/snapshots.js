import { v1 } from "../../api/http.js";
import { action } from "../../forms/actions.js";
import { destructive, order, post, remove } from "../../forms/orders.js";
import { mirach } from "../../text/shell.js";
import { age, localTime, size } from "../../text/units.js";
import { readTime, writeTime } from "../../text/written.js";
import { clone } from "./shape.js";
import { called, change, NAME_FIELD, naming, ordersFor } from "./targets.js";

/** @import { AnyVolume, TreeEntry, Volume } from "../../api/views.js" */
/** @import { Action } from "../../forms/form.js" */

const LARGEST_SET = 128;

/** @param {AnyVolume[]} volumes */
export const takeSnapshots = (volumes) =>
  action("Snapshot", "CHANGE_VOLUMES", () => ({
    title: `Snapshot ${called(volumes)}`,
    verb: "Take snapshot",
    about: naming(
      volumes,
      "A snapshot is crash-consistent, like a disk after a power failure. It takes no space at first.",
    ),
    fields: [
      NAME_FIELD,
      volumes.length > 1 &&
        volumes.length <= LARGEST_SET && {
          name: "together",
          title: "As a consistency group",
          kind: "box",
          hint: "For the disks of one machine. Their reads and writes pause briefly.",
        },
    ],
    plan({ name, together }) {
      const snapshots = volumes.map((volume) => `${volume.name}@${name}`);
      return {
        orders: together
          ? [order(mirach("snapshot create", snapshots), post(v1`/snapshots`, { snapshots }))]
          : ordersFor(volumes, (volume) =>
              order(mirach("snapshot create", [`${volume.name}@${name}`]), change(volume, "snapshots", { name })),
            ),
        done: `Took snapshot ${name} of ${called(volumes)}`,
      };
    },
  }));

/** @typedef {TreeEntry & {volume: string, full: string, path: string}} Snapshot */

/** @type {(volume: Volume, entry: TreeEntry) => (Action | false)[]} */
export function snapshotActions(volume, entry) {
  const snapshot = {
    ...entry,
    volume: volume.name,
    full: `${volume.name}@${entry.name}`,
    path: v1`/volumes/${volume.name}/snapshots/${entry.name}`,
  };
  return [
    clone(volume, entry.name),
    rollBack(snapshot),
    protect(snapshot),
    entry.protection.untilTakenAway && unprotect(snapshot),
    deleteSnapshot(snapshot),
  ];
}

/** @param {Snapshot} snapshot */
const rollBack = ({ volume, name, full, path, id, createdAtMs }) =>
  action("Roll back", "CHANGE_VOLUMES", () => ({
    title: `Roll back to ${full}`,
    verb: "Roll back",
    about: `The volume becomes what it was at ${localTime(createdAtMs)}. It must be detached. All snapshots stay, also the newer ones.`,
    fields: [
      {
        name: "keepAs",
        title: "Keep the present state as",
        example: "Not kept",
        hint: "Name a further snapshot, such as before-rollback, and nothing is lost.",
      },
    ],
    plan: ({ keepAs }) => ({
      orders: [
        order(
          mirach("snapshot rollback", [full], { "keep-as": keepAs }),
          destructive(volume, post(`${path}/rollback`, keepAs ? { keepAs } : {}, id)),
        ),
      ],
      loss: !keepAs && {
        name: volume,
        text: `The present content of ${volume} will be lost, except for what a snapshot holds.`,
      },
      done: `Rolled ${volume} back to ${name}`,
    }),
  }));

/** @param {Snapshot} snapshot */
const protect = ({ name, full, path, id }) =>
  action("Protect", "CHANGE_VOLUMES", () => ({
    title: `Protect ${full}`,
    verb: "Protect",
    about: "Nobody can delete a protected snapshot, not even with its volume.",
    fields: [
      {
        name: "lock",
        title: "Lock for",
        example: "No lock",
        hint: "Such as 30d. Without a lock, the protection lasts until it is removed.",
      },
    ],
    plan({ lock }) {
      const forMs = lock ? readTime(lock) : undefined;
      return {
        orders: [
          order(
            mirach("snapshot protect", [full], { for: !!forMs && writeTime(forMs) }),
            post(`${path}/protection`, { on: true, forMs }, id),
          ),
        ],
        loss: !!forMs && { name, text: `For ${age(forMs)} nobody can remove this lock, administrators included.` },
        done: `Protected ${full}`,
      };
    },
  }));

/** @param {Snapshot} snapshot */
const unprotect = ({ full, path, id }) =>
  action("Unprotect", "CHANGE_VOLUMES", () => ({
    title: `Unprotect ${full}`,
    verb: "Unprotect",
    about: "Then it can be deleted, also by the schedule that took it.",
    plan: () => ({
      orders: [order(mirach("snapshot protect", [full], { off: true }), post(`${path}/protection`, { on: false }, id))],
      done: `Removed the protection of ${full}`,
    }),
  }));

/** @param {Snapshot} snapshot */
const deleteSnapshot = ({ volume, name, full, path, id, bytes, createdAtMs }) =>
  action("Delete snapshot", "CHANGE_VOLUMES", () => ({
    title: `Delete ${full}`,
    verb: "Delete",
    about: bytes == null ? "" : `This frees ${size(bytes)}.`,
    plan: () => ({
      orders: [order(mirach("snapshot rm", [full]), remove(path, id))],
      loss: {
        name,
        text: `The state of ${volume} at ${localTime(createdAtMs)} will be lost. Snapshots do not go to the trash.`,
      },
      done: `Deleted ${full}`,
    }),
  }));
