import { spawn } from "node:child_process"
import * as Effect from "effect/Effect"
import type { ApiError } from "../../../core/errors.ts"
import { shortened, shownLine } from "../../../core/shown-text.ts"
import { reportUnless } from "../../../core/unexpected.ts"
import { withoutSecrets } from "../../agent/failure.ts"
import { type Alert, Alerts, alertLook_ms, messageOf } from "../../diagnosis/alerts.ts"
import { logsWantedBy, quotesFor, type WantedLog } from "../../diagnosis/evidence.ts"
import type { Quote } from "../../diagnosis/log-lines.ts"
import { detailsOf, type Problem } from "../../protocol/problem.ts"
import type { ClusterStatus } from "../../protocol/status.ts"
import type { Log } from "../logging/log.ts"

const timeout_s = 30

/**
 * How long to wait for a line of a log. Its node may not respond, and an alert without the line is better than a late
 * one.
 */
const quote_ms_max = 5_000

/** The maximum length of an alert's details, in characters. Chat services refuse longer messages. */
const details_max = 3_000

interface Options {
  /** The shell command, written by the host's owner. Nothing from the cluster ever becomes a part of it. */
  readonly command: string
  readonly nodeName: string
  /** Reads the cluster's status. It fails on a worker. */
  readonly status: Effect.Effect<ClusterStatus, ApiError>
  /** Reads a log without its secrets. */
  readonly quote?: (wanted: WantedLog) => Effect.Effect<Quote, ApiError>
  readonly isLeader: () => boolean
  readonly log: Log
}

/** Runs the command of `--on-problem` for each alert, until it is interrupted. */
export const reportProblems: (options: Options) => Effect.Effect<never> = Effect.fnUntraced(function* (options) {
  const { log } = options
  const alerts = new Alerts()
  const now = Effect.clockWith((clock) => Effect.sync(() => Number(clock.monotonicTimeNanosUnsafe() / 1_000_000n)))
  const deliver = Effect.fnUntraced(function* (alert: Alert) {
    const details = alert.state === "firing" ? yield* readDetails(options, alert.problem) : ""
    const error = yield* runCommand(options, alert, details).pipe(
      // `spawn` throws some errors instead of emitting them, such as a lack of memory.
      Effect.catchDefect((defect) => Effect.succeed(String(defect))),
      Effect.timeoutOrElse({
        duration: 1_000 * timeout_s,
        orElse: () => Effect.succeed(`it was killed after ${timeout_s} s`),
      }),
    )
    const fields = { state: alert.state, problem: alert.problem.Cause }
    if (error === undefined) log.info("reported a problem", fields)
    else log.warn("the command of --on-problem has failed", { ...fields, reason: error })
    alerts.sent(yield* now, alert, error === undefined)
  })

  const look = options.status.pipe(
    Effect.map((status) => status.problems?.map((problem) => redacted(problem, status))),
    Effect.orElseSucceed(() => undefined),
    Effect.catchDefect((defect) => Effect.sync(() => reportUnless("cannot look for problems", defect))),
  )
  while (true) {
    yield* Effect.sleep(alertLook_ms)
    const problems = yield* look
    // A problem is not resolved just because the status cannot be read.
    if (problems === undefined) continue
    alerts.see(problems, options.isLeader())
    for (const alert of alerts.take(yield* now)) yield* Effect.forkChild(deliver(alert))
  }
})

/**
 * Removes secrets from a problem. Nodes hide secrets in what programs print, but an engine's error can still quote a
 * variable.
 */
function redacted(problem: Problem, { services }: ClusterStatus): Problem {
  const own = services.filter(({ Spec }) => problem.Services.includes(Spec.Name))
  const specs = own.flatMap(({ Spec, PreviousSpec }) => (PreviousSpec ? [Spec, PreviousSpec] : [Spec]))
  const hide = (text: string): string =>
    specs.reduce((rest, spec) => withoutSecrets(rest, { spec: spec.TaskTemplate }), text)
  return { ...problem, Cause: hide(problem.Cause), Evidence: problem.Evidence.map(hide), Advice: hide(problem.Advice) }
}

/**
 * Builds an alert's details: what `drydock why` prints below the cause. It is the only part of an alert with log lines,
 * so a command gets those only if it reads DRYDOCK_DETAILS.
 */
const readDetails: (options: Options, problem: Problem) => Effect.Effect<string> = Effect.fnUntraced(function* (
  { quote },
  problem,
) {
  const read = (wanted: WantedLog): Effect.Effect<Quote | undefined> =>
    (quote?.(wanted) ?? Effect.undefined).pipe(
      Effect.timeout(quote_ms_max),
      Effect.orElseSucceed(() => undefined),
      Effect.catchDefect((defect) => Effect.sync(() => reportUnless("cannot quote a log", defect))),
    )
  const quotes = yield* Effect.forEach(logsWantedBy(problem), read, { concurrency: "unbounded" })
  const lines = detailsOf({ ...problem, ...quotesFor(problem, quotes) })
  return shortened(lines.map(shownLine).join("\n"), details_max)
})

/** Runs the command. If that fails, the result is the reason. */
const runCommand = ({ command, nodeName }: Options, alert: Alert, details: string): Effect.Effect<string | undefined> =>
  Effect.callback((resume) => {
    const { state, problem } = alert
    const own = { DRYDOCK_MESSAGE: messageOf(alert, nodeName), DRYDOCK_DETAILS: details, DRYDOCK_STATE: state }
    const env = { ...process.env, ...own }
    const child = spawn("/bin/sh", ["-c", command], { env, detached: true, stdio: ["pipe", "ignore", "inherit"] })
    child.on("error", ({ message }) => resume(Effect.succeed(message)))
    child.on("exit", (code, signal) =>
      resume(Effect.succeed(code === 0 ? undefined : `it exited with ${code ?? signal}`)),
    )
    // Write errors are ignored, because most commands do not read their input.
    child.stdin?.on("error", () => undefined).end(`${JSON.stringify({ ...problem, State: state })}\n`)
    return Effect.sync(() => {
      try {
        if (child.pid) process.kill(-child.pid, "SIGKILL")
      } catch (error) {
        reportUnless("cannot end the command of --on-problem", error, "ESRCH")
      }
    })
  })
