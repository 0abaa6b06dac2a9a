/** @typedef {"json" | "yaml" | "text"} Language */
/** @typedef {{ text: string, type?: string }} Token */

/** A longer line is left plain, which bounds the time spent in the patterns below. */
const MAX_HIGHLIGHTED_CHARS = 1000;

const STRING = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
const LITERAL = String.raw`-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null`;

/** The name of the group that matches is the type of the token. */
const PATTERNS = {
  json: new RegExp(`(?<name>${STRING}(?=\\s*:))|(?<string>${STRING})|(?<literal>${LITERAL})`, "g"),
  yaml: new RegExp(
    [
      String.raw`(?<comment>(?<=^|\s)#.*)`,
      String.raw`(?<name>(?=[\w./])(?<=^[ -]*)[\w./-]+(?=:(?: |$)))`,
      String.raw`(?<string>(?<=^| )(?:${STRING}|'[^']*'))`,
      String.raw`(?<literal>(?<=[:-] )(?:${LITERAL})(?=$| +#))`,
    ].join("|"),
    "g",
  ),
};

/**
 * Guesses from its first lines whether a text is YAML. A wrong guess only affects colors.
 *
 * @param {string} text
 */
export function looksLikeYaml(text) {
  const lines = text
    .slice(0, MAX_HIGHLIGHTED_CHARS)
    .split(/\r?\n/)
    .filter((line) => !/^\s*(#|$)/.test(line));
  return lines.length > 1 && /^(---$|(- )?[\w./-]+:( |$))/.test(lines[0]);
}

/**
 * Splits a line into tokens whose texts add up to the line.
 *
 * @param {string} line
 * @param {Language} language
 * @returns {Token[]}
 */
export function tokenize(line, language) {
  if (language === "text" || line.length > MAX_HIGHLIGHTED_CHARS) return [{ text: line }];
  const tokens = [];
  let end = 0;
  for (const { 0: text, index, groups = {} } of line.matchAll(PATTERNS[language])) {
    const type = Object.keys(groups).find((name) => groups[name] !== undefined);
    tokens.push({ text: line.slice(end, index) }, { text, type });
    end = index + text.length;
  }
  tokens.push({ text: line.slice(end) });
  return tokens.filter((token) => token.text);
}
