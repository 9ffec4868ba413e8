import { useLayoutEffect, useState } from "preact/hooks";
import { reloadAll } from "../api/poll.js";
import { go } from "../state/place.js";
import { announce, announceFailure } from "../ui/notice.js";
import { carryOut } from "./orders.js";

/** @import { Content } from "../ui/elements.js" */
/** @import { Plan } from "./form.js" */
/** @import { Outcome } from "./orders.js" */

/**
 * Sends a dialog's plan, and keeps what came of it. Sent again, it leaves out the orders that have succeeded.
 * @param {() => void} close
 * @param {() => void} [onChanged]
 */
export function useSending(close, onChanged) {
  const [progress, setProgress] = useState("");
  const [succeeded, setSucceeded] = useState(/** @type {string[]} */ ([]));
  const [failed, setFailed] = useState(/** @type {Outcome[]} */ ([]));
  const [result, setResult] = useState(/** @type {Content} */ (null));
  const [closing] = useState(() => new AbortController());
  useLayoutEffect(() => () => closing.abort(), []);

  /** @param {Plan} plan */
  const leftOf = (plan) => plan.orders.filter(({ command }) => !succeeded.includes(command));

  /** @param {Plan} plan */
  async function start(plan) {
    const orders = leftOf(plan);
    setFailed([]);
    setProgress("Working…");
    const outcomes = await carryOut(orders, closing.signal, (ended) => setProgress(`${ended} of ${orders.length}…`));
    const good = outcomes.filter(({ failure }) => !failure);
    const bad = outcomes.filter(({ failure }) => failure);
    setProgress("");
    if (good.length) {
      onChanged?.();
    }
    if (closing.signal.aborted) {
      if (bad.length) {
        announceFailure(bad[0].failure);
      } else {
        announce(good.length < orders.length ? `Stopped after ${good.length} of ${orders.length}` : plan.done);
      }
    } else if (bad.length) {
      setSucceeded([...succeeded, ...good.map((each) => each.order.command)]);
      setFailed(bad);
    } else if (plan.result) {
      setResult(plan.result(good[0].answer ?? {}));
    } else {
      close();
      announce(plan.done);
      if (plan.next) {
        go(plan.next);
      }
    }
    // After the next rendering: a page that is being left must not ask for what was just deleted.
    setTimeout(reloadAll);
  }

  return { start, leftOf, progress, succeeded: succeeded.length, failed, result };
}
