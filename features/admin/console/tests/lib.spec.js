// These tests need neither a browser nor a cluster.
import { expect, test } from "@playwright/test";
import {
  charactersOf,
  encodeText,
  escapeKey,
  parseKey,
  prefixEnd,
  segments,
} from "../src/main/resources/io/kvorum/console/lib/bytes.js";
import {
  formatBytes,
  formatDuration,
  formatId,
} from "../src/main/resources/io/kvorum/console/lib/format.js";
import { queryOf } from "../src/main/resources/io/kvorum/console/pages/activity/query.js";
import { seededNames } from "./support/names.js";

test("a key shows visible characters as they are, and escapes all others", () => {
  expect(escapeKey(encodeText("/größe/日本 🙂"))).toBe("/größe/日本 🙂");
  expect(escapeKey("a\0\n\xff\\x00")).toBe(String.raw`a\x00\x0a\xff\\x00`);
  expect(escapeKey(encodeText("\u202e\u00a0\ufeff"))).toBe(
    String.raw`\xe2\x80\xae\xc2\xa0\xef\xbb\xbf`,
  );
  expect(escapeKey("\xed\xa0\x80\xe0\x80\xaf")).toBe(String.raw`\xed\xa0\x80\xe0\x80\xaf`);
});

test("typing the text of a key yields the same bytes", () => {
  const bytes = [..."\0\\x4 \x7f\x80\x9f\xa0\xbb\xbd\xbf\xc2\xe0\xed\xef\xf0\xf4\xff"];
  const pairs = bytes.flatMap((first) => bytes.map((second) => first + second));
  const keys = pairs.flatMap((first) => pairs.map((second) => first + second));

  expect(keys.filter((key) => parseKey(escapeKey(key)) !== key)).toEqual([]);
});

test("any part of a key's text selects its changes, under any of its prefixes", () => {
  /** @type {(glob: string) => RegExp} */
  function regexOf(glob) {
    const source = atob(glob).replace(/\\?[^]/g, (token) =>
      token === "*" ? "[^]*" : `\\x${Buffer.from(token.slice(-1), "latin1").toString("hex")}`,
    );
    return new RegExp(`^${source}$`);
  }
  const missed = [];

  for (const key of seededNames(127, 100)) {
    const characters = charactersOf(key);
    const parts = characters.flatMap((_, i) => [characters.slice(i), characters.slice(0, i + 1)]);
    for (const filter of parts.map((part) => escapeKey(part.join("")))) {
      for (let length = 0; length <= key.length; length++) {
        const prefix = key.slice(0, length);
        const { selector, accepts } = queryOf({ prefix, filter, author: "", onlyDeleted: false });
        const isSent = selector.globs?.some((glob) => regexOf(glob).test(key)) ?? true;
        if (!isSent || !accepts?.({ key: btoa(key), revision: { revision: "2" } })) {
          missed.push({ key, prefix, filter });
        }
      }
    }
  }

  expect(missed).toEqual([]);
});

test("a filter's globs stay within the member's limit", () => {
  for (const prefix of ["", "/a/", "a".repeat(300), "*".repeat(2000)]) {
    for (const filter of ["a".repeat(2000), "1".repeat(2000), "?".repeat(600)]) {
      const { globs = [] } = queryOf({ prefix, filter, author: "", onlyDeleted: false }).selector;
      expect(globs.map(atob).join("").length).toBeLessThanOrEqual(1024);
    }
  }
});

test("the range of a prefix ends after its last key", () => {
  expect(["/a/", "a\xff", "\xff", ""].map(prefixEnd)).toEqual(["/a0", "b", "\0", "\0"]);
});

test("figures are rounded to readable units, and IDs keep all 64 bits", () => {
  expect([undefined, "1023", 1536, 2 ** 31].map(formatBytes)).toEqual([
    "0 B",
    "1,023 B",
    "1.5 KiB",
    "2 GiB",
  ]);
  expect([999, 200_000, 3_605_000, 187_200_000].map(formatDuration)).toEqual([
    "0s",
    "3m 20s",
    "1h",
    "2d 4h",
  ]);
  expect(formatId("9223372036854775807")).toBe("7fffffffffffffff");
});

test("a key is split after each slash, and after each colon before the first slash", () => {
  expect(segments("a:b:c/d:e/")).toEqual(["a:", "b:", "c/", "d:e/"]);
  expect(segments("/a:b")).toEqual(["/", "a:b"]);
  expect(segments("")).toEqual([]);
});
