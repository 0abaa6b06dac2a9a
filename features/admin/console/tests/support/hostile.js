/** A name with markup, a right-to-left override, a line feed, and invalid UTF-8. */
const HOSTILE_NAME = Buffer.concat([Buffer.from("<img src=x>\u202e\n#&%"), Buffer.from([0xff])]);

/** How the console displays that name. */
export const HOSTILE_TEXT = "<img src=x>\\xe2\\x80\\xae\\x0a#&%\\xff";

/** @type {(before: string, after?: string) => Buffer} */
export const hostileKey = (before, after = "") =>
  Buffer.concat([Buffer.from(before), HOSTILE_NAME, Buffer.from(after)]);
