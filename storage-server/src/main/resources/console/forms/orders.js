import { Failure, get, send, v1 } from "../api/http.js";

/** @import { Call } from "../api/http.js" */
/** @import { Volume } from "../api/views.js" */
/** @import { Order } from "./form.js" */

const AT_ONCE = 4;

/** @type {(path: string, body?: object, id?: number) => Call} */
export const post = (path, body, id) => ({ method: "POST", path, body, id });

/** @type {(path: string, id?: number) => Call} */
export const remove = (path, id) => ({ method: "DELETE", path, id });

/** @type {(volume: string, call: Call) => Call} */
export const destructive = (volume, call) => ({ ...call, destroys: volume });

/** @type {(command: string, ...calls: Call[]) => Order} */
export const order = (command, ...calls) => ({ command, calls });

/** @typedef {{order: Order, answer?: Record<string, string>, failure?: Failure}} Outcome */

/**
 * Sends each order once. One that fails does not hold the others up.
 * @param {Order[]} orders
 * @param {AbortSignal} stop after which no further order is begun
 * @param {(ended: number) => void} onProgress
 */
export async function carryOut(orders, stop, onProgress) {
  /** @type {Outcome[]} */
  const outcomes = [];
  // Orders about one volume go one after the other, since each changes its revision.
  /** @type {Map<string | Order, Order[]>} */
  const queues = new Map();
  for (const each of orders) {
    const subject = each.calls[0]?.destroys ?? each;
    queues.set(subject, [...(queues.get(subject) ?? []), each]);
  }
  const waiting = [...queues.values()];
  async function work() {
    for (let queue = waiting.shift(); queue; queue = waiting.shift()) {
      for (let next = queue.shift(); next && !stop.aborted; next = queue.shift()) {
        onProgress(outcomes.push(await outcomeOf(next)));
      }
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  return outcomes;
}

/**
 * A call that times out may wait on a stalled node. With the revision, it fails once anybody has used the volume.
 * @type {(call: Call) => Promise<Call>}
 */
async function withRevision(call) {
  if (!call.destroys) {
    return call;
  }
  /** @type {Volume} */
  const { revision } = await get(v1`/volumes/${call.destroys}`);
  const separator = call.path.includes("?") ? "&" : "?";
  return revision ? { ...call, path: `${call.path}${separator}revision=${encodeURIComponent(revision)}` } : call;
}

/** @type {(order: Order) => Promise<Outcome>} */
async function outcomeOf(order) {
  try {
    let answer;
    for (const call of order.calls) {
      answer = (await send(await withRevision(call))).view;
    }
    return { order, answer };
  } catch (thrown) {
    const failure = Failure.of(thrown);
    return failure.code === order.doneAlready ? { order } : { order, failure };
  }
}
