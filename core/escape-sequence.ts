/**
 * A regular expression's source for the escape sequences of ECMA-48. A control string that is never terminated stays as
 * text, so that it cannot hide the rest of a line.
 */
export const escapeSequence: string = [
  String.raw`\x1b\[[0-?]*[ -/]*[@-~]`,
  String.raw`\x1b[\]PX^_][^\x07\x1b\n]*(?:\x07|\x1b\\)`,
  String.raw`\x1b[ -/]*[0-~]`,
].join("|")
