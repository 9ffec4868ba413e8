/**
 * @typedef {object} Call
 * @property {"GET" | "POST" | "DELETE"} method
 * @property {string} path relative, so that it holds under a proxy's path
 * @property {object} [body]
 * @property {number} [id] of the volume or snapshot that is meant; a successor of the same name is left alone
 * @property {string} [destroys] the volume whose data or users the call would harm if it arrived late
 */

/** What the API has refused, or that it has not answered. */
export class Failure extends Error {
  /**
   * @param {number} status 0 without an answer
   * @param {{code: string, detail: string, remedy: string}} view
   */
  constructor(status, view) {
    super(view.detail);
    this.status = status;
    this.code = view.code;
    this.remedy = view.remedy;
  }

  /** Whether it says nothing about what was asked for. */
  get passing() {
    return this.status === 0 || this.status === 429 || this.status >= 500;
  }

  /** @param {unknown} thrown */
  static of(thrown) {
    const detail = thrown instanceof Error ? thrown.message : String(thrown);
    return thrown instanceof Failure ? thrown : new Failure(0, { code: "", detail, remedy: "" });
  }
}

/** Fires "unauthenticated" when the session has ended, and "changed" when all pages should load again. */
export const apiEvents = new EventTarget();

/**
 * A path of the API, with each value as one segment or parameter.
 * @param {TemplateStringsArray} parts
 * @param {(string | number)[]} values
 */
export const v1 = (parts, ...values) => "v1" + String.raw(parts, ...values.map(encodeURIComponent));

/** @param {Call} call */
export const headersOf = (call) => ({
  ...(call.id !== undefined && { "If-Match": `"${call.id}"` }),
  ...(call.body && { "Content-Type": "application/json" }),
});

/**
 * @template T
 * @param {Call} call
 * @param {AbortSignal} [signal]
 * @returns {Promise<{view: T, length: number, after?: string}>} with the place of the next page; fails with a Failure
 */
export async function send(call, signal) {
  const limit = AbortSignal.timeout(call.method === "GET" ? 15_000 : 90_000);
  let answer, text, view;
  try {
    answer = await fetch(call.path, {
      method: call.method,
      headers: { ...headersOf(call), "Mirach-Console": "1" },
      body: JSON.stringify(call.body),
      cache: "no-store",
      signal: signal ? AbortSignal.any([signal, limit]) : limit,
    });
    text = await answer.text();
    view = text ? JSON.parse(text) : undefined;
  } catch {
    throw unanswered(call);
  }
  if (answer.ok) {
    const [, query] = /\?([^>]*)>/.exec(answer.headers.get("Link") ?? "") ?? [];
    return { view, length: text.length, after: new URLSearchParams(query).get("after") ?? undefined };
  }
  if (answer.status === 401 && call.path !== v1`/session`) {
    apiEvents.dispatchEvent(new Event("unauthenticated"));
  }
  // An error without a detail is a proxy's.
  throw typeof view?.detail === "string" ? new Failure(answer.status, view) : unanswered(call);
}

/** @param {Call} call */
function unanswered(call) {
  const remedy =
    call.method === "GET"
      ? "every other node serves this console too"
      : "the request may have succeeded; check before you retry";
  return new Failure(0, { code: "", detail: "the node does not answer", remedy });
}

/**
 * @template T
 * @param {string} path
 * @returns {Promise<T>}
 */
export const get = async (path) => (await send({ method: "GET", path })).view;
