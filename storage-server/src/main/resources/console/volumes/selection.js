import { useLayoutEffect, useState } from "preact/hooks";
import { get } from "../api/http.js";
import { actionButton, actionMenu } from "../forms/actions.js";
import { count } from "../text/units.js";
import { button, div, input, label, section, strong } from "../ui/elements.js";
import { unseen } from "../ui/layout.js";
import { announceFailure } from "../ui/notice.js";
import { attach, detach, detachHosts } from "./actions/attaching.js";
import { deleteVolumes } from "./actions/removal.js";
import { editLabels, editLimits, editSchedule } from "./actions/settings.js";
import { takeSnapshots } from "./actions/snapshots.js";

/** @import { FoundVolume } from "../api/views.js" */
/** @import { Action } from "../forms/form.js" */
/** @import { Leaf } from "../ui/elements.js" */
/** @import { Column } from "../ui/table.js" */

// As many as one search gives.
const MOST = 1000;

/** @typedef {ReturnType<typeof useSelection>} VolumeSelection */

/**
 * The ticked volumes, by id. They stay across the pages of a list, and go when its filter changes.
 * @param {string} filter
 * @param {FoundVolume[]} rows those on this page, as they are now
 */
export function useSelection(filter, rows) {
  const [ticked, setTicked] = useState(/** @type {FoundVolume[]} */ ([]));
  useLayoutEffect(() => setTicked([]), [filter]);
  return {
    volumes: ticked.map((old) => rows.find(({ id }) => id === old.id) ?? old),
    replace: setTicked,
    /** @param {FoundVolume} volume */
    has: (volume) => ticked.some(({ id }) => id === volume.id),
    /** @type {(volumes: FoundVolume[], on: boolean) => void} */
    tick: (volumes, on) =>
      setTicked([...ticked.filter((old) => !volumes.some(({ id }) => id === old.id)), ...(on ? volumes : [])]),
  };
}

/** @type {(selection: VolumeSelection, rows: FoundVolume[]) => Column<FoundVolume>} */
export function selectionColumn({ has, tick }, rows) {
  /** @type {(title: string, volumes: FoundVolume[]) => Leaf} */
  function box(title, volumes) {
    const checked = volumes.length > 0 && volumes.every(has);
    return label(
      unseen(title),
      input({
        type: "checkbox",
        checked,
        indeterminate: !checked && volumes.some(has),
        onChange: () => tick(volumes, !checked),
      }),
    );
  }
  return { title: box("Select this page", rows), look: "tight ticks", cell: (row) => box(`Select ${row.name}`, [row]) };
}

/** @type {(selection: VolumeSelection, matching: number, pathOf: (skip: number, rows: number) => string) => Leaf} */
export function selectionBar({ volumes, replace }, matching, pathOf) {
  const selectAll = () => get(pathOf(0, MOST)).then((found) => replace(found.volumes), announceFailure);
  const held = volumes.flatMap((volume) =>
    volume.gateways.map((gateway) => ({ volume, gateway, ordered: volume.orderedAt.includes(gateway) })),
  );
  const mapped = volumes.flatMap((volume) => (volume.hosts ?? []).map((host) => ({ volume, host })));
  /** @type {(offered: Action) => Action} */
  const clearing = (offered) => ({
    ...offered,
    form: async () => ({ ...(await offered.form()), onChanged: () => replace([]) }),
  });
  return (
    volumes.length > 0 &&
    section(
      { class: "selection", "aria-label": "Selected volumes" },
      div(
        { class: "row" },
        strong(`${count(volumes.length)} selected`),
        volumes.length < Math.min(matching, MOST) &&
          button(
            { class: "link", onClick: selectAll },
            matching > MOST ? `Select the first ${count(MOST)}` : `Select all ${count(matching)}`,
          ),
        button({ class: "link", onClick: () => replace([]) }, "Clear"),
      ),
      div(
        { class: "row" },
        [takeSnapshots(volumes), editLabels(volumes), deleteVolumes(volumes)].map((each) =>
          actionButton(clearing(each)),
        ),
        actionMenu(
          "the selected volumes",
          [
            attach(volumes),
            held.length > 0 && detach(held),
            mapped.length > 0 && detachHosts(mapped),
            editLimits(volumes),
            editSchedule(volumes),
          ].map((each) => each && clearing(each)),
        ),
      ),
    )
  );
}
