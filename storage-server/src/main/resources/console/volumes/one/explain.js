import { v1 } from "../../api/http.js";
import { usePoll } from "../../api/poll.js";
import { may } from "../../api/session.js";
import { iops, latency, percent, size, timeOfDay } from "../../text/units.js";
import { dotted, someOf, worded } from "../../text/words.js";
import { div, h3, header, span } from "../../ui/elements.js";
import { card, note, quiet } from "../../ui/layout.js";
import { chip, widthOf } from "../../ui/marks.js";
import { loaded } from "../../ui/problems.js";
import { grid } from "../../ui/table.js";

/** @import { Polled } from "../../api/poll.js" */
/** @import { Explanation, TimeSpent } from "../../api/views.js" */
/** @import { Leaf } from "../../ui/elements.js" */

// In the order in which a write passes them.
const STAGES = {
  queue: "waits for its log entry",
  sync: "the leader syncs its disk",
  log: "a quorum stores it",
  apply: "goes into the store",
  other: "checksums, fair shares",
};
const READERS_SHOWN = 5;

/**
 * `mirach explain` as a picture.
 * @param {{name: string}} props
 */
export function ExplainCard({ name }) {
  /** @type {Polled<Explanation>} */
  const explanation = usePoll(v1`/volumes/${name}/explain`, 10_000);
  return card(
    "Latency breakdown",
    note("Last 10 s, in the nodes"),
    loaded(explanation, ({ writes, reads, hints, missing, slowRequests }) => [
      writes.perSecond > 0 && waterfall("A write", writes, stagesOf(writes), true),
      reads.perSecond > 0 && waterfall("A read", reads, readersOf(reads), false),
      writes.perSecond || reads.perSecond
        ? hints.map((hint) => note(chip("Hint"), " ", hint))
        : note("Nothing was read or written. Under load, this shows which stage takes the time."),
      writes.perSecond > 0 &&
        writes.shared &&
        note("The stages are the average of all writes to the same disks, including those of any other volumes."),
      writes.perSecond > 0 &&
        may("OBSERVE") &&
        note("“mirach explain” adds the stages of the gateway and the network."),
      missing.length > 0 && note(`Without the part of ${someOf(missing)}, which did not answer.`),
      slowRequests.length > 0 && slowList(slowRequests),
    ]),
  );
}

/** @type {(requests: Explanation["slowRequests"]) => Leaf} */
const slowList = (requests) =>
  div(
    h3("Requests that took over a second"),
    grid(requests, ({ gateway, request }) => `${gateway} ${request.endedAtMs}`, [
      { title: "Ended", cell: ({ request }) => timeOfDay(request.endedAtMs) },
      { title: "Request", cell: ({ request }) => `${request.operation} of ${size(request.bytes)}` },
      { title: "Gateway", cell: ({ gateway }) => gateway, look: "wide" },
      { title: "Took", cell: ({ request }) => latency(request.tookMs) },
      { title: "Where it waited", cell: ({ waited }) => waited },
    ]),
  );

/** @typedef {{title: string, about: string, places: TimeSpent["places"]}} Step */

/** @type {(spent: TimeSpent) => Step[]} */
const stagesOf = ({ places }) =>
  Object.entries(STAGES)
    .map(([stage, about]) => ({ title: worded(stage), about, places: places.filter((each) => each.stage === stage) }))
    .filter((step) => step.places.length);

/** @type {(spent: TimeSpent) => Step[]} */
const readersOf = ({ places }) =>
  places
    .filter(({ node }) => node)
    .slice(0, READERS_SHOWN)
    .map((each) => ({ title: each.node, about: "", places: [each] }));

/** @type {(subject: string, spent: TimeSpent, steps: Step[], inTurn: boolean) => Leaf} */
function waterfall(subject, spent, steps, inTurn) {
  const shares = steps.map(({ places }) => places.reduce((sum, { share }) => sum + share, 0));
  const [largest] = spent.places;
  return div(
    { class: "waterfall" },
    header(
      h3(`${subject} takes ${latency(spent.meanMs)}`),
      note(dotted(`p99 ${latency(spent.p99Ms)}`, `${iops(spent.perSecond)}/s`)),
    ),
    steps.map(({ title, about, places }, at) =>
      div(
        span(title),
        note(about),
        div(
          { class: "track" },
          span({ style: { width: widthOf(shares.slice(0, inTurn ? at : 0).reduce((sum, share) => sum + share, 0)) } }),
          places.map(({ node, dir, share }) =>
            span({ title: dotted(node, dir, percent(share)), style: { width: widthOf(share) } }),
          ),
        ),
        span(latency(shares[at] * spent.meanMs)),
        quiet(percent(shares[at])),
      ),
    ),
    largest?.dir &&
      largest.stage &&
      note(
        `Each stripe is a disk. The widest, ${percent(largest.share)}, is ${largest.stage} on ${largest.node} (${largest.dir}).`,
      ),
  );
}
