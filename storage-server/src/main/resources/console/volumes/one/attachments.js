import { actionButton } from "../../forms/actions.js";
import { age } from "../../text/units.js";
import { dotted, worded } from "../../text/words.js";
import { div, header, strong } from "../../ui/elements.js";
import { card, note, quiet } from "../../ui/layout.js";
import { badge } from "../../ui/marks.js";
import { snippet } from "../../ui/snippet.js";
import { attach, detach, MODES } from "../actions/attaching.js";

/** @import { Attachment, NbdExport, Volume } from "../../api/views.js" */
/** @import { Leaf } from "../../ui/elements.js" */

/**
 * Those that hold the volume, or have the order to.
 * @param {Volume} volume
 */
export const gatewaysOf = (volume) => [
  ...new Set([...volume.attachments, ...volume.exports].map(({ gateway }) => gateway)),
];

/** @param {Volume} volume */
export function attachmentsCard(volume) {
  const gateways = gatewaysOf(volume);
  return card(
    "Attachments",
    actionButton(attach([volume]), "small"),
    gateways.length
      ? gateways.map((gateway) => holder(volume, gateway))
      : note("Nobody uses this volume. Attach it at a gateway to get its NBD address."),
  );
}

/** @type {(volume: Volume, gateway: string) => Leaf} */
function holder(volume, gateway) {
  const held = volume.attachments.findLast((each) => each.gateway === gateway);
  const ordered = volume.exports.find((each) => each.gateway === gateway);
  const { mode, nbdUris } = /** @type {NbdExport} */ (held ?? ordered);
  return div(
    { class: "holder", key: gateway },
    header(
      div(
        { class: "row" },
        strong(gateway),
        stateOf(held),
        quiet(dotted(MODES[mode], held?.host && `on ${held.host}`, held && `for ${age(held.ageMs)}`)),
      ),
      actionButton(detach([{ volume, gateway, ordered: !!ordered }]), "small"),
    ),
    held?.migration &&
      note(`Migrating from ${held.migration.from} to ${held.migration.to}, ${age(held.migration.leftMs)} left`),
    nbdUris.map((uri) => snippet(uri, "address")),
  );
}

/** @param {Attachment | undefined} held */
function stateOf(held) {
  if (held?.state !== "LIVE") {
    return badge("IDLE", held ? worded(held.state) : "Ordered");
  }
  return held.expiresInMs ? badge("OK", "Live") : badge("WARN", "Not renewed");
}
