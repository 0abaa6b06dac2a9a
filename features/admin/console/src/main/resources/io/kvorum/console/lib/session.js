import { asApiError, call, rejection, token } from "./api.js";
import { Store } from "./store.js";

/**
 * Who is using the console.
 *
 * - `starting`: it is not known yet whether auth is enabled.
 * - `anonymous`: auth is disabled, or appears to be.
 * - `signed-out`: auth is enabled, and there is no valid token.
 * - `signed-in`: the user has a token.
 * - `password-only`: the member accepted a password, but cannot issue a token without a quorum.
 * - `proxied`: `kvorum console` serves the page, and calls the cluster with its own credentials.
 * - `proxy-rejected`: `kvorum console` rejected the page's token, or the cluster its credentials.
 *
 * @typedef {object} Session
 * @property {"starting" | "anonymous" | "signed-out" | "signed-in" | "password-only" | "proxied"
 *   | "proxy-rejected"} state
 * @property {string} [user]
 * @property {boolean} [unprivileged] the user is known to lack the root role
 * @property {string} [reason] why the previous session ended
 */

const STORAGE_KEY = "kvorum.session";

/**
 * A duplicated or restored tab has a copy of the token, and the cluster cannot revoke one. Signing
 * out therefore changes this item in the local storage, which all tabs share, and a stored session
 * counts only while the item has the value that it had at the start of that session.
 */
const SIGN_OUT_KEY = "kvorum.signed-out";

const QUORUM_TIMEOUT_MILLIS = 5000;

export const session = new Store(/** @type {Session} */ ({ state: "starting" }));

/**
 * Set in the state `password-only`, and never stored.
 *
 * @type {{ name: string, password: string } | undefined}
 */
let pendingLogin;

/**
 * The value of `SIGN_OUT_KEY` at the start of the session.
 *
 * @type {string | null}
 */
let latestSignOut = null;

/** Resumes the tab's session, or finds out whether it needs one. */
export async function startSession() {
  rejection.subscribe((error) => endRejectedSession(error?.message));
  addEventListener("hashchange", adoptProxyToken);
  addEventListener("storage", followSignOut);
  addEventListener("pageshow", followSignOut); // A page in the back-forward cache gets no events.
  if (await adoptProxyToken()) {
    return;
  }
  const stored = JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? "null");
  if (stored) {
    enter(stored.session, stored.token, stored.latestSignOut);
    followSignOut();
    return;
  }
  try {
    const { enabled } = await call("AuthStatus", {}, { timeout: QUORUM_TIMEOUT_MILLIS });
    enter({ state: enabled ? "signed-out" : "anonymous" });
  } catch (error) {
    // AuthStatus needs a quorum. If auth is enabled, the next call will be rejected.
    if (asApiError(error).kind !== "unauthenticated") {
      enter({ state: "anonymous" });
    }
  }
}

/**
 * @param {string} name
 * @param {string} password
 */
export async function signIn(name, password) {
  try {
    await authenticate(name, password);
  } catch (error) {
    if (!asApiError(error).transient) {
      throw error;
    }
    await call("Doctor", { name, password });
    enter({ state: "password-only", user: name });
    pendingLogin = { name, password };
  }
}

/** Signs out in all tabs. */
export function signOut() {
  enter({ state: "signed-out" });
  localStorage.setItem(SIGN_OUT_KEY, String(Math.random()));
}

function followSignOut() {
  if (session.value.user && latestSignOut !== localStorage.getItem(SIGN_OUT_KEY)) {
    enter({ state: "signed-out", reason: "You signed out in another tab." });
  }
}

/** Returns the request for Doctor, which accepts a password in place of a token. */
export function doctorRequest() {
  return pendingLogin ?? {};
}

/** Exchanges the password for a token, if the user signed in while there was no quorum. */
export async function completeSignIn() {
  if (pendingLogin) {
    await authenticate(pendingLogin.name, pendingLogin.password).catch(asApiError);
  }
}

/**
 * @param {string} name
 * @param {string} password
 */
async function authenticate(name, password) {
  const before = session.value;
  const options = { timeout: QUORUM_TIMEOUT_MILLIS };
  const issued = await call("Authenticate", { name, password }, options);
  const { roles = [] } = await call("UserGet", { name }, { ...options, token: issued.token });
  if (session.value === before) {
    enter({ state: "signed-in", user: name, unprivileged: !roles.includes("root") }, issued.token);
  }
}

/**
 * Takes the token from the URL that `kvorum console` prints, and keeps it out of the history. On a
 * member, it is ignored, or a link could make its reader act as the user who sent it.
 */
async function adoptProxyToken() {
  const secret = /^#token=([\w.~-]+)/.exec(location.hash)?.[1];
  if (!secret) {
    return false;
  }
  history.replaceState(null, "", "#/overview");
  const isProxied = await isServedByProxy();
  if (isProxied) {
    enter({ state: "proxied" }, secret);
  }
  return isProxied;
}

/** Unlike a member, `kvorum console` requires a token even for AuthStatus. */
function isServedByProxy() {
  return call("AuthStatus", {}, { token: "", timeout: QUORUM_TIMEOUT_MILLIS }).then(
    () => false,
    (error) => asApiError(error).kind === "unauthenticated",
  );
}

/** @param {string} [message] */
function endRejectedSession(message) {
  const { state } = session.value;
  // A member accepts AuthStatus without a token, so a rejection at the start is the proxy's.
  if (state === "starting" || state === "proxied") {
    enter({ state: "proxy-rejected", reason: message });
  } else if (state === "signed-in") {
    enter({ state: "signed-out", reason: "Your session has expired. Sign in again to continue." });
  } else if (state === "anonymous" || state === "password-only") {
    enter({ state: "signed-out" });
  }
}

/** @param {Session} next */
function enter(next, nextToken = "", signOutAtStart = localStorage.getItem(SIGN_OUT_KEY)) {
  latestSignOut = signOutAtStart;
  pendingLogin = undefined;
  token.set(nextToken);
  if (nextToken) {
    sessionStorage.setItem(
      STORAGE_KEY,
      JSON.stringify({ session: next, token: nextToken, latestSignOut }),
    );
  } else {
    sessionStorage.removeItem(STORAGE_KEY);
  }
  session.set(next);
}
