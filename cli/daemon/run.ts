import { inspect } from "node:util"
import { setFlagsFromString } from "node:v8"
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Logger from "effect/Logger"
import { CliError } from "../../client/errors.ts"
import { NewerDataError } from "../../core/format.ts"
import { reportUnexpectedTo } from "../../core/unexpected.ts"
import { endRequest } from "../../nodes/daemon/api/proxy/guard.ts"
import type { DaemonConfig } from "../../nodes/daemon/config.ts"
import { startDaemon } from "../../nodes/daemon/daemon.ts"
import type { OpenEngine } from "../../nodes/daemon/engine/engine-runner.ts"
import { PrivateFileError } from "../../nodes/daemon/files/private-file.ts"
import { limitHeapGrowth } from "../../nodes/daemon/heap.ts"
import { effectLogger, type Log, makeLog } from "../../nodes/daemon/logging/log.ts"
import { storageReason } from "../../nodes/daemon/storage/storage-reason.ts"
import { withdraw_ms } from "../../nodes/node/graceful-stop.ts"
import { SqliteMissing } from "../../raft/storage/sqlite/driver.ts"
import { StorageError } from "../../raft/storage/sqlite.ts"
import { writeError } from "../process.ts"
import { isHostShuttingDown, logsToJournal, notifySystemd } from "./systemd.ts"

/** The exit code after a broken invariant (EX_SOFTWARE): a supervisor should restart the daemon. */
const brokenExitCode = 70

/** Timeout of the leadership transfer. */
const transfer_ms = 500

/** How long the leader may take to acknowledge that this daemon stops. */
const announce_ms = 1_000

/** Timeout of a clean shutdown. Acknowledged writes are already on disk. */
const shutdown_ms = 10_000

const importProgram = new URL("./importer.js", import.meta.url)
const rebuildProgram = new URL("./rebuilder.js", import.meta.url)

/** Runs the daemon until it is stopped by a signal or fails. */
export async function runDaemon(config: DaemonConfig): Promise<void> {
  // Files are private unless they are created with another mode.
  process.umask(0o077)
  limitHeapGrowth()
  // Node 20 optimizes functions so early that the compiler costs more than it saves. Later versions lack this flag.
  if (process.version.startsWith("v20.")) setFlagsFromString("--interrupt-budget=1000000")
  const log = makeLog({
    level: config.logLevel,
    format: config.logFormat,
    write: writeError,
    now: Date.now,
    hasPriorities: logsToJournal(),
  })
  const failed = (error: unknown): never => {
    if (error instanceof StorageError || error instanceof PrivateFileError || error instanceof NewerDataError) {
      const reason = error instanceof StorageError ? storageReason(error) : error.message
      log.error("cannot start from the data on disk", { reason })
      process.exit(1)
    }
    if (error instanceof SqliteMissing) {
      log.error("this node is a manager, and managers need SQLite", { reason: error.message, remedy: error.remedy })
      process.exit(1)
    }
    log.error("internal error: exiting, so that the daemon restarts from its data on disk", describe(error))
    process.exit(brokenExitCode)
  }
  const uncaught = (error: unknown) => {
    if (!endRequest(error)) failed(error)
    log.warn("a request could not be forwarded to the engine", describe(error))
  }
  reportUnexpectedTo((what, error) => log.warn(what, { error }))
  process.on("uncaughtException", uncaught)
  process.on("unhandledRejection", failed)
  const program = Effect.scoped(
    Effect.gen(function* () {
      const daemon = yield* startDaemon({ config, log, failed, openSimulated, importProgram, rebuildProgram })
      notifySystemd(log)
      const signal = yield* terminationSignal
      const isLeader = daemon.node.isLeader
      log.info("ending", { signal, ...(isLeader && { leads: "handing over" }) })
      const stopsContainers = signal === "SIGPWR" || (yield* isHostShuttingDown)
      if (stopsContainers) yield* daemon.withdraw(withdraw_ms)
      setTimeout(() => {
        log.warn("exited without waiting for a clean shutdown", {
          open: [...new Set(process.getActiveResourcesInfo())].join(),
        })
        process.exit(0)
      }, shutdown_ms).unref()
      // The stop is not announced if the whole host shuts down: its containers stop too, and their replacements should
      // not wait.
      if (!stopsContainers) yield* daemon.announceStop(announce_ms)
      yield* daemon.transferLeadership(transfer_ms)
    }),
  ).pipe(Effect.provide(Logger.layer([effectLogger(log)])))
  const exit = await Effect.runPromiseExit(program)
  process.off("uncaughtException", uncaught)
  process.off("unhandledRejection", failed)
  if (Exit.isSuccess(exit)) {
    log.info("ended")
    return
  }
  const error = Cause.squash(exit.cause)
  throw new CliError(`drydock daemon: ${error instanceof Error ? error.message : String(error)}`)
}

/**
 * The first signal starts a clean shutdown, and a second one exits at once. SIGPWR means that the host shuts down too.
 */
const terminationSignal: Effect.Effect<string> = Effect.callback((resume) => {
  let isStopping = false
  for (const signal of ["SIGTERM", "SIGINT", "SIGPWR"] as const) {
    process.on(signal, () => {
      if (isStopping) process.exit(1)
      isStopping = true
      resume(Effect.succeed(signal))
    })
  }
  // The terminal that the daemon was started from may be closed.
  process.on("SIGHUP", () => {})
})

function describe(error: unknown): Parameters<Log["error"]>[1] {
  const state = error instanceof Error && "state" in error ? { state: inspect(error.state, { depth: 6 }) } : {}
  const stack = error instanceof Error ? error.stack : undefined
  return { reason: String(error), ...state, ...(stack !== undefined && { stack }) }
}

/**
 * Opens the simulated engine. It is loaded on demand, because a daemon beside a real engine runs none of the
 * simulation's code.
 */
const openSimulated: OpenEngine = (options) =>
  Effect.flatMap(
    Effect.promise(() => import("../../sim/docker/daemon/open.ts")),
    ({ openSimulatedEngine }) => openSimulatedEngine(options),
  )
