import { get, v1 } from "../../api/http.js";
import { action } from "../../forms/actions.js";
import { destructive, order, remove } from "../../forms/orders.js";
import { queryOf } from "../../state/place.js";
import { mirach } from "../../text/shell.js";
import { plural } from "../../text/units.js";
import { someOf, wordsOf } from "../../text/words.js";
import { called, change, naming, ordersFor } from "./targets.js";

/** @import { AnyVolume, Gateway } from "../../api/views.js" */

export const MODES = { READ_WRITE: "Read and write", READ_ONLY: "Read only", SHARED: "Shared" };

async function gatewayChoices() {
  /** @type {Gateway[]} */
  const gateways = await get(v1`/gateways`);
  return [
    ...gateways.filter(({ state }) => state === "UP").map(({ name }) => [name, name]),
    ...gateways.filter(({ state }) => state !== "UP").map(({ name }) => [name, `${name} (down)`]),
  ];
}

/** @param {AnyVolume[]} volumes */
export const attach = (volumes) =>
  action("Attach", "CHANGE_VOLUMES", async () => ({
    title: `Attach ${called(volumes)}`,
    verb: "Attach",
    about: naming(volumes, "The gateway then exports the volume over NBD."),
    fields: [
      { name: "gateway", title: "Gateway", choices: await gatewayChoices(), half: true },
      { name: "mode", title: "Mode", choices: Object.entries(MODES), half: true },
      { name: "owner", title: "Only for this user of its host", example: "Optional", half: true },
      { name: "clients", title: "Only for these TLS clients", example: "Optional", half: true },
    ],
    plan({ gateway, mode, owner, clients }) {
      if (!gateway) {
        throw new Error("There is no gateway that you may use. An administrator can add one");
      }
      const to = wordsOf(clients);
      const audience = owner || to.length ? { owner: owner || undefined, clients: to } : undefined;
      const options = { gateway, "read-only": mode === "READ_ONLY", shared: mode === "SHARED", owner, to };
      return {
        orders: ordersFor(volumes, (volume) =>
          order(
            mirach("attach", [volume.name], options),
            change(volume, "export?wait=30s", { gateway, mode, audience }),
          ),
        ),
        done: `Attached ${called(volumes)} at ${gateway}`,
      };
    },
  }));

/** @param {{volume: AnyVolume, gateway: string, ordered: boolean}[]} held */
export function detach(held) {
  const volumes = [...new Set(held.map(({ volume }) => volume))];
  return action("Detach", "CHANGE_VOLUMES", () => ({
    title: `Detach ${called(volumes)}`,
    verb: "Detach",
    about: naming(
      volumes,
      `Stop the guests at ${someOf([...new Set(held.map(({ gateway }) => gateway))])} first: they lose their disk.`,
    ),
    fields: [
      {
        name: "force",
        title: "Force",
        kind: "box",
        hint: "Does not wait for the gateway. Use this if it is down or hung.",
      },
    ],
    plan: ({ force }) => ({
      orders: held.map(({ volume, gateway, ordered }) => {
        const withdraw = remove(
          v1`/volumes/${volume.name}/export` + queryOf({ gateway, wait: !force && "30s" }),
          volume.id,
        );
        const end = change(volume, "detach", { force: !!force, gateway });
        return {
          subject: volume.name,
          command: mirach("detach", [volume.name], { gateway, force: !!force }),
          calls: (!ordered ? [end] : force ? [withdraw, end] : [withdraw]).map((call) =>
            destructive(volume.name, call),
          ),
          doneAlready: "NOT_ATTACHED",
        };
      }),
      loss: !!force && {
        name: called(volumes),
        text: "The gateway is fenced. Running guests get I/O errors, and what they have not written yet will be lost.",
      },
      done: `Detached ${called(volumes)}`,
    }),
  }));
}

/** @param {{volume: AnyVolume, host: string}[]} mapped */
export function detachHosts(mapped) {
  const volumes = [...new Set(mapped.map(({ volume }) => volume))];
  const hosts = [...new Set(mapped.map(({ host }) => host))];
  return action(hosts.length === 1 ? "Detach host" : "Detach hosts", "CHANGE_VOLUMES", () => ({
    title: `Detach ${called(volumes)} from ${plural(hosts.length, "host")}`,
    verb: "Detach",
    about: naming(volumes, `This does not ask ${someOf(hosts, 2)}. On a host that runs, prefer “mirach unmap”.`),
    fields: [],
    plan: () => ({
      orders: mapped.map(({ volume, host }) => ({
        subject: volume.name,
        ...order(
          mirach("detach", [volume.name], { host }),
          destructive(volume.name, remove(v1`/volumes/${volume.name}/hosts/${host}`, volume.id)),
        ),
      })),
      loss: {
        name: called(volumes),
        text: "The host is fenced on all its paths. What it has not written yet will be lost.",
      },
      done: `Detached ${called(volumes)} from ${plural(hosts.length, "host")}`,
    }),
  }));
}
