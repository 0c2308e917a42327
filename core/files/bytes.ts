/*
 * In a container all is bytes, written as latin1: what programs read and write, their arguments and variables, the names of files. What the API, a
 * Dockerfile or a stack says is text, and becomes bytes where it enters a container.
 */

/** The bytes of a text in UTF-8. */
export const bytesOf = (text: string): string => (isAscii(text) ? text : Buffer.from(text, "utf8").toString("latin1"))

/** The text that bytes from a container are for those who see it. */
export const textOf = (bytes: string): string =>
  isAscii(bytes) ? bytes : Buffer.from(bytes, "latin1").toString("utf8")

// biome-ignore lint/suspicious/noControlCharactersInRegex: all of ASCII
const isAscii = (text: string): boolean => /^[\x00-\x7f]*$/.test(text)
