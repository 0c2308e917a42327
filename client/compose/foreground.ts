import { planStop } from "../../compose/engine/plan.ts"
import { reportUnless } from "../../core/unexpected.ts"
import type { Caller } from "../caller.ts"
import { at } from "../engine-client.ts"
import { CliError, interrupted } from "../errors.ts"
import type { CreatedProject } from "./bring-up.ts"
import { execute } from "./execute.ts"
import { type LogOutput, type LogSource, Monitor } from "./monitor.ts"
import { chosenContainers, type OpenProject } from "./open.ts"
import { undrawn } from "./progress.ts"
import { unless } from "./state.ts"
import type { Deadline } from "./wait-for.ts"

export interface ForegroundOptions {
  /** The services named on the command line, which are the only ones stopped in the end. Empty means all. */
  readonly services: ReadonlyArray<string>
  /** The services whose output is shown. */
  readonly attached: ReadonlyArray<string>
  /** Creates the printer, given the containers whose output is shown from the start. */
  readonly printerFor: (containers: ReadonlyArray<LogSource>) => LogOutput
  readonly timeout: number | undefined
  readonly deadline: Deadline | undefined
  /** Whether the exit of one container, or only its failure, stops all of them. */
  readonly abortOn: "exit" | "failure" | undefined
  /** The service whose exit code becomes this command's, or "". */
  readonly exitCodeFrom: string
  /** Runs beside the containers until the signal aborts; `started` resolves when all have started. */
  readonly meanwhile: ((signal: AbortSignal, started: Promise<unknown>) => Promise<void>) | undefined
}

/** Starts containers and shows what they write, until all have exited, one exit aborts them, or the user interrupts. */
export async function runInForeground(
  caller: Caller,
  created: CreatedProject,
  options: ForegroundOptions,
): Promise<void> {
  const { project, progress } = created
  const { services, attached, abortOn, timeout, deadline } = options
  const containers = await chosenContainers(caller, created, [])
  const byDefault = attached.length > 0 ? [...attached, options.exitCodeFrom] : [...project.services.keys()]
  const followed = services.length > 0 ? services : byDefault
  const shows = ({ service }: LogSource) => attached.includes(service)
  const follows = ({ service }: LogSource) => followed.includes(service)
  const printer = options.printerFor(containers.filter(shows))
  const stopping = new AbortController()
  const { signal } = stopping
  const stopped = new Promise((resolve) => signal.addEventListener("abort", resolve))
  const codes: { interrupt?: number; chosen?: number; first?: number } = {}
  const onExit = (container: LogSource, exitCode: number): void => {
    const isChosen = container.service === options.exitCodeFrom
    if (isChosen) codes.chosen ??= exitCode
    if (
      signal.aborted ||
      !(isChosen || follows(container)) ||
      abortOn === undefined ||
      (abortOn === "failure" && exitCode === 0)
    )
      return
    codes.first = exitCode
    caller.err("Aborting on container exit...\n")
    stopping.abort()
  }
  const onHookOutput = (name: string, line: string): void => {
    for (const container of containers) if (container.name === name) printer.hookLine(container, line)
  }
  const monitor = new Monitor(caller, { printer, shows, follows, onExit })
  const forget = caller.onInterrupt(() => {
    if (codes.interrupt !== undefined)
      return void killAll(caller, created, services).catch((error) => {
        reportUnless("cannot kill the containers", error)
        monitor.close()
      })
    codes.interrupt = interrupted
    caller.out("Gracefully Stopping... press Ctrl+C again to force\n")
    stopping.abort()
  })
  try {
    await monitor.open(project.name)
    const names = containers.filter(shows).map((container) => printer.shortName(container))
    if (names.length > 0) caller.out(`Attaching to ${names.join(", ")}\n`)
    const onStarted = (name: string) => monitor.expect(name)
    const started = execute(caller, { ...created, progress: undrawn(progress, true) }, created.starts, {
      signal,
      deadline,
      onStarted,
      onHookOutput,
    })
    await Promise.race([
      stopped,
      Promise.all([started.then(() => monitor.ended()), options.meanwhile?.(signal, started)]),
    ])
    if (signal.aborted) {
      // Wait for starts that are under way, or they would come after the stop.
      await started.catch(
        (error) =>
          error === signal.reason || reportUnless("cannot start the containers", error, "AbortError", "CliError"),
      )
      const plan = planStop(project, await chosenContainers(caller, created, services))
      await execute(caller, { ...created, progress: undrawn(progress) }, plan, { timeout, onHookOutput })
      await monitor.ended(true)
    }
  } finally {
    forget()
    stopping.abort()
    monitor.close()
  }
  const code = codes.interrupt ?? codes.chosen ?? codes.first
  if (code) throw new CliError("", code)
}

async function killAll(caller: Caller, opened: OpenProject, services: ReadonlyArray<string>): Promise<void> {
  const containers = await chosenContainers(caller, opened, services)
  await Promise.all(containers.map(({ id }) => unless([404, 409], caller.engine.post(at("containers", id, "/kill")))))
}
