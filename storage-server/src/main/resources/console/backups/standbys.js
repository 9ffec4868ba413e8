import { v1 } from "../api/http.js";
import { action, actionButton, actionColumn } from "../forms/actions.js";
import { order, post } from "../forms/orders.js";
import { mirach } from "../text/shell.js";
import { localTime } from "../text/units.js";
import { someOf } from "../text/words.js";
import { p } from "../ui/elements.js";
import { empty, note } from "../ui/layout.js";
import { snippet } from "../ui/snippet.js";
import { standbyState, taken, volumeLink } from "./cells.js";
import { useList } from "./list.js";

/** @import { Promotion, Standby } from "../api/views.js" */
/** @import { PageProps } from "../frame/pages.js" */
/** @import { Column } from "../ui/table.js" */

/** @param {PageProps} props */
export function StandbysPage({ top }) {
  const none = empty(
    "copy",
    "No standbys",
    "A standby is a disaster-recovery copy: it continuously restores another site's backups, ready for failover. See docs/standby.md.",
    snippet("mirach standby create STORE/VOLUME"),
  );
  return [top(), useList(v1`/standbys`, ({ id }) => id, COLUMNS, none)];
}

/** @type {Column<Standby>[]} */
const COLUMNS = [
  { title: "Volumes", cell: ({ volumes }) => volumes.map((member) => p(volumeLink(member))) },
  { title: "State", cell: standbyState },
  { title: "Store", look: "medium", cell: ({ store }) => store },
  {
    title: "Recovery point",
    look: "medium",
    cell: ({ volumes: [{ holds }] }) => [
      taken(holds),
      holds?.last && note("This is the final backup: the source is demoted."),
    ],
  },
  actionColumn(
    (standby) => standby.state === "FOLLOWING" && standby.volumes[0].holds && actionButton(promote(standby), "small"),
  ),
];

/** @param {Standby} standby */
const promote = ({ id, volumes }) =>
  action("Promote", "MAINTAIN", () => {
    const names = volumes.map(({ volume }) => volume);
    return {
      title: `Promote ${someOf(names, 3)}`,
      verb: "Promote",
      about:
        "This fails over to this site. The standby catches up if its store is reachable. Then replication stops, and its volumes can be attached.",
      fields: [{ name: "now", title: "Skip catching up", kind: "box" }],
      plan: ({ now }) => ({
        orders: [
          order(
            mirach("standby promote", [names[0]], { now: !!now }),
            post(v1`/standbys/${id}/promote`, { now: !!now }),
          ),
        ],
        loss: {
          name: names[0],
          text: "Stop the guests at the other site first. What they wrote after the newest backup will be missing here.",
        },
        done: `Promoted ${someOf(names, 3)}`,
        result: promoted,
      }),
    };
  });

/** @param {unknown} answer */
function promoted(answer) {
  const { volumes, caughtUp, warnings } = /** @type {Promotion} */ (answer);
  return [
    ...volumes.map(({ volume, holds }) => holds && p(`${volume} holds the backup of ${localTime(holds.takenAtMs)}.`)),
    !caughtUp && p("It could not catch up, so the store may have newer backups."),
    ...(warnings ?? []).map((warning) => p(`Warning: ${warning}.`)),
  ];
}
