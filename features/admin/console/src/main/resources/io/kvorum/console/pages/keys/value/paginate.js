const MAX_PAGE_LINES = 500;
const MAX_PAGE_CHARS = 32_000;

/**
 * Divides a text into pages that are cheap to render. Only a line that exceeds a page is split.
 *
 * @param {string} text
 * @returns {{ text: string, firstLine: number }[]}
 */
export function paginate(text) {
  const pages = [];
  let firstLine = 1;
  for (let start = 0; start < text.length;) {
    const candidate = text.slice(start, start + MAX_PAGE_CHARS);
    let lines = 0;
    let length = 0;
    while (lines < MAX_PAGE_LINES && candidate.includes("\n", length)) {
      length = candidate.indexOf("\n", length) + 1;
      lines++;
    }
    const isLast = lines < MAX_PAGE_LINES && start + candidate.length === text.length;
    if (isLast) {
      length = candidate.length;
    } else if (lines === 0) {
      const splitsCharacter = /[\ud800-\udbff]/.test(candidate.slice(-1));
      length = candidate.length - (splitsCharacter ? 1 : 0);
    }
    pages.push({ text: candidate.slice(0, length), firstLine });
    start += length;
    firstLine += lines;
  }
  return pages;
}
