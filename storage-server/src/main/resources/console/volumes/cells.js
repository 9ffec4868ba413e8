import { queryOf, volumeHref } from "../state/place.js";
import { iops, latency, NOTHING, rate } from "../text/units.js";
import { worded } from "../text/words.js";
import { writeTags } from "../text/written.js";
import { a, div, span } from "../ui/elements.js";
import { quiet } from "../ui/layout.js";
import { badge } from "../ui/marks.js";

/** @import { FoundVolume, Health, Load, Tags } from "../api/views.js" */
/** @import { Column } from "../ui/table.js" */

// By the last part of their keys, so that "claim" and "kubernetes.io/claim" count alike.
const PLATFORM_KEYS = ["namespace", "claim", "instance"];

/** @param {string} key */
const platformRank = (key) => PLATFORM_KEYS.indexOf(key.slice(key.lastIndexOf("/") + 1));

/**
 * What a platform calls the volume, such as "shop / data-postgres-0".
 * @param {Tags} tags
 */
export function platformName(tags) {
  const keys = Object.keys(tags)
    .filter((key) => platformRank(key) >= 0)
    .sort((one, other) => platformRank(one) - platformRank(other));
  return keys.length > 0 && span({ class: "alias", title: keys.join(" / ") }, keys.map((key) => tags[key]).join(" / "));
}

/** @param {string} tag */
export const tagLink = (tag) => a({ class: "chip", title: tag, href: `#/volumes${queryOf({ tag })}` }, tag);

/** @param {FoundVolume} volume */
export function otherTags({ tags }) {
  const others = writeTags(tags).filter((tag) => platformRank(tag.split("=")[0]) < 0);
  return div(
    { class: "chips" },
    others.slice(0, 2).map(tagLink),
    others.length > 2 && span({ class: "chip", title: others.slice(2).join("\n") }, `+${others.length - 2}`),
  );
}

/** @param {FoundVolume} volume */
export const volumeName = ({ name, tags }) =>
  div({ class: "named" }, a({ href: volumeHref(name) }, name), platformName(tags));

/** @param {{state: string, health?: Health, gateways: string[], hosts?: unknown[]}} volume */
export function volumeState({ state, health, gateways, hosts }) {
  if (health && health !== "OK") {
    return badge(health, health === "WARN" ? "Degraded" : "Failing");
  }
  if (state !== "AVAILABLE") {
    return badge("IDLE", worded(state));
  }
  return gateways.length || hosts?.length ? badge("OK", "Attached") : badge("IDLE", "Detached");
}

/** @param {Load | null | undefined} load */
export const iopsOf = (load) => (load ? load.readIops + load.writeIops : 0);

/** @type {(title: string, text: (load: Load) => string) => Column<FoundVolume>} */
const loadColumn = (title, text) => ({
  title,
  look: "figure",
  cell: ({ load }) => (load && iopsOf(load) ? text(load) : quiet(NOTHING)),
});

export const IOPS_COLUMN = loadColumn("IOPS", (load) => iops(iopsOf(load)));
export const THROUGHPUT_COLUMN = loadColumn("Throughput", (load) =>
  rate(load.readBytesPerSecond + load.writeBytesPerSecond),
);
export const P99_COLUMN = loadColumn("p99", (load) => latency(load.p99Ms));
