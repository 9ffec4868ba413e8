import { usePoll } from "../api/poll.js";
import { parameter, queryOf } from "../state/place.js";
import { div, footer } from "../ui/elements.js";
import { noMatch, textFilter } from "../ui/filters.js";
import { note } from "../ui/layout.js";
import { loaded } from "../ui/problems.js";
import { grid, PAGE_ROWS, turn } from "../ui/table.js";

/** @import { Polled } from "../api/poll.js" */
/** @import { Leaf } from "../ui/elements.js" */
/** @import { Column } from "../ui/table.js" */

/**
 * A list that the node searches, and pages by its header Link.
 * @template Row
 * @param {string} path
 * @param {(row: Row) => string | number} keyOf
 * @param {Column<Row>[]} columns
 * @param {Leaf} none stands for the list while it has no entries
 */
export function useList(path, keyOf, columns, none) {
  const [q, after] = ["q", "after"].map(parameter);
  /** @type {Polled<Row[]>} */
  const polled = usePoll(path + queryOf({ q, after, limit: PAGE_ROWS }), 3000);
  const turns =
    (after || polled.after) &&
    footer(
      note(`${PAGE_ROWS} on each page`),
      turn("First", !!after && {}),
      turn("Next", !!polled.after && { after: polled.after }),
    );
  return div(
    { class: "stack" },
    div({ class: "filters" }, textFilter("q", "Search by volume")),
    loaded(polled, (rows) =>
      rows.length ? div({ class: "card" }, grid(rows, keyOf, columns), turns) : q || after ? noMatch() : none,
    ),
  );
}
