// Single sign-on: the authorization code flow with PKCE. The cluster talks to the provider; this tab keeps the login's secret.

import { Failure, get, send, v1 } from "./http.js";

/** @import { SsoLogin, SsoOffer, SsoToken } from "./views.js" */

const KEY = "mirach-sso";
const redirectUri = location.origin + location.pathname;

export const offersSso = async () => /** @type {SsoOffer} */ (await get(v1`/sso/login`)).offered;

/** Leaves for the provider's login page. */
export async function beginSso() {
  /** @type {{view: SsoLogin}} */
  const { view } = await send({ method: "POST", path: v1`/sso/login`, body: { redirectUri } });
  const back = location.hash.startsWith("#/login") ? "" : location.hash;
  sessionStorage.setItem(KEY, JSON.stringify({ state: view.state, verifier: view.verifier, back }));
  location.assign(view.url);
}

/** Whether the provider has just sent the browser back. */
export const isBackFromSso = () => new URLSearchParams(location.search).has("state");

/** Takes the provider's answer out of the address, and exchanges it. Returns the token, and the view that the user had left. */
export async function finishSso() {
  const answer = new URLSearchParams(location.search);
  history.replaceState(null, "", redirectUri);
  const begun = JSON.parse(sessionStorage.getItem(KEY) ?? "null");
  // Otherwise another site could log this browser in as somebody else.
  if (begun?.state !== answer.get("state")) {
    throw refused("this tab has not begun that login");
  }
  sessionStorage.removeItem(KEY);
  const code = answer.get("code");
  if (!code) {
    throw refused(
      `the identity provider refuses this login: ${answer.get("error_description") ?? answer.get("error")}`,
    );
  }
  /** @type {{view: SsoToken}} */
  const { view } = await send({
    method: "POST",
    path: v1`/sso/token`,
    body: { verifier: begun.verifier, code, redirectUri },
  });
  return { token: view.token ?? "", back: String(begun.back) };
}

/** @param {string} detail */
const refused = (detail) => new Failure(401, { code: "UNAUTHENTICATED", detail, remedy: "log in again" });
