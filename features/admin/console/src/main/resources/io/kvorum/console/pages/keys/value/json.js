const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;

/** Indentation grows quadratically with nesting, so the result needs a limit of its own. */
const MAX_FORMATTED_CHARS = 8 << 20;

/**
 * Indents a JSON object or array. Only whitespace changes: a round trip through `JSON.parse` would
 * round big numbers, reorder numeric keys, and drop duplicate ones.
 *
 * @param {string} text
 * @returns {string | undefined} undefined if the text is anything else, or too deeply nested
 */
export function formatJson(text) {
  if (!isJson(text)) return undefined;
  let formatted = "";
  let depth = 0;
  const newline = () => "\n" + "  ".repeat(depth);
  for (const [token] of text.matchAll(TOKEN)) {
    if (token === "{" || token === "[") {
      depth++;
      formatted += token + newline();
    } else if (token === "}" || token === "]") {
      depth--;
      formatted += newline() + token;
    } else if (token === ",") {
      formatted += "," + newline();
    } else {
      formatted += token === ":" ? ": " : token;
    }
    if (formatted.length > MAX_FORMATTED_CHARS) return undefined;
  }
  return formatted;
}

/** @param {string} text */
export function isJson(text) {
  if (!/^\s*[{[]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
