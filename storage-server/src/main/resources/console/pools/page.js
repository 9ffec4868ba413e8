import { usage } from "../access/projects.js";
import { v1 } from "../api/http.js";
import { usePoll } from "../api/poll.js";
import { action, actionButton, actionColumn, actionMenu } from "../forms/actions.js";
import { order, post, remove } from "../forms/orders.js";
import { mirach } from "../text/shell.js";
import { count, size } from "../text/units.js";
import { dotted } from "../text/words.js";
import { readCount, readSize, writeSize } from "../text/written.js";
import { div, span } from "../ui/elements.js";
import { note, quiet } from "../ui/layout.js";
import { badge } from "../ui/marks.js";
import { loaded } from "../ui/problems.js";
import { listing } from "../ui/table.js";
import { NAME_FIELD } from "../volumes/actions/targets.js";

/** @import { Polled } from "../api/poll.js" */
/** @import { Pool } from "../api/views.js" */
/** @import { PageProps } from "../frame/pages.js" */

/** @param {PageProps} props */
export function PoolsPage({ top }) {
  /** @type {Polled<Pool[]>} */
  const pools = usePoll(v1`/pools`, 5000);
  return [
    top(actionButton(createPool, "primary")),
    loaded(pools, (all) => [
      listing(all, [
        { title: "Pool", cell: ({ name, ready }) => div({ class: "row" }, name, !ready && badge("WARN", "Not ready")) },
        { title: "Device class", look: "medium", cell: ({ deviceClass }) => deviceClass },
        {
          title: "Replicas",
          look: "medium",
          cell: ({ replicas, domain, leadingZone }) =>
            dotted(`${replicas} across ${domain.toLowerCase()}s`, leadingZone && `leaders in ${leadingZone}`),
        },
        { title: "PGs", look: "figure medium", cell: ({ placementGroups }) => count(placementGroups) },
        { title: "Provisioned size", cell: (pool) => usage(pool.provisionedBytes, pool.maxBytes ?? -1, size) },
        all.some(({ freeBytes }) => freeBytes != null) && {
          title: "Free",
          cell: ({ freeBytes, totalBytes }) => span(size(freeBytes), quiet(` of ${size(totalBytes)}`)),
        },
        actionColumn(({ name }) => name !== "default" && actionMenu(name, [removePool(name)])),
      ]),
      note("Sizes are usable capacity, after replication. Pools of one class share its free space."),
    ]),
  ];
}

/** @param {string} name */
const removePool = (name) =>
  action("Remove", "ADMINISTER", () => ({
    title: `Remove pool ${name}`,
    verb: "Remove",
    about: "It must have no volumes, also none in the trash.",
    plan: () => ({
      orders: [order(mirach("pool remove", [name]), remove(v1`/pools/${name}`))],
      done: `Removed pool ${name}`,
    }),
  }));

const createPool = action("Create pool", "ADMINISTER", () => ({
  title: "Create a pool",
  verb: "Create",
  about: "A pool keeps its number of replicas.",
  fields: [
    NAME_FIELD,
    { name: "class", title: "Device class", example: "default", half: true },
    { name: "replicas", title: "Replicas", choices: [["3"], ["5"]], initial: "3", half: true },
    { name: "domain", title: "Failure domain", choices: [["node"], ["rack"], ["zone"]], initial: "node", half: true },
    { name: "zone", title: "Leader zone", example: "Any", half: true },
    { name: "groups", title: "Placement groups", example: "Automatic", half: true },
    { name: "quota", title: "Provisioned size", example: "No limit", half: true },
  ],
  plan({ name, class: deviceClass, replicas, domain, zone, groups, quota }) {
    const settings = {
      deviceClass: deviceClass || undefined,
      domain: domain.toUpperCase(),
      leadingZone: zone || undefined,
      placementGroups: (groups && readCount(groups)) || undefined,
      maxBytes: quota ? readSize(quota) : undefined,
    };
    const options = {
      class: deviceClass,
      replicas,
      "failure-domain": domain,
      "leader-zone": zone,
      "placement-groups": settings.placementGroups?.toString(),
      "max-bytes": quota && writeSize(readSize(quota)),
    };
    return {
      orders: [
        order(mirach("pool create", [name], options), post(v1`/pools`, { name, replicas: Number(replicas), settings })),
      ],
      done: `Created pool ${name}`,
    };
  },
}));
