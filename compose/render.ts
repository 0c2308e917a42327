import { type ComposeError, type StackCommand, sentenceFor } from "./errors.ts"
import { hintFor } from "./hints.ts"

const widthMax = 160

/**
 * Formats an error as `file:line:column: message`, followed by the source line with a caret, the path and a hint.
 * Docker's message is not wrapped, so that it can be searched for.
 */
export const renderError = (error: ComposeError, command: StackCommand = "config"): string => {
  const { file, line, column, source } = error.location
  const hint = hintFor(error)
  const notes = [
    ...(error.path === undefined || error.path.length === 0 ? [] : [`  at ${error.path.join(".")}`]),
    ...(hint === undefined ? [] : [`  hint: ${hint}`]),
  ]
  // An error of the command line, such as an unknown service, gets no location, because it is in no file.
  const place = error.kind === "file" && file === "-" && source === "" ? "" : `${file}:${line}:${column}: `
  const head = `${place}${sentenceFor(error, command)}`
  if (source.trim() === "") return [head, ...notes].join("\n")
  const gutter = `  ${line} | `
  // Show only the part of a long line around the error.
  const from = column - 1 > widthMax - 20 ? column - widthMax / 2 : 0
  const shown = source.slice(from, from + widthMax).replaceAll("\t", " ")
  const caret = column - 1 <= source.length ? [`${" ".repeat(gutter.length + column - 1 - from)}^`] : []
  return [head, "", `${gutter}${shown}`, ...caret, ...notes].join("\n")
}

/** The most errors that are shown at once. */
const errorsShownMax = 20

/** Removes errors that repeat an earlier message. */
const distinct = (errors: ReadonlyArray<ComposeError>, command: StackCommand): ReadonlyArray<ComposeError> => {
  const found = new Map<string, ComposeError>()
  for (const error of errors) {
    const sentence = sentenceFor(error, command)
    if (!found.has(sentence)) found.set(sentence, error)
  }
  return [...found.values()]
}

/** Sorts errors by file and position. At one position they keep their order, which has the most specific first. */
const byPlace = (errors: ReadonlyArray<ComposeError>): ReadonlyArray<ComposeError> => {
  const files = [...new Set(errors.map((error) => error.location.file))]
  return [...errors].sort(
    (a, b) =>
      files.indexOf(a.location.file) - files.indexOf(b.location.file) ||
      a.location.line - b.location.line ||
      a.location.column - b.location.column,
  )
}

/**
 * Formats up to `errorsShownMax` errors with distinct messages, sorted by location, and says how many more there are.
 */
export const renderErrors = (errors: ReadonlyArray<ComposeError>, command: StackCommand = "config"): string => {
  const all = distinct(errors, command)
  // Cut before sorting, so that the error that Docker would show is always included.
  const shown = byPlace(all.slice(0, errorsShownMax)).map((error) => renderError(error, command))
  const hidden = all.length - shown.length
  return [...shown, ...(hidden > 0 ? [`... and ${hidden} more errors`] : [])].join("\n\n")
}

/** All errors as JSON, for editors. */
export const errorsJson = (errors: ReadonlyArray<ComposeError>, command: StackCommand = "config"): string => {
  const shown = byPlace(distinct(errors, command)).map((error) => ({
    file: error.location.file,
    line: error.location.line,
    column: error.location.column,
    severity: "error",
    kind: error.kind,
    message: sentenceFor(error, command),
    ...(error.path === undefined ? {} : { path: error.path.join(".") }),
    ...(hintFor(error) === undefined ? {} : { hint: hintFor(error) }),
  }))
  return `${JSON.stringify({ errors: shown }, null, 2)}\n`
}
