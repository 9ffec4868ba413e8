/** @import { Disk, OverviewSpace, UsableSpace } from "./views.js" */

/**
 * A disk that is not measured has only raw figures.
 * @type {(space: Disk | OverviewSpace, rawBytes: number) => UsableSpace}
 */
export const usableSpace = ({ usable, usedBytes, availableBytes }, rawBytes) =>
  usable ?? { totalBytes: rawBytes, liveBytes: usedBytes, freeBytes: availableBytes };
