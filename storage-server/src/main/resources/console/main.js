import { h, render } from "preact";
import { session } from "./api/session.js";
import { Frame } from "./frame/frame.js";
import { LoginPage } from "./frame/login.js";
import { useCell } from "./state/cell.js";
import { place } from "./state/place.js";

function Console() {
  const caller = useCell(session);
  const { path } = useCell(place);
  if (!caller || caller.role === "stranger" || path === "/login") {
    return h(LoginPage, {});
  }
  // By the key, nothing that one user has loaded is left for the next.
  return h(Frame, { caller, key: [caller.name, caller.role, ...caller.projects].join() });
}

document.body.replaceChildren();
render(h(Console, {}), document.body);
