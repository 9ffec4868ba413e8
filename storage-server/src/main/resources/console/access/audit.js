import { useMemo } from "preact/hooks";
import { v1 } from "../api/http.js";
import { usePoll } from "../api/poll.js";
import { parameter, queryOf } from "../state/place.js";
import { worded } from "../text/words.js";
import { code, details, div, footer, span, strong, summary } from "../ui/elements.js";
import { choiceFilter, noMatch, textFilter } from "../ui/filters.js";
import { empty, facts, note, quiet } from "../ui/layout.js";
import { badge, moment } from "../ui/marks.js";
import { loaded } from "../ui/problems.js";
import { grid, turn } from "../ui/table.js";

/** @import { Polled } from "../api/poll.js" */
/** @import { AuditRecord, FoundRecords } from "../api/views.js" */
/** @import { PageProps } from "../frame/pages.js" */
/** @import { Column } from "../ui/table.js" */

const HOUR_MS = 3_600_000;

/** @param {PageProps} props */
export function AuditPage({ top }) {
  const hours = parseInt(parameter("hours"));
  const since = useMemo(() => Date.now() - hours * HOUR_MS, [parameter("hours")]);
  const filter = Object.fromEntries(["q", "actor", "refused", "before"].map((name) => [name, parameter(name)]));
  const query = queryOf({ ...filter, since });
  /** @type {Polled<FoundRecords>} */
  const found = usePoll(v1`/search/audit` + query, 10_000);
  return [
    top(),
    div(
      { class: "filters" },
      textFilter("q", "Search the log"),
      choiceFilter("refused", "Outcome", [
        ["", "Any outcome"],
        ["true", "Refused"],
      ]),
      choiceFilter("hours", "Time", [
        ["", "Any time"],
        ["1", "Last hour"],
        ["24", "Last 24 hours"],
        ["168", "Last 7 days"],
      ]),
      textFilter("actor", "User"),
    ),
    loaded(found, ({ records, next }) => {
      if (!records.length && !next) {
        return query ? noMatch() : empty("clock", "No records yet", "Every order and every refusal shows here.");
      }
      return div(
        { class: "card" },
        grid(records, ({ number }) => number, COLUMNS),
        (next || filter.before) &&
          footer(
            note("Newest first"),
            turn("Newest", !!filter.before && {}),
            turn("Older", !!next && { before: next }),
          ),
      );
    }),
  ];
}

/** @type {Column<AuditRecord>[]} */
const COLUMNS = [
  { title: "Time", look: "tight medium", cell: ({ event }) => quiet(moment(event.timeMs, true)) },
  {
    title: "Who",
    look: "actor",
    cell: ({ event }) =>
      div(
        { class: "named" },
        event.actor && strong(event.actor),
        quiet(event.role),
        span({ class: "quiet narrow" }, moment(event.timeMs)),
      ),
  },
  {
    title: "Request",
    look: "record",
    cell: ({ number, event }) =>
      details(
        summary(code(event.action)),
        facts({
          Record: String(number),
          Time: moment(event.timeMs, true),
          From: event.address,
          Project: event.project,
          Volumes: event.target,
          Outcome: event.outcome,
        }),
        note(code(event.detail)),
      ),
  },
  { title: "Volume", look: "wide", cell: ({ event }) => event.target },
  {
    title: "Outcome",
    look: "tight terse",
    cell: ({ event }) => (event.outcome === "OK" ? badge("OK", "Done") : badge("ERROR", worded(event.outcome))),
  },
];
