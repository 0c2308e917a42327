import type { Dependency, Project } from "../spec/types.ts"
import { labels } from "./labels.ts"
import { type Add, type PlannedOperation, planned } from "./operation.ts"
import { replicasOf, selectedServices, withDependents } from "./project.ts"
import { containersOf, type ProjectContainer, type ProjectState } from "./state.ts"

/* Plans that follow `depends_on`: forwards to start and restart, backwards to stop and remove. */

export interface Startable {
  readonly name: string
  readonly service: string
  /** The keys of the operations that must come before the start, besides those of the service's dependencies. */
  readonly needs?: ReadonlyArray<string>
}

/** Adds the wait for a dependency's condition, unless its start is enough or it has no containers. */
function addWait(
  add: Add,
  project: Project,
  service: string,
  { condition, required = true }: Dependency,
  needs: ReadonlyArray<string>,
): ReadonlyArray<string> {
  const wanted =
    condition === "service_healthy"
      ? "healthy"
      : condition === "service_completed_successfully"
        ? "completed"
        : undefined
  if (wanted === undefined || !project.services.has(service) || replicasOf(project.services.get(service)) === 0)
    return needs
  return [
    add(
      `wait ${service} ${wanted}${required ? "" : " or not"}`,
      { op: "wait", service, condition: wanted, required },
      needs,
    ),
  ]
}

/**
 * Starts containers, each once its service's dependencies meet their conditions. Conditions are checked for running
 * services, too.
 */
export function addStarts(
  add: Add,
  project: Project,
  containers: ReadonlyArray<Startable>,
  op: "start" | "restart" = "start",
): void {
  const started = new Map<string, ReadonlyArray<string>>()
  for (const key of selectedServices(project)) {
    const service = project.services.get(key) ?? {}
    const own = containers.filter((one) => one.service === key)
    if (own.length === 0 && replicasOf(service) === 0) continue
    const before = [...(service.depends_on ?? [])]
      .filter(([, { restart }]) => op === "start" || restart)
      .flatMap(([other, dependency]) => addWait(add, project, other, dependency, started.get(other) ?? []))
    if (op === "start" && service.pre_start?.length && own.length > 0) {
      const operation = { op: "pre_start", service: key, containers: own.map(({ name }) => name) } as const
      before.push(add(`pre_start ${key}`, operation, [...before, ...own.flatMap(({ needs = [] }) => needs)]))
    }
    // Containers with a port range start one by one, because the engine may give the same port to two that start at
    // once.
    const isSerial = service.ports?.some(({ published }) => published?.includes("-"))
    const starts: Array<string> = []
    for (const { name, needs = [] } of own)
      starts.push(
        add(`${op} ${name}`, { op, name, service: key }, [...needs, ...before, ...(isSerial ? starts.slice(-1) : [])]),
      )
    started.set(key, starts.length > 0 ? starts : [...new Set(before)])
  }
}

export const planStart = (
  project: Project,
  containers: ReadonlyArray<Startable>,
  op: "start" | "restart",
): ReadonlyArray<PlannedOperation> => planned((add) => addStarts(add, project, containers, op))

/** Plans the waits for a service's dependencies, which `run` does before it creates a container. */
export const planDependencies = (project: Project, key: string): ReadonlyArray<PlannedOperation> =>
  planned((add) => {
    for (const [other, dependency] of project.services.get(key)?.depends_on ?? [])
      addWait(add, project, other, dependency, [])
  })

/**
 * Plans the waits of `up --wait`. A service that others wait to complete is a job, so it must complete instead of keep
 * running.
 */
export const planReadiness = ({ services }: Project): ReadonlyArray<PlannedOperation> =>
  planned((add) => {
    for (const [service, own] of services) {
      const isJob = [...services.values()].some(
        ({ depends_on }) => depends_on?.get(service)?.condition === "service_completed_successfully",
      )
      if (replicasOf(own) > 0)
        add(service, { op: "wait", service, condition: isJob ? "completed" : "ready", required: true })
    }
  })

/** Adds an operation for each container, after the operations for the services that depend on its service. */
function inReverseOrder(
  project: Project,
  containers: ReadonlyArray<ProjectContainer>,
  addOne: (container: ProjectContainer, needs: ReadonlyArray<string>) => string,
): ReadonlyArray<string> {
  const after = new Map<string, ReadonlySet<string>>()
  return [...new Set([...selectedServices(project), ...containers.map(({ service }) => service)])]
    .reverse()
    .flatMap((key) => {
      const needs = [...(after.get(key) ?? [])]
      const own = containers.filter(({ service }) => service === key).map((one) => addOne(one, needs))
      for (const other of project.services.get(key)?.depends_on?.keys() ?? [])
        after.set(other, new Set([...(after.get(other) ?? []), ...(own.length > 0 ? own : needs)]))
      return own
    })
}

const addStop = (add: Add, container: ProjectContainer, needs: ReadonlyArray<string>): string =>
  add(`stop ${container.name}`, { op: "stop", ...container }, needs)

export const addStops = (
  add: Add,
  project: Project,
  containers: ReadonlyArray<ProjectContainer>,
): ReadonlyArray<string> => inReverseOrder(project, containers, (one, needs) => addStop(add, one, needs))

export function addRemoval(
  add: Add,
  container: ProjectContainer,
  needs: ReadonlyArray<string> = [],
  volumes = false,
): string {
  const { name, id } = container
  return add(`remove ${name}`, { op: "remove", name, id, volumes }, [addStop(add, container, needs), ...needs])
}

export const planStop = (
  project: Project,
  containers: ReadonlyArray<ProjectContainer>,
): ReadonlyArray<PlannedOperation> => planned((add) => addStops(add, project, containers))

export interface DownOptions {
  /** The services to remove, together with those that depend on them. Empty means all. */
  readonly services: ReadonlyArray<string>
  /** The orphans to remove too. If this is given, the services' one-off containers from `run` are removed as well. */
  readonly orphans?: ReadonlyArray<ProjectContainer>
  readonly volumes: boolean
  readonly images?: ReadonlyArray<string>
}

/** Plans what `down` has to do. */
export function planDown(
  project: Project,
  state: ProjectState,
  { services, orphans, volumes, images = [] }: DownOptions,
): ReadonlyArray<PlannedOperation> {
  const chosen = services.length > 0 ? withDependents(project, services) : [...project.services.keys()]
  const containers = chosen.flatMap((key) =>
    orphans ? state.containers.filter(({ service }) => service === key) : containersOf(state.containers, key),
  )
  return planned((add) => {
    const all = [
      ...inReverseOrder(project, containers, (one, needs) => addRemoval(add, one, needs, volumes)),
      ...(orphans ?? []).map((one) => addRemoval(add, one)),
    ]
    for (const [key, { name = key, external }] of project.networks)
      if (!external && state.networks.get(name)?.labels[labels.project] === project.name)
        add(`network ${name}`, { op: "remove network", name }, all)
    for (const [key, { name = key, external }] of project.volumes)
      if (volumes && !external && state.volumes.has(name)) add(`volume ${name}`, { op: "remove volume", name }, all)
    for (const name of images) add(`image ${name}`, { op: "remove image", name }, all)
  })
}
