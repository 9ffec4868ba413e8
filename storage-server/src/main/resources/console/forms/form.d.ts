import { Call } from "../api/http.js";
import { Permission } from "../api/views.js";
import { Content } from "../ui/elements.js";

/** A button or an entry of a menu. It is offered to those who have the permission. */
export type Action = { text: string; needs: Permission; form: () => Form | Promise<Form> };

/** A dialog. It shows and sends the same plan, so the commands in it cannot differ from what it does. */
export type Form = {
  title: string;
  /** On the button that sends it. */
  verb: string;
  about?: string;
  fields?: (Field | false)[];
  /** Throws an Error for what it cannot read. */
  plan: (values: Values) => Plan;
  /** Called when at least one order has succeeded. */
  onChanged?: () => void;
};

/** By the fields' names. A box is "on" if it is ticked, else empty. */
export type Values = Record<string, string>;

export type Field = {
  name: string;
  title: string;
  kind?: "box" | "lines";
  /** Each is a value and its text. */
  choices?: string[][];
  initial?: string;
  /** Makes the field required. Until it is filled in, this word stands for it in the commands. */
  needed?: string;
  example?: string;
  hint?: string;
  half?: boolean;
  when?: (values: Values) => boolean;
};

export type Plan = {
  orders: Order[];
  /** What will be lost, and the name that must be typed for it. */
  loss?: { text: string; name: string } | false;
  /** The calls that say what a change of retention would expire. */
  previews?: Call[] | false;
  /** The notice of success. */
  done: string;
  /** Where to go then. */
  next?: string;
  /** Keeps the dialog open with something of the answer, such as a token. */
  result?: (answer: Record<string, string>) => Content;
};

/** One command of the CLI, and its calls. Orders of one plan do not depend on each other. */
export type Order = {
  subject?: string;
  command: string;
  calls: Call[];
  /** The error code which says that nothing was left to do. */
  doneAlready?: string;
};
