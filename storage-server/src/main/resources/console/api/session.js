import { Cell } from "../state/cell.js";
import { apiEvents, get, send, v1 } from "./http.js";

/** @import { Permission, Session } from "./views.js" */

/**
 * Who uses the console; empty until the node has said so.
 * @type {Cell<Session | undefined>}
 */
export const session = new Cell(undefined);

/**
 * Decides only what is offered. The nodes decide what is allowed.
 * @param {Permission} permission
 */
export const may = (permission) => session.value?.permissions.includes(permission) ?? false;

/** The one project of a tenant; empty for everybody else. */
export const ownProject = () => session.value?.projects[0] ?? "";

/** Whether the cluster serves this caller without a login. */
export const isOpen = () => session.value?.role === "anyone";

// A late answer must not undo a login, or the answer to a later question.
let turn = 0;

export async function askSession() {
  const mine = ++turn;
  const caller = await get(v1`/session`);
  if (mine === turn) {
    session.set(caller);
  }
}

/** @param {{token: string} | {code: string}} proof */
export async function logIn(proof) {
  const { view } = await send({ method: "POST", path: v1`/session`, body: proof });
  turn++;
  session.set(view);
}

export async function logOut() {
  await send({ method: "DELETE", path: v1`/session` });
  await askSession();
}

apiEvents.addEventListener("unauthenticated", () => askSession().catch(() => session.set(undefined)));

/** All tabs share the cookie, so another may have logged in as somebody else. */
function askAgain() {
  if (session.value && !document.hidden) {
    // The page's polls say so if the node does not answer.
    askSession().catch(() => {});
  }
}

document.addEventListener("visibilitychange", askAgain);
addEventListener("focus", askAgain);
