import { expiringText, graceNotes } from "../forms/preview.js";
import { volumeHref } from "../state/place.js";
import { age, size } from "../text/units.js";
import { dotted, sentence, worded } from "../text/words.js";
import { writeTime } from "../text/written.js";
import { a, div, p } from "../ui/elements.js";
import { note, quiet } from "../ui/layout.js";
import { badge, meter, moment } from "../ui/marks.js";
import { remedy } from "../ui/problems.js";

/** @import { BackupRule, Chain, Job, Restore, Standby } from "../api/views.js" */
/** @import { Leaf } from "../ui/elements.js" */

/** @param {{volume: string}} row */
export const volumeLink = ({ volume }) => a({ href: volumeHref(volume) }, volume);

/** @param {{takenAtMs: number} | null | undefined} backup */
export const taken = (backup) => (backup ? moment(backup.takenAtMs, true) : quiet("None yet"));

/** @param {BackupRule} rule */
export const writeRule = ({ everyMs, keepMs, lock }) =>
  `every ${writeTime(everyMs)} keep ${writeTime(keepMs)}${lock ? " lock" : ""}`;

/** @param {Chain} chain */
export const rulesOf = ({ rules, policies, grace, expiring, keepDeletedMs, expiresFromMs }) =>
  div(
    rules.map((rule) => p(writeRule(rule))),
    !!policies?.length && note(`Policy ${policies.join(", ")}`),
    graceNotes(grace),
    expiring && note(expiringText(expiring)),
    expiresFromMs
      ? p("Deleted; backups expire from ", moment(expiresFromMs))
      : !!keepDeletedMs && p(`Deleted; backups stay for ${writeTime(keepDeletedMs)} after the trash`),
  );

/** @type {(state: Leaf, job: Job) => Leaf} */
const withJob = (state, { progress, problem }) =>
  div(
    { class: "job" },
    div(state),
    !!progress?.totalBytes && [
      meter(progress.doneBytes / progress.totalBytes),
      note(
        dotted(
          `${size(progress.doneBytes)} of ${size(progress.totalBytes)}`,
          progress.leftMs != null && `${age(progress.leftMs)} left`,
        ),
      ),
    ],
    problem && [note(sentence(problem.message)), remedy(problem.remedy)],
  );

/** @param {Chain} chain */
export function chainState(chain) {
  const problem = chain.problem ?? chain.upkeepProblem;
  const scheduled = chain.state === "SCHEDULED";
  const fault =
    (scheduled && chain.successor && "Split brain") ||
    (chain.newest?.damaged && "Damaged") ||
    (problem && "Failing") ||
    (chain.late && "Late") ||
    (chain.damaged?.length > 0 && `${chain.damaged.length} damaged`);
  const usual = badge(scheduled && chain.newest ? "OK" : "IDLE", chain.backingUp ? "Backing up" : worded(chain.state));
  return withJob(fault ? badge("WARN", fault) : usual, { ...chain, problem });
}

/** @param {Restore} restore */
export function restoreState(restore) {
  const running = restore.problem ? badge("WARN", "Retrying") : badge("IDLE", "Restoring");
  return withJob(
    { RUNNING: running, DONE: badge("OK", "Done"), FAILED: badge("ERROR", "Failed") }[restore.state],
    restore,
  );
}

/** @param {Standby} standby */
export function standbyState(standby) {
  const { state, problem, late, volumes } = standby;
  const fault = (state === "SUSPENDED" && "Suspended") || (problem && "Failing") || (late && "Late");
  return withJob(fault ? badge("WARN", fault) : badge(volumes[0].holds ? "OK" : "IDLE", worded(state)), standby);
}
