import { actionButton } from "../../forms/actions.js";
import { graceNotes } from "../../forms/preview.js";
import { volumeHref } from "../../state/place.js";
import { count, rate, size } from "../../text/units.js";
import { dotted } from "../../text/words.js";
import { writeTags, writeTime } from "../../text/written.js";
import { a, dd, div, dl, dt, p } from "../../ui/elements.js";
import { card, facts, note, quiet } from "../../ui/layout.js";
import { meter, moment } from "../../ui/marks.js";
import { editLabels, editLimits, editSchedule } from "../actions/settings.js";
import { tagLink } from "../cells.js";

/** @import { Volume } from "../../api/views.js" */

/** @param {Volume} volume */
export function settingsCards(volume) {
  const { sizeBytes, allocatedBytes, parent, limits, schedule, labels } = volume;
  const tags = writeTags(labels.tags ?? {});
  const reads = limitOf(limits.readIops, limits.readBytesPerSecond);
  const writes = limitOf(limits.writeIops, limits.writeBytesPerSecond);
  return [
    card(
      "Capacity",
      null,
      p({ class: "lead" }, size(allocatedBytes), quiet(` used of ${size(sizeBytes)}`)),
      meter((allocatedBytes ?? 0) / sizeBytes),
      facts({
        "Resizing to": volume.resizingToBytes && size(volume.resizingToBytes),
        [parent?.flattening ? "Flattening from" : "Clone of"]:
          parent && a({ href: volumeHref(parent.volume) }, parent.volume, parent.snapshot && `@${parent.snapshot}`),
        Pool: volume.pool,
        "Placement groups": count(volume.placementGroups.length),
        Created: moment(volume.createdAtMs),
        Id: String(volume.id),
      }),
    ),
    card(
      "Tags",
      actionButton(editLabels([volume], labels), "small"),
      tags.length ? div({ class: "chips whole" }, tags.map(tagLink)) : note("None. Tags help to find volumes."),
    ),
    card(
      "QoS limits",
      actionButton(editLimits([volume], limits), "small"),
      reads || writes
        ? facts({ Read: reads || "No limit", Write: writes || "No limit", Burst: writeTime(limits.burstMs) })
        : note("None. It gets its fair share of the cluster."),
    ),
    card(
      "Snapshot schedule",
      actionButton(editSchedule([volume], schedule), "small"),
      schedule
        ? dl(
            { class: "facts" },
            schedule.rules.map(({ everyMs, keepMs }) =>
              div(dt(`A snapshot every ${writeTime(everyMs)}`), dd(`kept for ${writeTime(keepMs)}`)),
            ),
          )
        : note("None. Snapshots are taken only on request."),
      graceNotes(schedule?.grace),
    ),
  ];
}

/** @type {(requests: number, bytes: number) => string} */
const limitOf = (requests, bytes) => dotted(requests && `${count(requests)} IOPS`, bytes && rate(bytes));
