import { planReadiness, planStart } from "../../compose/engine/plan.ts"
import { replicasOf, selectedServices, withOnly } from "../../compose/engine/project.ts"
import type { ProjectContainer } from "../../compose/engine/state.ts"
import type { Caller } from "../caller.ts"
import { CliError } from "../errors.ts"
import { execute } from "./execute.ts"
import type { OpenProject } from "./open.ts"
import { projectContainers, stateOf } from "./state.ts"
import { deadlineIn } from "./wait-for.ts"

/**
 * Throws unless the project has all these services. A project that is known only by its name has those that have
 * containers.
 */
export function checkServices({ project }: OpenProject, services: ReadonlyArray<string>): void {
  const missing = services.find((key) => !project.services.has(key))
  if (missing !== undefined) throw new CliError(`no such service: ${missing}`)
}

export interface StartOptions {
  /** Also waits until the services are running or healthy. */
  readonly wait: boolean
  /** The timeout for `wait`, in seconds. */
  readonly waitTimeout: number | undefined
}

/** Starts the existing containers of the named services, or of all, after those that they depend on. */
export async function startServices(
  caller: Caller,
  opened: OpenProject,
  named: ReadonlyArray<string>,
  { wait, waitTimeout }: StartOptions,
): Promise<void> {
  const { name, services } = opened.project
  if (opened.files.length === 0 && services.size === 0)
    throw new CliError(`no container found for project "${name}": not found`)
  checkServices(opened, named)
  const chosen = selectedServices(opened.project, { services: named })
  const containers = (await projectContainers(caller, name)).map(stateOf)
  const first = chosen.find((key) => replicasOf(services.get(key)) > 0)
  if (containers.length === 0 && first !== undefined) throw new CliError(`service "${first}" has no container to start`)
  const idle = containers.filter(({ isRunning, isPaused }) => !isRunning || isPaused)
  const project = withOnly(opened.project, chosen)
  const deadline = () => deadlineIn(caller, waitTimeout)
  await execute(caller, opened, planStart(project, idle, "start"), { deadline: deadline() })
  if (wait) await execute(caller, opened, planReadiness(project), { deadline: deadline() })
}

interface Act {
  readonly doing?: string
  readonly done: string
  readonly act: (container: ProjectContainer) => Promise<void>
}

/** Applies an action to all the containers at once, and reports its progress. */
export async function onEach(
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
