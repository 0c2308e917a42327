import type { Process, Program, Run } from "../../kernel/process.ts"
import { chosenPort, ignoredSettings, settingsOf } from "./server-settings.ts"

function* untilStopped(process: Process): Run<number> {
  for (const signal of [1, 2, 3, 15, 28]) process.handlers.set(signal, "catch")
  while (process.pending.length === 0) yield* process.pause()
  return process.kernel.stopExitCode(process.pending[0] ?? 15)
}

/** Whether Redis is configured to daemonize, which stops a container that runs nothing else. */
function isDaemon(process: Process, args: ReadonlyArray<string>): boolean {
  if (!process.kernel.policy.isExact || !/^(redis|valkey)-server$/.test(process.name)) return false
  const given = /--daemonize (\w+)/.exec(args.join(" ")) ?? /^daemonize +(\w+)/m.exec(settingsOf(process, args))
  return given?.[1] === "yes"
}

/** A program that is known by its name alone: a server, which runs until it is stopped. */
export const server: Program = function* (process, args) {
  const [config = ""] = args
  const needsConfig = process.name === "redis-server" && process.kernel.policy.isExact && config.endsWith(".conf")
  if (needsConfig && !process.files.find(process.path(config))) {
    yield* process.write(`Fatal error, can't open config file '${config}': No such file or directory\n`)
    return 1
  }

  process.kernel.serverPorts.set(process.pid, chosenPort(process, args))
  process.kernel.listen(true)
  const ignored = ignoredSettings(process, args)
  if (ignored.length > 0)
    yield* process.write(
      `${process.name}: these settings are not simulated, and have no effect: ${ignored.join(", ")}\n`,
      2,
    )
  if (!isDaemon(process, args)) return yield* untilStopped(process)
  process.fork(untilStopped)
  return 0
}

/** How tools and shells name the path that they have not found. */
const missingPath = /([^\s'"]+)'?: (no such file|nonexistent directory)[^\n]*\n?$/i

/**
 * Wraps a task's program, so that it becomes a placeholder if it fails on a file that the real task may have.
 * `lastOutput` returns its last write.
 */
export const forgivingUnknownFiles = (program: Program, lastOutput: () => string): Program =>
  function* (process, args) {
    const exitCode = yield* program(process, args)
    const name = exitCode === 1 || exitCode === 2 ? missingPath.exec(lastOutput().slice(-1_000))?.[1] : undefined
    if (name === undefined || !process.kernel.unknownFiles.has(process.path(name))) return exitCode
    process.descriptors
      .get(2)
      ?.write(`${name}: not simulated: the real task may have it, so this one runs until it is stopped\n`)
    process.kernel.standsFor = name
    return yield* server(process, [])
  }

/** A `true` that every image has. Rehearsals run it for health checks whose result they cannot know. */
export const standInCheck = "/.drydock/true"
