import { useLayoutEffect, useState } from "preact/hooks";
import { Failure } from "../api/http.js";
import { askSession, isOpen, logIn, session } from "../api/session.js";
import { beginSso, finishSso, isBackFromSso, offersSso } from "../api/sso.js";
import { useCell } from "../state/cell.js";
import { place, redirect } from "../state/place.js";
import { a, button, form, h1, input, label, main, p } from "../ui/elements.js";
import { brand } from "../ui/icons.js";
import { refusal } from "../ui/problems.js";
import { snippet } from "../ui/snippet.js";

/** Finds out who the caller is: by the session's cookie, a link's code, single sign-on, or a token. */
export function LoginPage() {
  const caller = useCell(session);
  const { path, query } = useCell(place);
  const [token, setToken] = useState("");
  const [failure, setFailure] = useState(/** @type {Failure | null} */ (null));
  const [sso, setSso] = useState(false);
  const linkCode = path === "/login" && query.get("code");

  /** @param {unknown} thrown */
  async function fail(thrown) {
    setFailure(Failure.of(thrown));
    // A failed login leaves an earlier session as it is.
    await askSession().catch(() => {});
  }

  /** @type {(proof: Parameters<typeof logIn>[0], view?: string) => Promise<void>} */
  async function enter(proof, view) {
    try {
      await logIn(proof);
      if (place.value.path === "/login") {
        redirect(view || "#/");
      }
    } catch (thrown) {
      await fail(thrown);
    }
  }

  useLayoutEffect(() => {
    document.title = "Mirach";
    if (isBackFromSso()) {
      finishSso().then(({ token, back }) => enter({ token }, back), fail);
      redirect("#/login");
    } else if (!caller && !linkCode) {
      askSession().catch((thrown) => setFailure(Failure.of(thrown)));
    }
  }, []);
  useLayoutEffect(() => {
    // Without a metadata leader, the other ways still work.
    if (caller) {
      offersSso().then(setSso, () => {});
    }
  }, [Boolean(caller)]);
  useLayoutEffect(() => {
    if (linkCode) {
      redirect("#/login");
      enter({ code: linkCode });
    }
  }, [linkCode]);

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    enter({ token: token.trim() });
  }

  return (
    (caller || failure) &&
    main(
      { class: "login" },
      brand(),
      form(
        { class: "card", onSubmit: submit },
        h1("Log in"),
        failure && refusal(failure),
        sso && [
          button(
            { type: "button", class: "primary", onClick: () => beginSso().catch(fail) },
            "Log in with single sign-on",
          ),
          p({ class: "note or" }, "or use a link"),
        ],
        p(
          { class: "quiet" },
          "Run this as root on a node or where the CLI is logged in, and open the link that it prints. The link works once, for a minute.",
        ),
        snippet("mirach console"),
        p({ class: "note or" }, "or paste a token"),
        label(
          { class: "field" },
          "Token",
          input({
            type: "password",
            required: true,
            autocomplete: "off",
            value: token,
            onInput: (event) => setToken(event.currentTarget.value),
          }),
        ),
        button({ type: "submit", class: sso ? undefined : "primary" }, "Log in"),
        caller &&
          caller.role !== "stranger" &&
          a({ class: "button", href: "#/" }, isOpen() ? "Continue without a login" : `Continue as ${caller.name}`),
      ),
    )
  );
}
