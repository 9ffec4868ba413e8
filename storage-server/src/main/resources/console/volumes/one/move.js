import { Failure, v1 } from "../../api/http.js";
import { action, actionButton } from "../../forms/actions.js";
import { order, remove } from "../../forms/orders.js";
import { mirach } from "../../text/shell.js";
import { age, plural, size } from "../../text/units.js";
import { dotted } from "../../text/words.js";
import { div, p, span } from "../../ui/elements.js";
import { card, note, quiet } from "../../ui/layout.js";
import { meter } from "../../ui/marks.js";
import { change, poolNames } from "../actions/targets.js";

/** @import { Volume, VolumeMove } from "../../api/views.js" */

/** @type {(volume: Volume, move: VolumeMove) => ReturnType<typeof card>} */
export function moveCard(volume, move) {
  const { state, from, to, volumes, slots, movedSlots, bytes, movedBytes, secondsLeft, waitsFor } = move;
  const share = Math.min(0.99, bytes ? movedBytes / bytes : movedSlots / (slots || 1));
  return card(
    state === "RETURNING" ? "Returning to its pool" : "Moving to another pool",
    state === "MOVING" && actionButton(cancelMove(volume, from), "small"),
    div(
      { class: "gauge" },
      p(
        span(`${from} → ${to}`),
        quiet(dotted(`${Math.floor(100 * share)} %`, !!secondsLeft && `about ${age(1000 * secondsLeft)} left`)),
      ),
      meter(share),
      note(
        dotted(
          bytes && `${size(movedBytes)} of ${size(bytes)}`,
          volumes > 1 && `${plural(volumes, "volume")} with the clones`,
          waitsFor && `Waiting: ${waitsFor}`,
        ),
      ),
    ),
  );
}

/** @param {Volume} volume */
export const moveToPool = (volume) =>
  action("Move to another pool", "CHANGE_VOLUMES", async () => {
    const others = (await poolNames()).filter((name) => name !== volume.pool);
    if (!others.length) {
      throw Failure.of("There is no other pool.");
    }
    return {
      title: `Move ${volume.name}`,
      verb: "Move",
      about: `It leaves pool ${volume.pool} with its snapshots, in the background, and stays usable.`,
      fields: [
        { name: "pool", title: "Pool", choices: others.map((name) => [name]), initial: others[0] },
        !!volume.parent && {
          name: "flatten",
          title: "Flatten it first",
          kind: "box",
          hint: "A clone can leave its parent's pool only once it is independent.",
        },
        { name: "clones", title: "Move its clones too", kind: "box", hint: "Required if it has clones." },
      ],
      plan: ({ pool, flatten, clones }) => ({
        orders: [
          order(
            mirach("volume move", [volume.name], { pool, flatten: !!flatten, "with-clones": !!clones }),
            change(volume, "move", { pool, flatten: !!flatten || undefined, withClones: !!clones || undefined }),
          ),
        ],
        done: `Moving ${volume.name} to pool ${pool}`,
      }),
    };
  });

/** @type {(volume: Volume, pool: string) => ReturnType<typeof action>} */
const cancelMove = (volume, pool) =>
  action("Cancel move", "CHANGE_VOLUMES", () => ({
    title: `Cancel the move of ${volume.name}`,
    verb: "Move back",
    about: `What has already moved returns to pool ${pool}.`,
    plan: () => ({
      orders: [
        order(
          mirach("volume move", [volume.name], { cancel: true }),
          remove(v1`/volumes/${volume.name}/move`, volume.id),
        ),
      ],
      done: `Cancelled the move of ${volume.name}`,
    }),
  }));
