import { get, v1 } from "../../api/http.js";
import { post } from "../../forms/orders.js";
import { someOf } from "../../text/words.js";

/** @import { Call } from "../../api/http.js" */
/** @import { AnyVolume, Pool, Project } from "../../api/views.js" */
/** @import { Field, Order } from "../../forms/form.js" */

/** @param {AnyVolume[]} volumes */
export const called = (volumes) => (volumes.length === 1 ? volumes[0].name : `${volumes.length} volumes`);

/**
 * Names the volumes before the text, if the title cannot.
 * @type {(volumes: AnyVolume[], text: string) => string}
 */
export const naming = (volumes, text) =>
  (volumes.length > 1 ? `For ${someOf(volumes.map(({ name }) => name))}. ` : "") + text;

/**
 * Changes this very volume, and no successor of its name.
 * @type {(volume: AnyVolume, route: string, body?: object) => Call}
 */
export const change = (volume, route, body) => post(v1`/volumes/${volume.name}/` + route, body, volume.id);

/** @type {(volumes: AnyVolume[], orderOf: (volume: AnyVolume) => Order) => Order[]} */
export const ordersFor = (volumes, orderOf) => volumes.map((volume) => ({ subject: volume.name, ...orderOf(volume) }));

/** @type {Field} */
export const NAME_FIELD = {
  name: "name",
  title: "Name",
  needed: "NAME",
  hint: "Lower-case letters, digits, dots, dashes and underscores.",
};

/** Empty while there is nothing to choose. */
export async function poolNames() {
  /** @type {Pool[]} */
  const pools = await get(v1`/pools`);
  return pools.length > 1 ? pools.map(({ name }) => name) : [];
}

export async function projectChoices() {
  /** @type {Project[]} */
  const projects = await get(v1`/projects`);
  return projects.map(({ name }) => [name, name]);
}
