import { errorLineOf, lastStatementOf, messageOf } from "../../core/error-line.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { secretLength_min } from "../../core/redaction/values.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { failureWithDetail, type Secrets, withoutSecrets } from "../agent/failure.ts"
import type { SecretFile } from "../protocol/dispatcher.ts"
import type { LogEntry } from "../protocol/log-entry.ts"

/** The number of lines that are read from the end of a log. Most of them may be a stack trace. */
export const logLinesRead_max = 200

const lines_max = 10

/** The most lines that are quoted on each side of an error. */
const neighbours_max = 2

/** How many characters at the end of a log are examined. A manager searches it for secrets on its only thread. */
const logLength_max = 65_536
const lineLength_max = 16_384

/**
 * The largest total size of a task's secrets for which its log is still quoted. Parsing takes up to a millisecond for
 * each kilobyte. This is enough for a bundle of root certificates.
 */
const secrets_bytes_max = 256 * 1024

/**
 * The secrets that have to be removed from a task's log. Undefined if the log must not be quoted, because a secret's
 * value is unknown or too short, or the secrets together are too large.
 */
export function secretsIn(reader: Reader, spec: TaskSpec): Secrets | undefined {
  const secrets: Array<SecretFile> = []
  let bytes = 0
  for (const { SecretID: id } of spec.ContainerSpec?.Secrets ?? []) {
    const secret = reader.get("secrets", id)?.Spec
    if (!secret?.Data || secret.Driver || secret.Templating) return undefined
    bytes += Buffer.byteLength(secret.Data, "base64")
    if (bytes > secrets_bytes_max) return undefined
    if (Buffer.from(secret.Data, "base64").toString().trim().length < secretLength_min) return undefined
    secrets.push({ id, spec: secret })
  }
  return { spec, secrets }
}

export function secretsOfTask(reader: Reader | undefined, taskId: string): Secrets | undefined {
  const task = reader?.get("tasks", taskId)
  const spec = reader && task && specOf(reader, task)
  return reader && spec && secretsIn(reader, spec)
}

export const textOf = (entries: ReadonlyArray<LogEntry>): string =>
  Buffer.from(entries.map(({ data }) => data).join(""), "latin1").toString()

/** Shortens stack traces. Node, Java and .NET print the error above its stack trace, which would fill all the lines. */
const withShortTraces = (log: string): string =>
  log.replace(/^(([ \t]+)at .*\r?\n)(?:[ \t]+at .*\r?\n){2,}(?=\s*\S)/gm, "$1$2...\n")

/** The end of a log, in whole lines: a line that is cut could show the start of a secret. */
function endOf(log: string): string {
  const lines = log
    .split("\n")
    .map((line) => (line.length > lineLength_max ? `[a line of ${line.length} characters]` : line))
    .join("\n")
  return lines.length > logLength_max ? lines.slice(lines.indexOf("\n", lines.length - logLength_max) + 1) : lines
}

/** The lines at the end of a log that are not empty, without secrets. */
export const quotableLines = (log: string, secrets: Secrets): ReadonlyArray<string> =>
  withShortTraces(withoutSecrets(endOf(log), secrets))
    .split(/\r?\n/)
    .filter((line) => line.trim() !== "")

/** What is quoted of a task's log, without passwords and secrets. */
export interface Quote {
  /** The end of the log. If the error is above that, the error comes first. */
  readonly Lines: ReadonlyArray<string>
  /** The line that says why the program has ended. Absent if the log is empty. */
  readonly Line?: string
  /** Whether the program has marked `Line` as an error. */
  readonly IsError?: true
  /** The lines just before and after `Line`. Together with `Line` and `FinalLine`, there are five at most. */
  readonly Before?: ReadonlyArray<string>
  readonly After?: ReadonlyArray<string>
  /** The last line, if it is not `Line`. */
  readonly FinalLine?: string
  /** Only for a log since some time: whether no earlier line is like `Line`. */
  readonly IsNew?: true
  /** Only if `Line` is new but not an error: an error from the same period that is like an earlier one. */
  readonly RepeatedError?: string
}

export const quoteOf = (log: string, secrets: Secrets): Quote => quoteOfLines(quotableLines(log, secrets), secrets)

export function quoteOfLines(lines: ReadonlyArray<string>, secrets: Secrets): Quote {
  const error = errorLineOf(lines)
  if (error === undefined) return { Lines: [] }

  const isAbove = error.at < lines.length - lines_max
  const Lines = isAbove ? [lines[error.at] ?? "", "...", ...lines.slice(2 - lines_max)] : lines.slice(-lines_max)
  // Secrets are removed once more, because decoding a line of JSON may have revealed one.
  const Line = failureWithDetail("exit", error.text, secrets).Detail
  const last = lastStatementOf(lines)?.text ?? ""
  const FinalLine = error.text.includes(last) ? undefined : failureWithDetail("exit", last, secrets).Detail

  const shown = (part: ReadonlyArray<string>): ReadonlyArray<string> =>
    part
      .flatMap((line) => failureWithDetail("exit", messageOf(line.trim()), secrets).Detail ?? [])
      .filter((text) => text !== FinalLine && text !== "..." && !Line?.includes(text))
  const Before = shown(lines.slice(Math.max(0, error.at - neighbours_max), error.at))
  const After = shown(lines.slice(error.at + 1, error.at + 1 + neighbours_max - (FinalLine ? 1 : 0)))
  return {
    Lines,
    ...(Before.length > 0 && { Before }),
    ...(After.length > 0 && { After }),
    ...(Line !== undefined && { Line }),
    ...(error.isMarked && { IsError: true }),
    ...(FinalLine && { FinalLine }),
  }
}
