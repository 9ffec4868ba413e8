import { v1 } from "../api/http.js";
import { action, actionButton } from "../forms/actions.js";
import { order, post } from "../forms/orders.js";
import { mirach } from "../text/shell.js";
import { age, count, plural, size } from "../text/units.js";
import { dotted } from "../text/words.js";
import { p } from "../ui/elements.js";
import { card } from "../ui/layout.js";
import { badge } from "../ui/marks.js";
import { grid } from "../ui/table.js";

/** @import { Levelling } from "../api/views.js" */

/** @param {Levelling} levelling */
export const isAtRest = ({ state, moving, waiting }) => state === "ON" && !moving.length && !waiting;

/** @param {Levelling} levelling */
export const levellingCard = ({ state, moving, waiting, leftBytes, secondsLeft }) =>
  card(
    "Rebalancing",
    actionButton(state === "ON" ? pause : resume, "small"),
    p(
      { class: "row" },
      state !== "ON" && badge("WARN", "Paused"),
      dotted(
        moving.length ? `${plural(moving.length, "replica")} moving` : "Nothing is moving",
        waiting && `${count(waiting)} waiting`,
        leftBytes && `${size(leftBytes)} left`,
        secondsLeft != null && `done in about ${age(1000 * secondsLeft)}`,
      ),
    ),
    moving.length > 0 &&
      grid(moving, (move) => move.placementGroup, [
        { title: "PG", cell: (move) => `pg${move.placementGroup}` },
        { title: "From", cell: (move) => dotted(move.fromNode, move.fromPath) },
        { title: "To", cell: (move) => dotted(move.toNode, move.toPath) },
        { title: "Remaining", look: "figure", cell: (move) => `${size(move.leftBytes)} of ${size(move.bytes)}` },
      ]),
  );

const pause = action("Pause rebalancing", "MAINTAIN", () => ({
  title: "Pause rebalancing",
  verb: "Pause",
  about: "The balancer starts no more moves, and volumes that change their pool wait. Repairs and drains continue.",
  fields: [{ name: "now", title: "Also cancel the moves in progress", kind: "box" }],
  plan: ({ now }) => ({
    orders: [
      order(mirach("rebalance pause", [], { now: !!now }), post(v1`/levelling`, { state: now ? "STOPPED" : "PAUSED" })),
    ],
    done: "Rebalancing is paused",
  }),
}));

const resume = action("Resume rebalancing", "MAINTAIN", () => ({
  title: "Resume rebalancing",
  verb: "Resume",
  about: "Replicas move from fuller disks to emptier ones, after any repair.",
  plan: () => ({
    orders: [order(mirach("rebalance resume", []), post(v1`/levelling`, { state: "ON" }))],
    done: "Rebalancing has resumed",
  }),
}));
