import { createHash } from "node:crypto";

/** What escapes, globs, regular expressions, URLs, and case conversion treat specially. */
const PIECES = [
  ...[..."aZ /:*?\\([|%&#\0\n\u00a0\u202eПрßΣςש🙂", "\\x41", "\\\\"].map((text) =>
    Buffer.from(text).toString("latin1"),
  ),
  ...["\xff", "\xd0", "\x80", "\xed\xa0\x80"],
];

const PIECES_PER_NAME = 6;

/**
 * Generates different names as byte strings. The same seed yields the same names.
 *
 * @param {number} seed
 * @param {number} count
 */
export function seededNames(seed, count) {
  return Array.from({ length: count }, (_, i) => {
    const random = createHash("sha256").update(`${seed}.${i}`).digest();
    const pieces = [...random.subarray(0, PIECES_PER_NAME)].map((n) => PIECES[n % PIECES.length]);
    return `${i}${pieces.join("")}`;
  });
}
