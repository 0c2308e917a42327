import { restartServices } from "../../../client/compose/bring-up.ts"
import { execute } from "../../../client/compose/execute.ts"
import { chosenContainers, type OpenProject, openNamed } from "../../../client/compose/open.ts"
import { allContainers, projectContainers, stateOf } from "../../../client/compose/state.ts"
import { deadlineIn } from "../../../client/compose/wait-for.ts"
import { at } from "../../../client/engine-client.ts"
import { CliError } from "../../../client/errors.ts"
import { planReadiness, planStart, planStop } from "../../../compose/engine/plan.ts"
import { replicasOf, selectedServices, withOnly } from "../../../compose/engine/project.ts"
import type { ProjectContainer } from "../../../compose/engine/state.ts"
import { bool, text } from "../../args/flag.ts"
import { atLeast } from "../../command.ts"
import { composeCommand, orphansFlag, removesOrphans, timeoutFlag, waitFlags } from "../command.ts"

/** A project that is known by its name alone has the services that have containers. */
function checkServices({ project }: OpenProject, services: ReadonlyArray<string>): void {
  const missing = services.find((key) => !project.services.has(key))
  if (missing !== undefined) throw new CliError(`no such service: ${missing}`)
}

export const start = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: waitFlags,
  examples: [["drydock compose start web", "Start the containers of a service"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags, args)
    const { name, services } = opened.project
    if (opened.files.length === 0 && services.size === 0)
      throw new CliError(`no container found for project "${name}": not found`)
    checkServices(opened, args)
    const chosen = selectedServices(opened.project, { services: args })
    const containers = (await projectContainers(cli, name)).map(stateOf)
    const first = chosen.find((key) => replicasOf(services.get(key)) > 0)
    if (containers.length === 0 && first !== undefined)
      throw new CliError(`service "${first}" has no container to start`)
    const idle = containers.filter(({ isRunning, isPaused }) => !isRunning || isPaused)
    const project = withOnly(opened.project, chosen)
    const deadline = () => deadlineIn(cli, flags["wait-timeout"])
    await execute(cli, opened, planStart(project, idle, "start"), { deadline: deadline() })
    if (flags.wait) await execute(cli, opened, planReadiness(project), { deadline: deadline() })
  },
})

export const stop = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: { ...timeoutFlag },
  examples: [["drydock compose stop web", "Stop the containers of a service"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags, args)
    const plan = planStop(opened.project, await chosenContainers(cli, opened, args))
    await execute(cli, opened, plan, { timeout: flags.timeout })
  },
})

interface Act {
  readonly doing?: string
  readonly done: string
  readonly act: (container: ProjectContainer) => Promise<void>
}

/** Does one thing to containers, all at the same time, and tells of it. */
async function onEach(
  { progress }: OpenProject,
  containers: ReadonlyArray<ProjectContainer>,
  { doing, done, act }: Act,
): Promise<void> {
  await Promise.all(
    containers.map(async (container) => {
      const id = `Container ${container.name}`
      if (doing) progress.tell({ id, status: doing })
      if (!progress.isDry) await act(container)
      progress.tell({ id, status: done, end: "done" })
    }),
  )
}

export const restart = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: { "no-deps": bool("Don't restart dependent services"), ...timeoutFlag },
  examples: [["drydock compose restart web", "Restart the containers of a service"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags, args)
    checkServices(opened, args)
    await restartServices(cli, opened, { services: args, noDependencies: flags["no-deps"] }, flags.timeout)
  },
})

export const kill = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    ...orphansFlag,
    signal: text("SIGNAL to send to the container", { short: "s", initial: "SIGKILL" }),
  },
  examples: [["drydock compose kill web", "Kill the containers of a service"]],
  async run(cli, input) {
    const { flags, args } = input
    const opened = await openNamed(cli, flags, args)
    const query = { signal: flags.signal }
    const isMeant = (service: string) =>
      args.length > 0 ? args.includes(service) : opened.project.services.has(service) || removesOrphans(opened, input)
    const containers = (await allContainers(cli, opened.project.name))
      .map(stateOf)
      .filter(({ service, isRunning }) => isRunning && isMeant(service))
    if (containers.length === 0) cli.err("no container to kill")
    await onEach(opened, containers, {
      ...{ doing: "Killing", done: "Killed" },
      act: ({ id }) => cli.engine.post(at("containers", id, "/kill"), { query }),
    })
  },
})

const pauses = (path: "pause" | "unpause", done: string, example: string) =>
  composeCommand({
    usage: "[OPTIONS] [SERVICE...]",
    arity: atLeast(0),
    flags: {},
    examples: [[`drydock compose ${path} web`, example]],
    async run(cli, { flags, args }) {
      const opened = await openNamed(cli, flags, args)
      const act = ({ id }: ProjectContainer) => cli.engine.post(at("containers", id, `/${path}`))
      await onEach(
        opened,
        (await chosenContainers(cli, opened, args)).filter(({ isRunning }) => isRunning),
        { done, act },
      )
    },
  })

export const pause = pauses("pause", "Paused", "Pause the containers of a service")
export const unpause = pauses("unpause", "Unpaused", "Resume the containers of a service")
