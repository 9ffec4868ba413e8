import { h } from "preact";
import { v1 } from "../../api/http.js";
import { usePoll } from "../../api/poll.js";
import { BackupsCard } from "../../backups/card.js";
import { LoadCharts } from "../../charts/load.js";
import { actionButton, actionMenu } from "../../forms/actions.js";
import { size } from "../../text/units.js";
import { dotted } from "../../text/words.js";
import { a, div, section, span } from "../../ui/elements.js";
import { empty, heading } from "../../ui/layout.js";
import { loaded, problemList } from "../../ui/problems.js";
import { deleteVolumes } from "../actions/removal.js";
import { clone, flatten, rename, resize } from "../actions/shape.js";
import { takeSnapshots } from "../actions/snapshots.js";
import { platformName, volumeState } from "../cells.js";
import { attachmentsCard, gatewaysOf } from "./attachments.js";
import { ExplainCard } from "./explain.js";
import { moveCard, moveToPool } from "./move.js";
import { settingsCards } from "./settings.js";
import { TreeCard } from "./tree.js";

/** @import { Polled } from "../../api/poll.js" */
/** @import { Condition, Volume, VolumeMove } from "../../api/views.js" */
/** @import { PageProps } from "../../frame/pages.js" */

/** @param {PageProps} props */
export function VolumePage({ name }) {
  /** @type {Polled<Volume>} */
  const polled = usePoll(v1`/volumes/${name}`, 5000);
  if (polled.view) {
    // A successor of the same name begins with nothing of this one.
    return h(Shown, { volume: polled.view, key: polled.view.id });
  }
  return [
    heading(name),
    polled.failure?.code === "NO_SUCH_VOLUME"
      ? empty(
          "volume",
          "There is no such volume",
          "It may have been renamed or deleted.",
          div(
            { class: "row" },
            a({ class: "button", href: "#/volumes" }, "All volumes"),
            a({ class: "button", href: "#/trash" }, "Look in the trash"),
          ),
        )
      : loaded(polled, () => null),
  ];
}

/** @param {{volume: Volume}} props */
function Shown({ volume }) {
  const { name, state, labels, parent } = volume;
  /** @type {Polled<Condition>} */
  const { view: condition } = usePoll(v1`/volumes/${name}/health`, 5000);
  /** @type {Polled<VolumeMove>} */
  const { view: move } = usePoll(v1`/volumes/${name}/move`, 5000);
  return [
    heading(
      [name, " ", platformName(labels.tags ?? {})],
      [
        volumeState({ state, health: condition?.health, gateways: gatewaysOf(volume), hosts: volume.hosts }),
        span(dotted(size(volume.sizeBytes), `project ${labels.project}`)),
      ],
      [takeSnapshots([volume]), clone(volume), resize(volume)].map((each) => actionButton(each)),
      actionMenu(name, [
        rename(volume),
        !!parent && flatten(volume),
        move?.state === "DONE" && moveToPool(volume),
        deleteVolumes([volume], "#/volumes"),
      ]),
    ),
    !!condition?.problems.length && section({ class: "card" }, problemList(condition.problems)),
    move && move.state !== "DONE" && moveCard(volume, move),
    h(LoadCharts, { path: v1`/volumes/${name}/history` }),
    div(
      { class: "split" },
      div({ class: "stack" }, attachmentsCard(volume), h(ExplainCard, { name }), h(TreeCard, { volume })),
      div({ class: "stack" }, h(BackupsCard, { volume }), settingsCards(volume)),
    ),
  ];
}
