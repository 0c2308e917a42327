import type { Cli } from "../../cli/cli.ts"
import { LogPrinter, type LogSource, type OutputStyle } from "../../cli/compose/output.ts"
import { undrawn } from "../../cli/compose/progress.ts"
import { planStop } from "../../compose/engine/plan.ts"
import { at } from "../engine-client.ts"
import { CliError, interrupted } from "../errors.ts"
import type { CreatedProject } from "./bring-up.ts"
import { execute } from "./execute.ts"
import { Monitor } from "./monitor.ts"
import { chosenContainers, type OpenProject } from "./open.ts"
import { unless } from "./state.ts"
import type { Deadline } from "./wait-for.ts"

export interface ForegroundOptions {
  /** Those on the command line: they alone are stopped in the end. Empty: all. */
  readonly services: ReadonlyArray<string>
  /** Whose output is shown. */
  readonly attached: ReadonlyArray<string>
  readonly style: OutputStyle
  readonly timeout: number | undefined
  readonly deadline: Deadline | undefined
  /** The end, or the failure, of one container ends all. */
  readonly abortOn: "exit" | "failure" | undefined
  /** The service whose exit code becomes this command's, or "". */
  readonly exitCodeFrom: string
  /** Runs beside the containers until the signal aborts; `started` resolves when all have started. */
  readonly meanwhile: ((signal: AbortSignal, started: Promise<unknown>) => Promise<void>) | undefined
}

/** Starts containers and shows what they write, until all have ended, one ends that must not, or the user interrupts. */
export async function runInForeground(cli: Cli, created: CreatedProject, options: ForegroundOptions): Promise<void> {
  const { project, progress } = created
  const { services, attached, abortOn, timeout, deadline } = options
  const containers = await chosenContainers(cli, created, [])
  const followed =
    services.length > 0
      ? services
      : attached.length > 0
        ? [...attached, options.exitCodeFrom]
        : [...project.services.keys()]
  const shows = ({ service }: LogSource) => attached.includes(service)
  const follows = ({ service }: LogSource) => followed.includes(service)
  const printer = new LogPrinter(cli, project, containers.filter(shows), options.style)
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
    cli.err("Aborting on container exit...\n")
    stopping.abort()
  }
  const onHookOutput = (name: string, line: string): void => {
    for (const one of containers) if (one.name === name) printer.hookLine(one, line)
  }
  const monitor = new Monitor(cli, { printer, shows, follows, onExit })
  const forget = cli.onInterrupt(() => {
    if (codes.interrupt !== undefined) return void killAll(cli, created, services).catch(() => monitor.close())
    codes.interrupt = interrupted
    cli.out("Gracefully Stopping... press Ctrl+C again to force\n")
    stopping.abort()
  })
  try {
    await monitor.open(project.name)
    const names = containers.filter(shows).map((one) => printer.shortName(one))
    if (names.length > 0) cli.out(`Attaching to ${names.join(", ")}\n`)
    const onStarted = (name: string) => monitor.expect(name)
    const started = execute(cli, { ...created, progress: undrawn(progress, true) }, created.starts, {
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
      // A start that is under way would come after its stop.
      await started.catch(() => {})
      const plan = planStop(project, await chosenContainers(cli, created, services))
      await execute(cli, { ...created, progress: undrawn(progress) }, plan, { timeout, onHookOutput })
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

async function killAll(cli: Cli, opened: OpenProject, services: ReadonlyArray<string>): Promise<void> {
  const containers = await chosenContainers(cli, opened, services)
  await Promise.all(containers.map(({ id }) => unless([404, 409], cli.engine.post(at("containers", id, "/kill")))))
}
