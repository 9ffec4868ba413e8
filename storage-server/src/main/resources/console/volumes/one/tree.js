import { useEffect, useState } from "preact/hooks";
import { v1 } from "../../api/http.js";
import { usePoll } from "../../api/poll.js";
import { actionColumn, actionMenu } from "../../forms/actions.js";
import { parameter, refine, volumeHref } from "../../state/place.js";
import { count, localTime, plural, size } from "../../text/units.js";
import { a, button, div, span, strong } from "../../ui/elements.js";
import { card, note, quiet } from "../../ui/layout.js";
import { chip, moment } from "../../ui/marks.js";
import { loaded } from "../../ui/problems.js";
import { grid } from "../../ui/table.js";
import { snapshotActions } from "../actions/snapshots.js";
import { intoLanes } from "./lanes.js";

/** @import { Polled } from "../../api/poll.js" */
/** @import { Tree, TreeEntry, Volume } from "../../api/views.js" */
/** @import { Branch } from "./lanes.js" */

const NEWEST_SHOWN = 12;

/** @param {{volume: Volume}} props */
export function TreeCard({ volume }) {
  const [counting, setCounting] = useState(false);
  /** @type {Polled<Tree>} */
  const tree = usePoll(v1`/volumes/${volume.name}/tree`, counting ? 3000 : 30_000, volume.snapshots);
  useEffect(() => setCounting(tree.view?.complete === false), [tree.view]);

  return card(
    "Snapshots and clones",
    tree.view?.entries[1] && note(tree.view.complete ? `${size(tree.view.totalBytes)} with the volume` : "Counting…"),
    loaded(tree, ({ entries, sharedBytes, cloneBytes, moreClones }) => {
      if (entries.length < 2) {
        return note("None yet. Take a snapshot to have a state that you can clone or roll back to.");
      }
      const rows = intoLanes(entries);
      const hidden = parameter("tree") ? 0 : Math.max(0, rows.length - NEWEST_SHOWN);
      return [
        hidden > 0 &&
          div(button({ class: "link", onClick: () => refine({ tree: "all" }) }, `Show ${count(hidden)} earlier`)),
        grid(rows.slice(hidden), ({ entry }) => entry.key, [
          { title: "Name", look: "tree", cell: (row) => div(lanes(row), nameOf(row.entry)) },
          {
            title: "Created",
            look: "figure medium",
            cell: ({ entry }) => entry.kind !== "HEAD" && quiet(moment(entry.createdAtMs)),
          },
          { title: "Exclusive size", look: "figure", cell: ({ entry }) => size(entry.bytes) },
          actionColumn(
            ({ entry }) =>
              entry.kind === "SNAPSHOT" && actionMenu(`snapshot ${entry.name}`, snapshotActions(volume, entry)),
          ),
        ]),
        note(
          "Deleting a snapshot frees its exclusive size.",
          sharedBytes > 0 && ` Several snapshots share ${size(sharedBytes)}.`,
          cloneBytes > 0 && ` Clones read ${size(cloneBytes)}.`,
          moreClones > 0 && ` Not shown: ${plural(moreClones, "clone")}.`,
        ),
      ];
    }),
  );
}

/** @param {Branch} row */
const lanes = ({ entry, passing, from, children }) => [
  ...passing.map((goesOn, at) =>
    span({ class: `lane${goesOn ? " up down" : ""}${from === "left" && at === passing.length - 1 ? " fork" : ""}` }),
  ),
  span({ class: `lane knot ${entry.kind}${from === "above" ? " up" : ""}${children ? " down" : ""}` }),
];

/** @param {TreeEntry} entry */
function nameOf({ kind, name, trashed, scheduled, protection }) {
  if (kind === "HEAD") {
    return div({ class: "named" }, strong("Now"));
  }
  if (kind === "CLONE") {
    return div(
      { class: "named" },
      a({ href: trashed ? "#/trash" : volumeHref(name) }, name),
      quiet(trashed ? "clone, in the trash" : "clone"),
    );
  }
  return div(
    { class: "named" },
    span(name),
    scheduled && chip("scheduled"),
    protection.untilTakenAway && chip("protected"),
    protection.lockedUntilMs > Date.now() && chip(`locked until ${localTime(protection.lockedUntilMs, false)}`),
  );
}
