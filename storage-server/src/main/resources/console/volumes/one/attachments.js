import { actionButton } from "../../forms/actions.js";
import { age } from "../../text/units.js";
import { dotted, worded } from "../../text/words.js";
import { div, header, strong } from "../../ui/elements.js";
import { card, note, quiet } from "../../ui/layout.js";
import { badge } from "../../ui/marks.js";
import { snippet } from "../../ui/snippet.js";
import { attach, detach, detachHosts, MODES } from "../actions/attaching.js";
import { connection, pathState } from "../paths.js";

/** @import { Attachment, HostOrder, NbdExport, Volume } from "../../api/views.js" */
/** @import { Leaf } from "../../ui/elements.js" */

/** @param {Volume} volume */
const ownAttachments = (volume) => volume.attachments.filter(({ nqn }) => !nqn);

/**
 * Those that hold the volume, or have the order to; not those that do so for hosts.
 * @param {Volume} volume
 */
export const gatewaysOf = (volume) => [
  ...new Set([...ownAttachments(volume), ...volume.exports].map(({ gateway }) => gateway)),
];

/** @param {Volume} volume */
export function attachmentsCard(volume) {
  const holders = [
    ...gatewaysOf(volume).map((gateway) => holder(volume, gateway)),
    ...(volume.hosts ?? []).map((order) => mappedHost(volume, order)),
  ];
  return card(
    "Attachments",
    actionButton(attach([volume]), "small"),
    holders.length ? holders : note("This volume is not attached. Attach it at a gateway to get its NBD address."),
  );
}

/** @type {(volume: Volume, gateway: string) => Leaf} */
function holder(volume, gateway) {
  const held = ownAttachments(volume).findLast((each) => each.gateway === gateway);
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
    held?.migration && note(`Migrating from ${held.migration.from} to ${held.migration.to}`),
    nbdUris.map((uri) => snippet(uri, "address")),
  );
}

/** @type {(volume: Volume, order: HostOrder) => Leaf} */
const mappedHost = (volume, { host, mode, namespace, paths, authenticated }) =>
  div(
    { class: "holder", key: `host ${host}` },
    header(
      div({ class: "row" }, strong(host), quiet(dotted(MODES[mode], "NVMe/TCP", authenticated && "authenticated"))),
      actionButton(detachHosts([{ volume, host }]), "small"),
    ),
    paths.map((path) =>
      div({ class: "row" }, path.gateway, pathState(path), quiet(dotted(connection(path), ...path.nvmeUris))),
    ),
    snippet(`/dev/disk/by-id/nvme-uuid.${namespace}`, "path"),
  );

/** @param {Attachment | undefined} held */
function stateOf(held) {
  if (held?.state !== "LIVE") {
    return badge("IDLE", held ? worded(held.state) : "Requested");
  }
  return held.expiresInMs ? badge("OK", "Live") : badge("WARN", "Not renewed");
}
