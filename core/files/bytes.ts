/*
 * In a container, everything is bytes, held in latin1 strings: what programs read and write, their arguments and
 * variables, and file names. The API, Dockerfiles and stacks use text, which becomes bytes where it enters a container.
 */

/** Encodes a text in UTF-8, and returns the bytes as a latin1 string. */
export const bytesOf = (text: string): string => (isAscii(text) ? text : Buffer.from(text, "utf8").toString("latin1"))

/** Decodes bytes from a container as UTF-8 text. */
export const textOf = (bytes: string): string =>
  isAscii(bytes) ? bytes : Buffer.from(bytes, "latin1").toString("utf8")

// biome-ignore lint/suspicious/noControlCharactersInRegex: all of ASCII
const isAscii = (text: string): boolean => /^[\x00-\x7f]*$/.test(text)
