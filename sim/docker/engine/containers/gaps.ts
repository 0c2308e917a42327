// Tells a task's own failure from one that the simulation has caused. Simulated programs report what they lack as an
// error or a notice, which users' programs pass on only as text. A notice alone proves nothing: it must end the output.

import { textOf } from "../../../../core/files/bytes.ts"
import { familiarName } from "../../../../core/image-name.ts"
import type { Instant } from "../../../../core/instant.ts"
import { checkKindOfTask } from "../../../../core/model/check.ts"
import type { LogEntry } from "../../../../nodes/protocol/log-entry.ts"
import type { NetworkSandbox } from "../networks/sandbox.ts"
import { baseOf, type SimulatedContainer } from "./container.ts"
import type { ContainerRun } from "./container-run.ts"

export const isNotice = (line: string): boolean => /not simulated|the simulation .*could not install/i.test(line)

/** How many lines of a log are examined: enough for an error with its stack trace and its properties. */
export const gapLines_max = 100

/** What Node, npm and Python print below an error. */
const trailer = /^(\s|$|[}\]]+\r?$|Node\.js v\d|Require stack:|- \/|npm (error|ERR!))/

/** Matches the label of an error, but not a setting with that word in its name. */
const errorLabel = /Error\b|\bERR(OR)?\b|(^|\s)error:/

/** Matches the error of an image that lacks the program of its health check, which no gap in the server excuses. */
const missingProgram = /: (command )?not found|executable file not found/

/** The notice with which a program's output ends. */
function closingNotice(output: string): string | undefined {
  const [last = "", before] = output
    .split("\n")
    .filter((line) => !trailer.test(line))
    .reverse()
  // WebAssembly is absent instead of throwing a notice, so that libraries can fall back to JavaScript.
  if (last.includes("WebAssembly is not defined")) return "WebAssembly is not simulated"
  if (!isNotice(last)) return undefined
  // Python's note does not name what is missing, but the error above it does.
  return last.startsWith("note: ") && before ? `${before} (${last})` : last
}

/** The gap in the output of a failed health check. A check is short, so an error counts also if `|| echo down` follows it. */
export const gapOfCheck = (output: string): string | undefined =>
  closingNotice(output) ?? output.split("\n").find((line) => isNotice(line) && errorLabel.test(line))

/** What the simulation lacks, if that is why a run has failed. An injected fault has no such cause. */
export function gapOf(run: ContainerRun, readLog: () => ReadonlyArray<LogEntry>): string | undefined {
  const { failedCheck, outcome, stops, isHung, manuallyStopped } = run
  const inLog = (): string | undefined => closingNotice(textOf(readLog().reduce((text, { data }) => text + data, "")))
  if (isHung || manuallyStopped) return undefined

  // A program that has merely warned at its start may well have a wrong health check, or have done its work.
  const errorInLog = (): string | undefined => {
    const notice = inLog()
    return notice && errorLabel.test(notice) ? notice : undefined
  }
  if (failedCheck !== undefined)
    return gapOfCheck(failedCheck.output) ?? (missingProgram.test(failedCheck.output) ? undefined : errorInLog())

  if (stops.length > 0 || outcome === undefined || outcome.exitCode >= 128) return undefined
  // After `main().catch(console.error)`, a server exits with 0.
  return outcome.exitCode > 0 ? inLog() : errorInLog()
}

/**
 * The first notice in a check's output. A check decides a release, so it counts as not run if any part of it was
 * skipped, whatever its exit code.
 */
export const firstNotice = (output: string): string | undefined =>
  output.split("\n").find(isNotice) ?? closingNotice(output)

export const isScriptCheck = ({ Request }: SimulatedContainer): boolean => checkKindOfTask(Request.spec) === "script"

export const isPlaceholder = ({ plain, kernel }: ContainerRun): boolean =>
  plain?.serves !== undefined || kernel?.standsFor !== undefined

/**
 * The gap if a failed check has asked a placeholder since `since`: the real program might have given the expected
 * answer.
 */
export function gapOfAnswers(network: NetworkSandbox | undefined, since: Instant): string | undefined {
  const service = network?.askedPlaceholder?.(since)
  return service && `it needs an answer from ${service}, whose program is not simulated`
}

/**
 * Whether a placeholder runs in place of a check's script. It runs until it is stopped, and would only use up the
 * check's time.
 */
export const isPlaceholderScript = (container: SimulatedContainer, run: ContainerRun): boolean =>
  isScriptCheck(container) && isPlaceholder(run)

/** What the simulation lacks to run a script that is a check. */
export function gapOfScript(
  container: SimulatedContainer,
  run: ContainerRun,
  log: ReadonlyArray<LogEntry>,
): string | undefined {
  if (!isPlaceholderScript(container, run)) return firstNotice(textOf(log.map(({ data }) => data).join("")))
  const image = familiarName(baseOf(container).replace(/@.*/, ""))
  return `${run.kernel?.standsFor ?? `the program of ${image}`} is not simulated`
}
