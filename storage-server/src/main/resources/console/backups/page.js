import { v1 } from "../api/http.js";
import { usePoll } from "../api/poll.js";
import { ownProject } from "../api/session.js";
import { actionButton, actionColumn, actionMenu } from "../forms/actions.js";
import { count, size } from "../text/units.js";
import { a, section } from "../ui/elements.js";
import { empty, facts, note } from "../ui/layout.js";
import { badge } from "../ui/marks.js";
import { chainActions, scheduleBackups } from "./actions.js";
import { chainState, rulesOf, taken, volumeLink } from "./cells.js";
import { useList } from "./list.js";

/** @import { Polled } from "../api/poll.js" */
/** @import { BackupSummary, Chain, Unprotected } from "../api/views.js" */
/** @import { PageProps } from "../frame/pages.js" */
/** @import { Column } from "../ui/table.js" */

/** @param {PageProps} props */
export function BackupsPage({ top }) {
  /** @type {Polled<BackupSummary>} */
  const { view: summary } = usePoll(v1`/backup-summary`, 5000);
  const none = empty(
    "shield",
    "No backups yet",
    "A schedule copies what has changed to a store outside this cluster. See docs/backup.md.",
    a({ class: "button", href: "#/unprotected" }, "See the volumes without backups"),
  );
  return [top(), summary && totals(summary), useList(v1`/backup-chains`, ({ id }) => id, CHAIN_COLUMNS, none)];
}

/** @param {BackupSummary} summary */
const totals = ({ withBackups, withoutBackups, stores, workers }) =>
  section(
    { class: "card" },
    facts(
      {
        "Volumes with backups": count(withBackups),
        "Volumes without backups": count(withoutBackups),
        Stores: !ownProject() && count(stores),
        "Workers up": !ownProject() && count(workers.length),
      },
      "totals",
    ),
  );

/** @type {Column<Chain>[]} */
const CHAIN_COLUMNS = [
  // The name of an ended chain may be another volume's by now.
  { title: "Volume", cell: (chain) => (chain.rules.length ? volumeLink(chain) : chain.volume) },
  { title: "State", cell: chainState },
  { title: "Store", look: "medium", cell: ({ store }) => store },
  { title: "Newest backup", look: "medium", cell: ({ newest }) => taken(newest) },
  { title: "Schedule", look: "wide", cell: rulesOf },
  { title: "Backups", look: "figure", cell: ({ backups }) => count(backups) },
  { title: "Data", look: "figure widest", cell: ({ newest }) => size(newest && newest.dataBytes) },
  actionColumn((chain) => actionMenu(`${chain.store}/${chain.volume}`, chainActions(chain))),
];

/** @param {PageProps} props */
export function UnprotectedPage({ top }) {
  const none = empty("check", "No volume lacks backups", "Volumes show here until they have a schedule and a backup.");
  return [top(), useList(v1`/volumes-without-backups`, ({ volume }) => volume, UNPROTECTED_COLUMNS, none)];
}

/** @type {Column<Unprotected>[]} */
const UNPROTECTED_COLUMNS = [
  { title: "Volume", cell: volumeLink },
  {
    title: "State",
    cell: ({ scheduled, problem }) =>
      problem
        ? [badge("WARN", "Blocked"), note(problem.message)]
        : badge("IDLE", scheduled ? "First backup pending" : "No schedule"),
  },
  { title: "Project", look: "medium", cell: ({ project }) => project },
  { title: "Size", look: "figure medium", cell: ({ sizeBytes }) => size(sizeBytes) },
  actionColumn(({ volume, scheduled }) => !scheduled && actionButton(scheduleBackups([volume]), "small")),
];
