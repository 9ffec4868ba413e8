import { v1 } from "../../api/http.js";
import { may } from "../../api/session.js";
import { action } from "../../forms/actions.js";
import { destructive, order, post, remove } from "../../forms/orders.js";
import { queryOf, volumeHref } from "../../state/place.js";
import { mirach } from "../../text/shell.js";
import { plural, size } from "../../text/units.js";
import { called, NAME_FIELD, naming, ordersFor } from "./targets.js";

/** @import { AnyVolume, Trashed } from "../../api/views.js" */
/** @import { Action } from "../../forms/form.js" */

/** @param {AnyVolume[]} volumes */
function contentOf(volumes) {
  const snapshots = volumes.reduce((sum, each) => sum + each.snapshots, 0);
  const bytes = volumes.reduce((sum, each) => sum + (each.allocatedBytes ?? NaN), 0);
  return `All data of ${called(volumes)}${bytes ? ` (${size(bytes)})` : ""}${snapshots ? ` and ${plural(snapshots, "snapshot")}` : ""}`;
}

/** @type {(volumes: AnyVolume[], next?: string) => Action} */
export const deleteVolumes = (volumes, next) =>
  action("Delete", "CHANGE_VOLUMES", () => ({
    title: `Delete ${called(volumes)}`,
    verb: "Delete",
    about: naming(volumes, "A volume must be detached first."),
    fields: [may("PURGE") && { name: "now", title: "Delete permanently, bypassing the trash", kind: "box" }],
    plan: ({ now }) => ({
      orders: ordersFor(volumes, ({ name, id, snapshots }) => {
        const flags = { "with-snapshots": snapshots > 0 };
        return order(
          mirach("volume rm", [name], { ...flags, permanent: !!now }),
          destructive(name, remove(v1`/volumes/${name}` + queryOf({ ...flags, now: !!now }), id)),
        );
      }),
      loss: {
        name: called(volumes),
        text: `${contentOf(volumes)} will ${now ? "be lost immediately. This cannot be undone." : "go to the trash, and be lost when it expires there."}`,
      },
      done: now ? `Deleted ${called(volumes)} permanently` : `Moved ${called(volumes)} to the trash`,
      next,
    }),
  }));

/** @param {Trashed} volume */
export const restore = ({ name: old, id }) =>
  action("Restore", "CHANGE_VOLUMES", () => ({
    title: `Restore ${old}`,
    verb: "Restore",
    about: "It comes back with its content and its snapshots.",
    fields: [{ ...NAME_FIELD, initial: old }],
    plan({ name }) {
      const as = name === old ? undefined : name;
      return {
        orders: [
          order(mirach("trash restore", [old], { id: String(id), as }), post(v1`/trash/${old}/restore`, { id, as })),
        ],
        done: `Restored ${name}`,
        next: volumeHref(name),
      };
    },
  }));

/**
 * One by one, so that nothing goes which reached the trash after the page was loaded.
 * @param {Trashed[]} volumes
 */
export const purge = (volumes) =>
  action("Delete permanently", "PURGE", () => ({
    title: `Delete ${called(volumes)} permanently`,
    verb: "Delete permanently",
    about: naming(volumes, ""),
    plan: () => ({
      orders: ordersFor(volumes, ({ name, id }) =>
        order(mirach("trash purge", [name], { id: String(id) }), remove(v1`/trash/${name}?id=${id}`)),
      ),
      loss: { name: called(volumes), text: `${contentOf(volumes)} will be lost immediately. This cannot be undone.` },
      done: `Deleted ${called(volumes)} permanently`,
    }),
  }));
