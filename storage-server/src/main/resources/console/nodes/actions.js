import { get, v1 } from "../api/http.js";
import { action } from "../forms/actions.js";
import { order, post } from "../forms/orders.js";
import { mirach } from "../text/shell.js";
import { readTime, writeTime } from "../text/written.js";

/** @import { Disk, StorageNode } from "../api/views.js" */
/** @import { Action, Order } from "../forms/form.js" */

/**
 * A form without fields.
 * @type {(text: string, title: string, about: string, only: Order, done: string) => Action}
 */
const duty = (text, title, about, only, done) =>
  action(text, "MAINTAIN", () => ({ title, verb: text, about, plan: () => ({ orders: [only], done }) }));

const DRAINING = "Its replicas move elsewhere while all volumes stay available. Then it can be removed.";
const STAYING = "It takes replicas again. Those that have moved stay where they are.";

/** @param {StorageNode} node */
export function nodeActions(node) {
  const { name } = node;
  const path = v1`/nodes/${name}/duty`;
  return [
    maintain(node),
    node.maintenanceLeftMs > 0 &&
      duty(
        "End maintenance",
        `End the maintenance of ${name}`,
        "The node can lead placement groups again. If it stays down, its replicas are rebuilt elsewhere.",
        order(mirach("node maintenance", [name], { end: true }), post(path, { maintenanceMs: 0 })),
        `Ended the maintenance of ${name}`,
      ),
    node.duty === "DRAINING"
      ? duty(
          "Stop draining",
          `Keep ${name} in service`,
          STAYING,
          order(mirach("node drain", [name], { cancel: true }), post(path, { state: "IN_SERVICE" })),
          `Kept ${name} in service`,
        )
      : duty(
          "Drain",
          `Drain ${name}`,
          DRAINING,
          order(mirach("node drain", [name], { "no-wait": true }), post(path, { state: "DRAINING" })),
          `Draining ${name}`,
        ),
  ];
}

/** @param {StorageNode} node */
const maintain = ({ name, maintenanceLeftMs }) =>
  action(maintenanceLeftMs ? "Extend maintenance" : "Start maintenance", "MAINTAIN", async () => {
    /** @type {{safe: boolean}} */
    const { safe } = await get(v1`/nodes/${name}/loss`);
    return {
      title: `Maintain ${name}`,
      verb: "Start maintenance",
      about:
        "The node transfers its PG leaderships, and its replicas are not rebuilt while it is down. Stop it once it leads no PG.",
      fields: [{ name: "duration", title: "Duration", initial: "1h", half: true }],
      plan({ duration }) {
        const maintenanceMs = readTime(duration);
        return {
          orders: [
            order(
              mirach("node maintenance", [name], { for: writeTime(maintenanceMs), force: !safe }),
              post(v1`/nodes/${name}/duty`, { maintenanceMs }),
            ),
          ],
          loss: !safe && {
            name,
            text: `Some placement groups have no quorum without ${name}. If you stop it now, their volumes become unavailable.`,
          },
          done: `Started the maintenance of ${name}`,
        };
      },
    };
  });

/** @param {Disk} disk */
export function diskActions({ node, id, path, draining }) {
  if (!id) {
    return [];
  }
  const disk = `disk ${path || id} of ${node}`;
  const only = order(
    mirach("disk drain", [node, id], { cancel: draining, "no-wait": !draining }),
    post(v1`/nodes/${node}/disks/${id}/duty`, { draining: !draining }),
  );
  return [
    draining
      ? duty("Stop draining", `Keep ${disk} in service`, STAYING, only, `Kept ${disk} in service`)
      : duty("Drain disk", `Drain ${disk}`, DRAINING, only, `Draining ${disk}`),
  ];
}
