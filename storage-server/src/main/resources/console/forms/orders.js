import { Failure, send } from "../api/http.js";

/** @import { Call } from "../api/http.js" */
/** @import { Order } from "./form.js" */

const AT_ONCE = 4;

/** @type {(path: string, body?: object, id?: number) => Call} */
export const post = (path, body, id) => ({ method: "POST", path, body, id });

/** @type {(path: string, id?: number) => Call} */
export const remove = (path, id) => ({ method: "DELETE", path, id });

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
  const waiting = [...orders];
  async function work() {
    for (let next = waiting.shift(); next && !stop.aborted; next = waiting.shift()) {
      onProgress(outcomes.push(await outcomeOf(next)));
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  return outcomes;
}

/** @type {(order: Order) => Promise<Outcome>} */
async function outcomeOf(order) {
  try {
    let answer;
    for (const call of order.calls) {
      answer = (await send(call)).view;
    }
    return { order, answer };
  } catch (thrown) {
    const failure = Failure.of(thrown);
    return failure.code === order.doneAlready ? { order } : { order, failure };
  }
}
