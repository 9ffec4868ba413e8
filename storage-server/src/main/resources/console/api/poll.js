import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Cell } from "../state/cell.js";
import { apiEvents, Failure, send } from "./http.js";

const OVERDUE_MS = 5000;
const RETRY_MS = 2000;
// A long answer is asked for less often, so that a page of a large cluster costs no more than one of a small cluster.
const BYTES_PER_MS = 6;

/**
 * @template T
 * @typedef {{view?: T, after?: string, failure?: Failure, old?: boolean}} Polled
 */

/** @typedef {{sinceMs: number, why: Failure}} Staleness */

/** @type {Map<object, Staleness>} */
const behind = new Map();

/**
 * Set while anything on the page could not be renewed.
 * @type {Cell<Staleness | undefined>}
 */
export const staleness = new Cell(undefined);

export const reloadAll = () => apiEvents.dispatchEvent(new Event("changed"));

/**
 * Keeps an answer of the API current while the page is visible. The last answer stays until the next one has come,
 * also when the path changes.
 * @template T
 * @param {string} path empty to ask nothing
 * @param {number} everyMs
 * @param {unknown} [cue] a change of it asks at once
 * @returns {Polled<T>}
 */
export function usePoll(path, everyMs, cue) {
  const [polled, setPolled] = useState(/** @type {Polled<T>} */ ({}));
  const last = useRef({ answeredMs: 0 }).current;

  useLayoutEffect(() => {
    let asking = new AbortController();
    let timer = 0;

    function stop() {
      asking.abort();
      clearTimeout(timer);
    }

    async function ask() {
      stop();
      if (!path || document.hidden) {
        return;
      }
      const { signal } = (asking = new AbortController());
      timer = setTimeout(() => {
        report(last, behind.get(last)?.why ?? Failure.of("the node is slow to answer"));
        setPolled((before) => ({ ...before, old: true }));
      }, OVERDUE_MS);
      const answer = await send({ method: "GET", path }, signal).catch(Failure.of);
      if (signal.aborted) {
        return;
      }
      clearTimeout(timer);
      if (!(answer instanceof Failure)) {
        last.answeredMs = Date.now();
        report(last);
        setPolled({ view: answer.view, after: answer.after });
        timer = setTimeout(ask, Math.max(everyMs, answer.length / BYTES_PER_MS));
        return;
      }
      report(last, answer.passing ? answer : undefined);
      setPolled(({ view }) => ({ view: answer.passing ? view : undefined, failure: answer, old: true }));
      // Other refusals would only repeat, and fill the audit log.
      if (answer.passing || answer.status === 401 || answer.status === 409) {
        timer = setTimeout(ask, RETRY_MS);
      }
    }

    if (!path) {
      // What is no longer asked for is not behind, and must not pass for current later.
      report(last);
      setPolled((before) => (before.view ? { ...before, old: true } : before));
    }
    ask();
    apiEvents.addEventListener("changed", ask);
    return () => {
      stop();
      apiEvents.removeEventListener("changed", ask);
    };
  }, [path, everyMs, cue]);

  useLayoutEffect(() => () => report(last), []);
  return polled;
}

/**
 * @param {{answeredMs: number}} poll
 * @param {Failure} [why] it is behind; left out if it is not
 */
function report(poll, why) {
  if (why && poll.answeredMs) {
    behind.set(poll, { sinceMs: poll.answeredMs, why });
  } else {
    behind.delete(poll);
  }
  staleness.set([...behind.values()].sort((one, other) => one.sinceMs - other.sinceMs)[0]);
}

document.addEventListener("visibilitychange", reloadAll);
