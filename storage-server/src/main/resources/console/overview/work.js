import { v1 } from "../api/http.js";
import { usePoll } from "../api/poll.js";
import { age, count, plural, size } from "../text/units.js";
import { dotted, worded } from "../text/words.js";
import { details, div, p, span, summary } from "../ui/elements.js";
import { card, note, quiet } from "../ui/layout.js";
import { meter } from "../ui/marks.js";
import { snippet } from "../ui/snippet.js";

/** @import { Polled } from "../api/poll.js" */
/** @import { Cluster, SlotMove, SlotMoves, Work } from "../api/views.js" */

const SHOWN = 3;
/** @type {Record<string, string>} */
const DOING = { REPAIR: "Repairing", MOVE: "Moving", PROOF: "Verifying", SCRUB: "Scrubbing" };

/** @param {{cluster: Cluster}} props */
export function WorkCard({ cluster: { work, moreWork } }) {
  /** @type {Polled<SlotMoves>} */
  const { view: slots } = usePoll(v1`/slot-moves`, 5000);
  const tasks = [...work.map(task), ...(slots?.moving.map(slotTask) ?? [])];
  const further = tasks.length + moreWork - SHOWN;
  const planned = dotted(
    slots?.poolChanges && `${plural(slots.poolChanges, "volume")} moving to another pool`,
    slots?.retiringGroups.length && `${plural(slots.retiringGroups.length, "placement group")} retiring`,
  );
  return card(
    "Repair and rebalancing",
    null,
    tasks.length || planned
      ? tasks.slice(0, SHOWN)
      : [
          p({ class: "lead" }, "None running"),
          p({ class: "quiet" }, "Replicas that are being rebuilt, moved or scrubbed show here, with their time left."),
        ],
    further > 0 &&
      details(
        summary({ class: "note" }, `${count(further)} more`),
        tasks.slice(SHOWN),
        moreWork > 0 && snippet("mirach pg ls"),
      ),
    planned && note(planned),
  );
}

/** @param {SlotMove} move */
function slotTask({ volume, reason, stage, fromGroup, toGroup, slots, bytes, leftBytes }) {
  const share = stage === "COPYING" ? (bytes - leftBytes) / (bytes || 1) : 1;
  return div(
    { class: "gauge" },
    p(
      span(`Moving ${plural(slots, "slot")} of ${volume}`),
      quiet(stage === "COPYING" ? `${Math.floor(100 * share)} %` : worded(stage)),
    ),
    meter(share, stage === "DIFFERS" ? "WARN" : "OK"),
    note(dotted(`pg${fromGroup} → pg${toGroup}`, worded(reason), leftBytes && `${size(leftBytes)} left`)),
  );
}

/** @param {Work} work */
function task(work) {
  const left = work.secondsLeft != null && `${age(1000 * work.secondsLeft)} left`;
  const where = work.from && work.from !== work.node ? `${work.from} → ${work.node}` : work.node && `On ${work.node}`;
  return div(
    { class: "gauge" },
    p(
      span(`${DOING[work.kind] ?? worded(work.kind)} ${work.pg ? `pg${work.pg}` : "the metadata group"}`),
      quiet(work.percent == null ? "Waiting" : dotted(`${work.percent} %`, left)),
    ),
    meter((work.percent ?? 0) / 100, work.problem ? "WARN" : "OK"),
    note(dotted(where, work.leftBytes && `${size(work.leftBytes)} left`, work.problem)),
  );
}
