import { h } from "preact";
import { may } from "../api/session.js";
import { Cell } from "../state/cell.js";
import { place } from "../state/place.js";
import { button, div } from "../ui/elements.js";
import { unseen } from "../ui/layout.js";
import { Menu } from "../ui/menu.js";
import { announceFailure } from "../ui/notice.js";

/** @import { Permission } from "../api/views.js" */
/** @import { Content, Leaf } from "../ui/elements.js" */
/** @import { Column } from "../ui/table.js" */
/** @import { Action, Form } from "./form.js" */

/** @type {Cell<Form | undefined>} */
export const openForm = new Cell(undefined);

/** @type {(text: string, needs: Permission, form: Action["form"]) => Action} */
export const action = (text, needs, form) => ({ text, needs, form });

/** @param {Action} chosen */
async function begin(chosen) {
  const { path } = place.value;
  try {
    const form = await chosen.form();
    if (path === place.value.path && !openForm.value) {
      openForm.set(form);
    }
  } catch (thrown) {
    announceFailure(thrown);
  }
}

/** @type {(offered: Action, look?: "primary" | "small") => Leaf} */
export const actionButton = (offered, look) =>
  may(offered.needs) && button({ class: look, onClick: () => begin(offered) }, offered.text);

/** @type {(subject: string, actions: (Action | false)[]) => Leaf} */
export function actionMenu(subject, actions) {
  const offered = actions.filter((each) => each !== false).filter((each) => may(each.needs));
  return (
    offered.length > 0 &&
    h(Menu, {
      title: `Actions for ${subject}`,
      items: offered.map((each) => ({ text: each.text, run: () => begin(each) })),
    })
  );
}

/**
 * @template Row
 * @param {(row: Row) => Content} cell
 * @returns {Column<Row>}
 */
export const actionColumn = (cell) => ({
  title: unseen("Actions"),
  look: "tight actions",
  cell: (row) => div(cell(row)),
});
