// Error reporting for work that continues after an error. The errors that it expects are named, and all others are
// reported.
import { shownLine } from "./shown-text.ts"

type Reporter = (what: string, reason: string) => void

let report: Reporter = (what, reason) => console.error(shownLine(`drydock: ${what}: ${reason}`))

/** The last reason for each kind of work, so that a loop does not fill the log. */
const lastReasons = new Map<string, string>()

/** Redirects the reports, as a daemon does to its log. Returns the previous reporter. */
export function reportUnexpectedTo(reporter: Reporter): Reporter {
  const before = report
  report = reporter
  lastReasons.clear()
  return before
}

/** The start of an error's code or name, such as "ENOENT" or "ERR_OSSL", its HTTP status, or a pattern for its message. */
export type Expected = string | number | RegExp

/** The errors for a path that does not exist, or that this user may not read. */
export const unreadable: ReadonlyArray<Expected> = ["ENOENT", "ENOTDIR", "ELOOP", "EACCES", "EPERM"]

/** The errors for a connection whose other end has gone. */
export const disconnected: ReadonlyArray<Expected> = ["ECONN", "EPIPE", "ERR_STREAM", "AbortError"]

/**
 * Reports an error, unless it is expected or was just reported. `what` is a fixed text, such as "cannot list the
 * devices".
 */
export function reportUnless(what: string, error: unknown, ...expected: ReadonlyArray<Expected>): undefined {
  const field = (name: string): unknown => Reflect.get(Object(error), name)
  const names = ["code", "name", "status"].map((name) => String(field(name)))
  const reason = String(field("message") ?? error)
  const matches = (sign: Expected): boolean =>
    sign instanceof RegExp ? sign.test(reason) : names.some((name) => name.startsWith(String(sign)))
  if (expected.some(matches)) return

  if (lastReasons.get(what) !== reason) report(what, reason)
  lastReasons.set(what, reason)
}

/** `reportUnless` for a promise's `catch`. */
export const reporting =
  (what: string, ...expected: ReadonlyArray<Expected>) =>
  (error: unknown): undefined =>
    reportUnless(what, error, ...expected)

/** Parses JSON, or returns the fallback if the text is not JSON. */
export function jsonOr(text: string, fallback?: unknown): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    if (error instanceof SyntaxError) return fallback
    throw error
  }
}
