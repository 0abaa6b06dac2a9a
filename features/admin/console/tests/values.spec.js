import {
  draftBytes,
  toDraft,
} from "../src/main/resources/io/kvorum/console/pages/keys/edit/draft.js";
import { formatJson } from "../src/main/resources/io/kvorum/console/pages/keys/value/json.js";
import { paginate } from "../src/main/resources/io/kvorum/console/pages/keys/value/paginate.js";
import { tokenize } from "../src/main/resources/io/kvorum/console/pages/keys/value/syntax.js";
import { expect, test } from "./support/fixtures.js";

/**
 * Returns every sequence of up to `length` parts.
 *
 * @param {string[]} parts
 * @param {number} length
 * @returns {string[]}
 */
function sequences(parts, length) {
  if (length === 0) return [""];
  return ["", ...sequences(parts, length - 1).flatMap((rest) => parts.map((part) => part + rest))];
}

test("any value survives a textarea unchanged", async ({ page }) => {
  const values = sequences(["a", "\r", "\n", "\0", "\xef\xbb\xbf", "\xc3", "\xa9", "\xc2\xa0"], 4);
  const drafts = values.map(toDraft);

  const texts = await page.evaluate(
    (texts) =>
      texts.map((value) => Object.assign(document.createElement("textarea"), { value }).value),
    drafts.map(({ text }) => text),
  );

  expect(drafts.map((draft, i) => draftBytes({ ...draft, text: texts[i] }))).toEqual(values);
});

test("formatting JSON changes only whitespace", () => {
  const json = String.raw`{"2":1.0e+400,"1":[],"1":["a, \"b\": [",{}]}`;

  expect(formatJson(json)?.split("\n")).toEqual([
    "{",
    `  "2": 1.0e+400,`,
    `  "1": [],`,
    `  "1": [`,
    String.raw`    "a, \"b\": [",`,
    "    {}",
    "  ]",
    "}",
  ]);
  expect(formatJson("{broken}")).toBeUndefined();
  expect(formatJson("[".repeat(100_000) + "]".repeat(100_000))).toBeUndefined();
});

test("pages and tokens add up to the text", () => {
  for (const text of ["\n".repeat(1001), `x${"😀".repeat(40_000)}`, "line\n".repeat(500) + "end"]) {
    const pages = paginate(text).map((page) => page.text);
    expect(pages.length).toBeGreaterThan(1);
    expect(pages.join("") === text).toBe(true);
    expect(pages.filter((page) => /\p{Surrogate}/u.test(page))).toEqual([]);
  }
  const lines = sequences(["a", ": ", '"', "\\", " #", "1"], 4);
  for (const language of /** @type {const} */ (["json", "yaml"])) {
    const joined = lines.map((line) =>
      tokenize(line, language)
        .map(({ text }) => text)
        .join(""),
    );
    expect(joined).toEqual(lines);
  }
});

test("a diff that is too costly to minimize is still complete", async ({ page, ui }) => {
  await ui.open("keys");

  const counts = await page.evaluate(async (module) => {
    const { diffLines } = await import(module);
    return [100, 10_000, 100_000].map((length) => {
      const before = Array.from({ length }, (_, i) => `${i}\n`);
      const after = before.map((line, i) => (i % 2 ? "x\n" : line));
      /** @type {{ type: string }[]} */
      const rows = diffLines(before.join(""), after.join(""));
      return rows.filter(({ type }) => type === "added").length;
    });
  }, "/ui/pages/keys/value/line-diff.js");

  expect(counts).toEqual([50, 9999, 99_999]);
});
