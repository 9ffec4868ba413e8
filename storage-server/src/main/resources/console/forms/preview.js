import { useLayoutEffect, useState } from "preact/hooks";
import { Failure, send } from "../api/http.js";
import { count, localTime } from "../text/units.js";
import { someOf } from "../text/words.js";
import { writeTime } from "../text/written.js";
import { div, p } from "../ui/elements.js";
import { note } from "../ui/layout.js";

/** @import { Call } from "../api/http.js" */
/** @import { Expiring, RetentionGrace, SchedulePreview } from "../api/views.js" */

const TYPING_MS = 300;
const SHOWN = 10;

/**
 * What a change of retention would expire, as the cluster sees it.
 * @param {{calls: Call[]}} props
 */
export function Preview({ calls }) {
  const [lines, setLines] = useState(/** @type {string[]} */ ([]));
  const asked = JSON.stringify(calls);
  useLayoutEffect(() => {
    const stop = new AbortController();
    setLines(["Checking what would expire…"]);
    const timer = setTimeout(async () => {
      const found = await costsOf(JSON.parse(asked), stop.signal);
      if (!stop.signal.aborted) {
        setLines(found);
      }
    }, TYPING_MS);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [asked]);
  return div(
    { "aria-live": "polite" },
    lines.map((line) => p(line)),
  );
}

/** @type {(calls: Call[], signal: AbortSignal) => Promise<string[]>} */
async function costsOf(calls, signal) {
  /** @type {SchedulePreview[]} */
  const all = [];
  try {
    for (const call of calls) {
      all.push((await send(call, signal)).view);
    }
  } catch (thrown) {
    return [`Cannot tell what would expire: ${Failure.of(thrown).message}`];
  }
  const expiring = all.flatMap((each) => each.expiring);
  const separated = all.flatMap((each) => each.separated);
  const unscheduled = all.flatMap((each) => each.unscheduled);
  const ends = all.flatMap((each) => each.graceUntilMs ?? []);
  return [
    separated.length > 0 && `This splits the consistency group of ${someOf(separated)}.`,
    unscheduled.length > 0 && `This ends the chains of ${someOf(unscheduled)}.`,
    ...expiring.slice(0, SHOWN).map((each) => `${each.volume}: ${expiringText(each)}`),
    expiring.length > SHOWN && `In all, ${count(expiring.length)} volumes are affected.`,
    !expiring.length && "Nothing expires now because of this change.",
    ends.length
      ? `To undo it, set the previous rules again before ${localTime(Math.min(...ends))}.`
      : expiring.length > 0 && "There is no grace period.",
  ].filter((line) => line !== false);
}

/** @param {Expiring} some */
export const expiringText = (some) =>
  `${count(some.count)} of ${count(some.total)} will expire, taken ${localTime(some.oldestMs)} to ${localTime(some.newestMs)}.`;

/** @param {RetentionGrace | null | undefined} grace */
export const graceNotes = (grace) =>
  grace?.previous.map(({ rules, untilMs }) => {
    const written = rules.map(({ everyMs, keepMs }) => `every ${writeTime(everyMs)} keep ${writeTime(keepMs)}`);
    return note(`Grace period until ${localTime(untilMs)}: ${written.join(", ") || "keep all"}`);
  });
