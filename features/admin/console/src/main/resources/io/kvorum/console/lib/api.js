import { Store } from "./store.js";

/** @import { Responses } from "./messages.js" */

/**
 * @typedef {object} CallOptions
 * @property {AbortSignal} [signal] cancels the call, which then throws the signal's reason
 * @property {number} [timeout] how long to wait for each response, in milliseconds
 * @property {string} [token] is sent instead of the session's token
 */

/**
 * `unreachable`: the member did not respond. `unavailable`: it responded, but cannot serve the call.
 *
 * @typedef {"unreachable" | "unavailable" | "timeout" | "unauthenticated" | "denied"
 *   | "not-found" | "out-of-range" | "overloaded" | "failed"} ErrorKind
 */

const DEFAULT_TIMEOUT_MILLIS = 10_000;

/** @type {Record<keyof Responses, string>} */
const PATHS = {
  Revisions: "kvorum/v1/revisions",
  Show: "kvorum/v1/show",
  List: "kvorum/v1/list",
  Search: "kvorum/v1/search",
  Leases: "kvorum/v1/leases",
  Locks: "kvorum/v1/locks",
  History: "kvorum/v1/history",
  Diff: "kvorum/v1/diff",
  Rollback: "kvorum/v1/rollback",
  HistoryUsage: "kvorum/v1/historyusage",
  Top: "kvorum/v1/top",
  Clients: "kvorum/v1/clients",
  Disconnect: "kvorum/v1/disconnect",
  Doctor: "kvorum/v1/doctor",
  Range: "v3/kv/range",
  DeleteRange: "v3/kv/deleterange",
  Txn: "v3/kv/txn",
  LeaseTimeToLive: "v3/lease/timetolive",
  LeaseRevoke: "v3/lease/revoke",
  AuthStatus: "v3/auth/status",
  Authenticate: "v3/auth/authenticate",
  UserList: "v3/auth/user/list",
  UserGet: "v3/auth/user/get",
  RoleList: "v3/auth/role/list",
  RoleGet: "v3/auth/role/get",
};

// All other methods ask the member to fail at once if it has no leader, rather than wait for one.
const WORKS_WITHOUT_LEADER = new Set(["Doctor", "Top", "Clients", "Disconnect"]);

/** @type {Record<number, ErrorKind>} */
const KINDS_BY_GRPC_CODE = {
  4: "timeout",
  5: "not-found",
  7: "denied",
  8: "overloaded",
  11: "out-of-range",
  14: "unavailable",
  16: "unauthenticated",
};

// etcd reports these failures of authentication as INVALID_ARGUMENT. Only the start of a message
// counts, because the rest may quote the request.
const BAD_CREDENTIALS =
  /^(etcdserver|auth): (user name is empty|revision of auth store is old|authentication failed)/;

export class ApiError extends Error {
  /**
   * @param {ErrorKind} kind
   * @param {string} message a sentence for the user
   */
  constructor(kind, message) {
    super(message);
    this.kind = kind;
  }

  /** Whether the call may succeed later. */
  get transient() {
    return this.outcomeUnknown || this.kind === "overloaded";
  }

  /** Whether a write that failed this way may have taken effect. */
  get outcomeUnknown() {
    return ["unreachable", "unavailable", "timeout"].includes(this.kind);
  }
}

/** The token that calls send, if any. */
export const token = new Store("");

/** The latest rejection of that token, or of its absence. */
export const rejection = new Store(/** @type {ApiError | undefined} */ (undefined));

/**
 * Makes a unary call.
 *
 * @template {keyof Responses} M
 * @param {M} method
 * @param {object} request
 * @param {CallOptions} [options]
 * @returns {Promise<Responses[M]>}
 */
export async function call(method, request = {}, options) {
  const [response] = await collect(method, request, options);
  return response;
}

/**
 * Returns all responses of a streaming call. The request must have a limit.
 *
 * @template {keyof Responses} M
 * @param {M} method
 * @param {object} request
 * @param {CallOptions} [options]
 */
export async function collect(method, request, options) {
  /** @type {Responses[M][]} */
  const responses = [];
  for await (const response of stream(method, request, options)) {
    responses.push(response);
  }
  return responses;
}

/**
 * Yields the responses of a call as they arrive. Leaving the loop cancels the call.
 *
 * @template {keyof Responses} M
 * @param {M} method
 * @param {object} request
 * @param {CallOptions} options
 * @returns {AsyncGenerator<Responses[M]>}
 */
export async function* stream(method, request, options = {}) {
  const { signal, timeout = DEFAULT_TIMEOUT_MILLIS, token: sentToken = token.value } = options;
  const connection = new AbortController();
  const expire = () => connection.abort(new ApiError("timeout", "The request timed out."));
  const aborted = AbortSignal.any(signal ? [signal, connection.signal] : [connection.signal]);
  let timer = setTimeout(expire, timeout);
  try {
    const response = await post(method, request, sentToken, aborted);
    if (!response.ok || !response.body) {
      throw await errorOfResponse(response);
    }
    for await (const line of lines(response.body)) {
      clearTimeout(timer);
      aborted.throwIfAborted();
      const message = JSON.parse(line);
      if (message.error) {
        throw errorOfStatus(message.error);
      }
      yield message.result ?? message;
      timer = setTimeout(expire, timeout);
    }
  } catch (error) {
    aborted.throwIfAborted();
    if (!(error instanceof ApiError)) {
      throw new ApiError("unreachable", "The member did not respond.");
    }
    if (error.kind === "unauthenticated" && sentToken === token.value) {
      rejection.set(error);
    }
    throw error;
  } finally {
    clearTimeout(timer);
    connection.abort();
  }
}

/**
 * @param {keyof Responses} method
 * @param {object} request
 * @param {string} authorization
 * @param {AbortSignal} signal
 */
function post(method, request, authorization, signal) {
  const headers = new Headers({ "Content-Type": "application/json" });
  if (authorization) {
    headers.set("Authorization", authorization);
  }
  if (!WORKS_WITHOUT_LEADER.has(method)) {
    headers.set("Grpc-Metadata-Hasleader", "true");
  }
  const body = JSON.stringify(request);
  return fetch(`../${PATHS[method]}`, { method: "POST", headers, body, signal });
}

/** @param {ReadableStream<Uint8Array<ArrayBuffer>>} body */
async function* lines(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let partial = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const complete = chunk.value.split("\n");
    complete[0] = partial + complete[0];
    partial = complete.pop() ?? "";
    yield* complete.filter((line) => line.trim());
  }
  if (partial.trim()) {
    yield partial;
  }
}

/** @param {Response} response */
async function errorOfResponse(response) {
  const text = await response.text();
  try {
    const body = JSON.parse(text);
    return errorOfStatus(body.error ?? body);
  } catch {
    // The response is not the gateway's. It may come from a load balancer.
    const kind = response.status >= 502 ? "unreachable" : "failed";
    return new ApiError(kind, `HTTP ${response.status}: ${text.slice(0, 300)}`);
  }
}

/** @param {{ code: number, message: string }} status */
function errorOfStatus({ code, message }) {
  const kind = BAD_CREDENTIALS.test(message) ? "unauthenticated" : KINDS_BY_GRPC_CODE[code];
  const text = message.replace(/^(etcdserver|kvorum): (mvcc: )?/, "").replace(/\.?$/, ".");
  return new ApiError(kind ?? "failed", text[0].toUpperCase() + text.slice(1));
}

/**
 * Returns an error of the API, and throws any other, which is a bug.
 *
 * @param {unknown} error
 */
export function asApiError(error) {
  if (error instanceof ApiError) {
    return error;
  }
  throw error;
}
