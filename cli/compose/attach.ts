import type { PlannedOperation } from "../../compose/engine/operation.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import type { ContainerSummary } from "../client/types.ts"
import { CliError, interrupted } from "../errors.ts"
import { execute } from "./execute.ts"
import type { OpenProject } from "./open.ts"
import { prefixer, printOutput, shortName } from "./output.ts"
import { nameOf, projectContainers, serviceOf, stateOf } from "./state.ts"

export interface AttachOptions {
  /** Whose output is shown. */
  readonly services: ReadonlyArray<string>
  /** Who is started, and stopped in the end. */
  readonly all: ReadonlyArray<string>
  readonly timeout: number | undefined
  readonly timestamps: boolean
  readonly noPrefix: boolean
  readonly noColour: boolean
  /** The end, or the failure, of one container ends all. */
  readonly abortOn: "exit" | "failure" | undefined
  /** The service whose exit code becomes this command's, or "". */
  readonly exitCodeFrom: string
  /** Called when all have started; ends when the signal aborts. */
  readonly meanwhile?: (signal: AbortSignal) => Promise<void>
}

interface Ended {
  readonly service: string
  readonly exitCode: number
}

/** Starts containers and shows what they write, until all have ended, one ends that must not, or the user interrupts. */
export async function attach(
  cli: Cli,
  opened: OpenProject,
  starts: ReadonlyArray<PlannedOperation>,
  options: AttachOptions,
): Promise<void> {
  const containers = await projectContainers(cli, opened.project.name, options.all)
  const shown = containers.filter((one) => options.services.includes(serviceOf(one)))
  const controller = new AbortController()
  let first: Ended | undefined
  const prefixOf = prefixer(shown, {
    noPrefix: options.noPrefix,
    hasColours: opened.progress.hasColours && !options.noColour,
  })
  const follow = async (container: ContainerSummary, isNew: boolean): Promise<void> => {
    const isShown = shown.includes(container)
    const from = isNew ? { since: await startOf(cli, container) } : { tail: 0 }
    const query = { follow: 1, timestamps: options.timestamps ? 1 : undefined, ...from }
    if (isShown) await printOutput(cli, container, { prefix: prefixOf(container), query, signal: forever })
    const exitCode = await exitCodeOf(cli, container)
    if (isShown) cli.out(`${shortName(container)} exited with code ${exitCode}\n`)
    if (options.abortOn === undefined || (options.abortOn === "failure" && exitCode === 0)) return
    first ??= { service: serviceOf(container), exitCode }
    controller.abort()
  }
  cli.out(`Attaching to ${shown.map(shortName).join(", ")}\n`)
  const followed: Array<Promise<void>> = []
  const onDone = ({ operation }: PlannedOperation) => {
    const name = "name" in operation ? operation.name : ""
    const container = containers.find((one) => nameOf(one) === name)
    if (container) followed.push(follow(container, operation.op === "start"))
  }
  const stopped = new Promise<"stopped">((resolve) => {
    controller.signal.addEventListener("abort", () => resolve("stopped"), { once: true })
  })
  const kill = ({ Id }: ContainerSummary) => void cli.engine.post(at("containers", Id, "/kill")).catch(() => {})
  // A second ctrl-C leaves no time to end well.
  const forget = cli.onInterrupt(() => (controller.signal.aborted ? containers.forEach(kill) : controller.abort()))
  try {
    const silent = { ...opened, progress: { ...opened.progress, tell: () => {}, during: same } }
    const all = execute(cli, silent, starts, { onDone }).then(() =>
      Promise.all([...followed, options.meanwhile?.(controller.signal)]),
    )
    if ((await Promise.race([all, stopped])) !== "stopped") return await exitFrom(cli, containers, options.exitCodeFrom)
    all.catch(() => {})
    const isInterrupted = first === undefined
    cli.err(
      isInterrupted ? "Gracefully Stopping... press Ctrl+C again to force\n" : "\nAborting on container exit...\n",
    )
    await stopAll(cli, opened, options)
    await Promise.all(followed)
    if (isInterrupted) throw new CliError("", interrupted)
  } finally {
    forget()
  }
  if (options.exitCodeFrom !== "") await exitFrom(cli, containers, options.exitCodeFrom)
  else if (first !== undefined && first.exitCode !== 0) throw new CliError("", first.exitCode)
}

/** Nothing is drawn over what containers write. */
const same = <A>(work: Promise<A>): Promise<A> => work

/** Logs end with their containers. */
const forever = new AbortController().signal

/** When it was started, in seconds by the engine's clock: what it wrote before is not shown. */
async function startOf(cli: Cli, { Id }: ContainerSummary): Promise<number> {
  const { State } = await cli.engine.get<{ readonly State: { readonly StartedAt: string } }>(
    at("containers", Id, "/json"),
  )
  return Date.parse(State.StartedAt) / 1000
}

/** Once it has ended. */
const exitCodeOf = async (cli: Cli, { Id }: ContainerSummary): Promise<number> =>
  (await cli.engine.post<{ readonly StatusCode: number }>(at("containers", Id, "/wait"))).StatusCode

async function stopAll(cli: Cli, opened: OpenProject, { all, timeout }: AttachOptions): Promise<void> {
  const containers = await projectContainers(cli, opened.project.name, all)
  const stops = containers.map(stateOf).map((one) => ({
    ...{ key: one.name, needs: [] },
    operation: { op: "stop", ...one } as const,
  }))
  const { progress } = opened
  await execute(cli, { ...opened, progress: { ...progress, tell: progress.tellAmong, during: same } }, stops, {
    timeout,
  })
}

async function exitFrom(cli: Cli, containers: ReadonlyArray<ContainerSummary>, service: string): Promise<void> {
  const chosen = containers.find((one) => serviceOf(one) === service)
  if (chosen === undefined) return
  const { State } = await cli.engine.get<{ readonly State: { readonly ExitCode: number } }>(
    at("containers", chosen.Id, "/json"),
  )
  if (State.ExitCode !== 0) throw new CliError("", State.ExitCode)
}
