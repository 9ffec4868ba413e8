import { get, v1 } from "../api/http.js";
import { action } from "../forms/actions.js";
import { order, post } from "../forms/orders.js";
import { mirach } from "../text/shell.js";
import { localTime } from "../text/units.js";
import { someOf } from "../text/words.js";
import { linesOf, writeTime } from "../text/written.js";
import { readRule } from "../volumes/actions/settings.js";
import { NAME_FIELD } from "../volumes/actions/targets.js";
import { writeRule } from "./cells.js";

/** @import { Backup, BackupRule, BackupStore, Chain } from "../api/views.js" */
/** @import { Field, Plan } from "../forms/form.js" */

/** @param {Chain} chain */
export const chainActions = (chain) => [
  chain.state !== "REMOVING" && chain.backups > 0 && restore(chain),
  chain.state === "SCHEDULED" && backUp(chain),
  chain.state === "SCHEDULED" && scheduleBackups([chain.volume, ...chain.together], chain),
];

/**
 * @param {string[]} volumes
 * @param {Chain} [current] whose schedule is changed
 */
export const scheduleBackups = (volumes, current) =>
  action(current ? "Edit backup schedule" : "Schedule backups", "MAINTAIN", async () => {
    const stores = current ? [current.store] : await writableStores();
    return {
      title: `Backups of ${someOf(volumes, 3)}`,
      verb: "Save",
      about: current?.policies?.length
        ? "This gives the volume its own schedule, which takes precedence over its policies."
        : "The first backup is full, and later ones are incremental. All are encrypted.",
      fields: [
        { name: "store", title: "Store", choices: stores.map((name) => [name, name]), initial: stores[0] },
        rulesField(current),
      ],
      plan({ store, ...values }) {
        const rules = linesOf(values.rules).map(readBackupRule);
        return {
          orders: [
            order(
              [mirach("backup schedule", volumes, { to: store }), ...rules.map(optionsOf)].join(" "),
              post(v1`/backup-schedules`, { volumes, store, rules }),
            ),
          ],
          previews: !!current && [post(v1`/backup-schedules/preview`, { volumes, store, rules })],
          loss: lossOf(volumes[0], !!current?.backups, rules),
          done: `Scheduled backups of ${someOf(volumes, 3)}`,
        };
      },
    };
  });

/** @type {(current?: {rules: BackupRule[]}) => Field} */
export const rulesField = (current) => ({
  name: "rules",
  title: "Retention policy",
  kind: "lines",
  hint: "Write one rule per line. End it with “lock” to keep anybody from deleting its backups early.",
  initial: current?.rules.map(writeRule).join("\n") ?? "every 1h keep 1d\nevery 1d keep 30d",
});

export async function writableStores() {
  /** @type {BackupStore[]} */
  const stores = await get(v1`/backup-stores`);
  const names = stores.filter(({ writable }) => writable).map(({ name }) => name);
  if (!names.length) {
    throw new Error("there is no store to write to; add one with “mirach backup-store add”");
  }
  return names;
}

/** @type {(name: string, hasBackups: boolean, rules: BackupRule[]) => Plan["loss"]} */
export function lossOf(name, hasBackups, rules) {
  const text = [
    hasBackups && "Backups that these rules do not keep will be lost.",
    rules.some(({ lock }) => lock) && "Nobody can remove a lock early, administrators included.",
  ]
    .filter(Boolean)
    .join(" ");
  return !!text && { name, text };
}

const LOCK = / +lock\s*$/i;

/** @param {string} line */
export const readBackupRule = (line) => ({ ...readRule(line.replace(LOCK, "")), lock: LOCK.test(line) });

/** @param {BackupRule} rule */
export const optionsOf = ({ everyMs, keepMs, lock }) =>
  `--every ${writeTime(everyMs)} --keep ${writeTime(keepMs)}${lock ? " --lock" : ""}`;

/** @param {Chain} chain */
const backUp = ({ id, store, volume, together }) =>
  action("Back up now", "MAINTAIN", () => ({
    title: `Back up ${someOf([volume, ...together], 3)}`,
    verb: "Back up",
    about: "The backup is retained according to the schedule's shortest rule.",
    plan: () => ({
      orders: [order(mirach("backup create", [`${store}/${volume}`]), post(v1`/backup-chains/${id}/backups`))],
      done: `Requested a backup of ${volume}`,
    }),
  }));

/** @param {Chain} chain */
const restore = ({ id, store, volume }) =>
  action("Restore", "CHANGE_VOLUMES", async () => {
    /** @type {Backup[]} */
    const backups = await get(v1`/backup-chains/${id}/backups`);
    const choices = backups
      .reverse()
      .map(({ number, takenAtMs, damaged }) => [String(number), localTime(takenAtMs) + (damaged ? " (damaged)" : "")]);
    return {
      title: `Restore ${volume} from ${store}`,
      verb: "Restore",
      about: "Creates a new volume, which can be used when it is complete. No other volume changes.",
      fields: [
        NAME_FIELD,
        { name: "number", title: "Backup", choices, initial: choices[0]?.[0] },
        { name: "alone", title: "Allow another instant than the rest of its consistency group", kind: "box" },
      ],
      plan: ({ name, number, alone }) => ({
        orders: [
          order(
            mirach("backup restore", [`${store}/${id}`, name], { number, alone: !!alone }),
            post(v1`/restores`, { store, source: id, number: Number(number), name, alone: !!alone }),
          ),
        ],
        done: `Started restoring ${name}`,
        next: "#/restores",
      }),
    };
  });
