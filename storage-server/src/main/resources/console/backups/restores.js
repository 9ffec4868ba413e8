import { v1 } from "../api/http.js";
import { empty } from "../ui/layout.js";
import { restoreState, taken, volumeLink } from "./cells.js";
import { useList } from "./list.js";

/** @import { Restore } from "../api/views.js" */
/** @import { PageProps } from "../frame/pages.js" */
/** @import { Column } from "../ui/table.js" */

/** @param {PageProps} props */
export function RestoresPage({ top }) {
  const none = empty("clock", "No restores", "A restore makes a new volume from a backup. Its progress shows here.");
  return [top(), useList(v1`/restores`, ({ id }) => id, COLUMNS, none)];
}

/** @type {Column<Restore>[]} */
const COLUMNS = [
  { title: "New volume", cell: (restore) => (restore.state === "FAILED" ? restore.volume : volumeLink(restore)) },
  { title: "State", cell: restoreState },
  { title: "Store", look: "medium", cell: ({ store }) => store },
  { title: "Backup time", look: "medium", cell: taken },
  { title: "Backup", look: "medium", cell: ({ backup }) => `${backup.number} of chain ${backup.chain}` },
];
