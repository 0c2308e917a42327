import { adder, type Operation, type PlannedOperation } from "../../compose/engine/operation.ts"
import { conditionOf, selectedServices } from "../../compose/engine/plan.ts"
import type { ProjectContainer } from "../../compose/engine/state.ts"
import type { Project } from "../../compose/index.ts"
import { bool, int, text } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import type { ContainerSummary } from "../client/types.ts"
import { atLeast, command as define } from "../command.ts"
import { CliError } from "../errors.ts"
import { execute } from "./execute.ts"
import { runHooks } from "./hooks.ts"
import { type OpenProject, openNamed } from "./open.ts"
import { projectFlags } from "./project.ts"
import { isUp, nameOf, projectContainers, serviceOf, stateOf } from "./state.ts"
import { waitFor } from "./wait-for.ts"

const timeoutFlag = { timeout: { ...int("Specify a shutdown timeout in seconds"), short: "t" } }

/** Start and stop heed what depends on what. */
async function planFor(
  cli: Cli,
  { project }: OpenProject,
  services: ReadonlyArray<string>,
  operationsOf: (container: ProjectContainer) => ReadonlyArray<Operation>,
  direction: "first" | "last",
): Promise<ReadonlyArray<PlannedOperation>> {
  const planned = new Map<string, PlannedOperation>()
  const add = adder(planned)
  const containers = (await projectContainers(cli, project.name, services)).map(stateOf)
  const ordered = selectedServices(project, { services, noDependencies: services.length > 0 })
  const chosen = direction === "first" ? ordered : [...ordered].reverse()
  const done = new Map<string, ReadonlyArray<string>>()
  for (const key of chosen) {
    const own = containers
      .filter(({ service }) => service === key)
      .flatMap((one) => operationsOf(one).map((operation) => [`${operation.op} ${one.name}`, operation] as const))
    const before =
      own.length === 0
        ? []
        : [...done].flatMap(([other, keys]) => {
            const dependency = project.services.get(key)?.depends_on?.get(other)
            if (direction === "first") return dependency ? conditionOf(other, dependency, done, add) : []
            return project.services.get(other)?.depends_on?.has(key) ? keys : []
          })
    done.set(
      key,
      own.map(([name, operation]) => add(name, operation, before)),
    )
  }
  return [...planned.values()]
}

export const start = define({
  usage: "[SERVICE...]",
  arity: atLeast(0),
  flags: projectFlags,
  examples: [["drydock compose start web", "Start the containers of a service"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags)
    const { project } = opened
    if (project.services.size === 0)
      throw new CliError(`no container found for project ${JSON.stringify(project.name)}: not found`)
    const missing = args.find((name) => !project.services.has(name))
    if (missing !== undefined) throw new CliError(`no such service: ${missing}`)
    const all = await projectContainers(cli, opened.project.name, args)
    const without = selectedServices(opened.project, { services: args, noDependencies: true }).find(
      (key) => !all.map(stateOf).some(({ service }) => service === key),
    )
    if (without !== undefined) throw new CliError(`service ${JSON.stringify(without)} has no container to start`)
    const startOf = ({ name, service, isRunning }: ProjectContainer) =>
      isRunning ? [] : [{ op: "start", name, service } as const]
    await execute(cli, opened, await planFor(cli, opened, args, startOf, "first"))
  },
})

export const stop = define({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: { ...timeoutFlag, ...projectFlags },
  examples: [["drydock compose stop web", "Stop the containers of a service"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags, args)
    const plan = await planFor(cli, opened, args, (one) => [{ op: "stop", ...one }], "last")
    await execute(cli, opened, plan, { timeout: flags.timeout })
  },
})

interface Act {
  readonly doing?: string
  readonly done: string
  readonly act: (container: ContainerSummary) => Promise<void>
}

/** Does one thing to containers, all at the same time, and tells of it. */
async function onEach(
  { progress }: OpenProject,
  containers: ReadonlyArray<ContainerSummary>,
  { doing, done, act }: Act,
): Promise<void> {
  await Promise.all(
    containers.map(async (container) => {
      const id = `Container ${nameOf(container)}`
      if (doing) progress.tell({ id, status: doing })
      if (!progress.isDry) await act(container)
      progress.tell({ id, status: done, end: "done" })
    }),
  )
}

const running = async (cli: Cli, { project }: OpenProject, services: ReadonlyArray<string>) =>
  (await projectContainers(cli, project.name, services)).filter(({ State }) => isUp(State))

/** Services, and those that are to be restarted with them. */
function withDependents({ services }: Project, chosen: ReadonlyArray<string>): ReadonlyArray<string> {
  const all = new Set(chosen)
  for (const other of all)
    for (const [key, { depends_on }] of services) if (depends_on?.get(other)?.restart) all.add(key)
  return [...all]
}

export const restart = define({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: { "no-deps": bool("Don't restart dependent services"), ...timeoutFlag, ...projectFlags },
  examples: [["drydock compose restart web", "Restart the containers of a service"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags, args)
    const { project } = opened
    const containers = await projectContainers(
      cli,
      project.name,
      flags["no-deps"] ? args : withDependents(project, args),
    )
    const act = async ({ Id }: ContainerSummary, key: string) => {
      const hooks = (when: "pre_stop" | "post_start") => runHooks(cli, project.services.get(key), key, when, Id)
      await hooks("pre_stop")
      await cli.engine.post(at("containers", Id, "/restart"), { query: { t: flags.timeout } })
      await hooks("post_start")
    }
    const begun = new Map<string, Promise<void>>()
    /** After what it restarts with, and once that is as it has to be. */
    const begin = async (key: string): Promise<void> => {
      for (const [service, { restart, condition, required = true }] of project.services.get(key)?.depends_on ?? []) {
        if (!restart || !begun.has(service)) continue
        await begun.get(service)
        if (condition === "service_healthy")
          await waitFor(cli, opened, { op: "wait", service, condition: "healthy", required })
      }
      await onEach(
        opened,
        containers.filter((one) => serviceOf(one) === key),
        { doing: "Restarting", done: "Started", act: (one) => act(one, key) },
      )
    }
    for (const key of selectedServices(project, { services: [], noDependencies: false }))
      if (containers.some((one) => serviceOf(one) === key)) begun.set(key, begin(key))
    await Promise.all(begun.values())
  },
})

export const kill = define({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    signal: text("SIGNAL to send to the container", { short: "s", initial: "SIGKILL" }),
    ...projectFlags,
  },
  examples: [["drydock compose kill web", "Kill the containers of a service"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags, args)
    const query = { signal: flags.signal }
    const containers = await running(cli, opened, args)
    if (containers.length === 0) cli.err("no container to kill")
    await onEach(opened, containers, {
      ...{ doing: "Killing", done: "Killed" },
      act: ({ Id }) => cli.engine.post(at("containers", Id, "/kill"), { query }),
    })
  },
})

const pauses = (path: "pause" | "unpause", done: string, example: string) =>
  define({
    usage: "[OPTIONS] [SERVICE...]",
    arity: atLeast(0),
    flags: projectFlags,
    examples: [[`drydock compose ${path} web`, example]],
    async run(cli, { flags, args }) {
      const opened = await openNamed(cli, flags, args)
      const act = ({ Id }: ContainerSummary) => cli.engine.post(at("containers", Id, `/${path}`))
      await onEach(opened, await running(cli, opened, args), { done, act })
    },
  })

export const pause = pauses("pause", "Paused", "Pause the containers of a service")
export const unpause = pauses("unpause", "Unpaused", "Resume the containers of a service")
