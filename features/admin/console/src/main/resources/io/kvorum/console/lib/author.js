import { escapeText } from "./bytes.js";

/** What stands in for the author of a revision that has no principal, by its cause. */
export const UNNAMED_AUTHORS = {
  REQUEST: "anonymous",
  INTERNAL: "the cluster",
  LEASE_EXPIRY: "lease expiry",
  UNKNOWN: "unknown",
};

/**
 * Returns the text that says who or what created a revision.
 *
 * @param {import("./messages.js").RevisionInfo} revision
 */
export function authorName({ principal, cause }) {
  return principal ? escapeText(principal) : UNNAMED_AUTHORS[cause ?? "UNKNOWN"];
}
