// A browser reverses right-to-left text together with the punctuation and the numbers between its
// words. That is right for a sentence, but it would reorder the parts of a key or a JSON object.

const RTL = String.raw`[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]`;

export const RTL_LETTER = new RegExp(RTL, "u");

/** Words in a right-to-left script, with the spaces, hyphens, and underscores between them. */
export const RTL_PHRASE = new RegExp(`(${RTL}+(?:[ _-]${RTL}+)*)`, "u");

const STRUCTURAL = String.raw`["'\t:=/|<>[\]{}]|[,;](?! )`;
const INSIDE_NUMBER_OR_WORD = String.raw`(?<=\d)[,:/]\d|(?<=\p{L})["']\p{L}`;

/** Punctuation that separates the parts of a structured value, rather than those of a sentence. */
export const DELIMITER = new RegExp(`((?!${INSIDE_NUMBER_OR_WORD})(?:${STRUCTURAL}))`, "u");
