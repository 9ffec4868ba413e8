import { usableSpace } from "../api/space.js";
import { age, localTime, size } from "../text/units.js";
import { p } from "../ui/elements.js";
import { card, facts, note, quiet } from "../ui/layout.js";
import { badge, meter } from "../ui/marks.js";

/** @import { Cluster, Overview } from "../api/views.js" */
/** @import { Leaf } from "../ui/elements.js" */

const DAY_MS = 86_400_000;

/** @type {(overview: Overview, cluster: Cluster) => Leaf} */
export function spaceCard({ volumes, problems }, { space }) {
  const { totalBytes, usedBytes, availableBytes, growthBytesPerDay } = space;
  const usable = usableSpace(space, totalBytes);
  const foreignBytes = Math.max(0, totalBytes - availableBytes - usedBytes);
  const tone = problems.find((problem) => ["FULL", "NEAR_FULL"].includes(problem.code))?.severity;
  return card(
    "Capacity",
    note("On all disks, counting every replica"),
    p({ class: "lead" }, size(usable.freeBytes), quiet(` free of ${size(usable.totalBytes)}`)),
    meter(usable.liveBytes / usable.totalBytes, tone),
    facts({
      "Live data": size(usable.liveBytes),
      "Used by Mirach": `${size(usedBytes)} of ${size(totalBytes)} raw`,
      "Other files": foreignBytes > totalBytes / 100 && size(foreignBytes),
      Provisioned: size(volumes.provisionedBytes),
      [`Growth over ${age(space.observedMs)}`]: (growthBytesPerDay ?? 0) > 0 && `+${size(growthBytesPerDay)} a day`,
      "Projected full": forecast(space),
    }),
  );
}

/** @param {Cluster["space"]} space */
function forecast({ fullInMs, growthBytesPerDay }) {
  if (fullInMs == null) {
    return growthBytesPerDay == null ? quiet("Measuring growth…") : "Not at this rate";
  }
  if (fullInMs === 0) {
    return badge("ERROR", "Full now");
  }
  const text = `${localTime(Date.now() + fullInMs).slice(0, 10)}, in ${age(fullInMs)}`;
  return fullInMs < 14 * DAY_MS ? badge("WARN", text) : text;
}
