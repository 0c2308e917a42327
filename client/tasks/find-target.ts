import { replicasOf } from "../../core/model/defaults.ts"
import { exportHint } from "../../core/model/job-advice.ts"
import { containerNameLabel, earlyNamesLabel } from "../../core/model/labels/project-labels.ts"
import { descope, stackNameOf } from "../../core/model/stack.ts"
import { shellWord } from "../../core/shell-word.ts"
import * as api from "../api/index.ts"
import type { Engine, Filters } from "../engine-client.ts"
import { CliError, ifAnswered, isNotFound, ResponseError } from "../errors.ts"
import { findHint } from "../name-hint.ts"
import type { Service, Task } from "../types.ts"

/** What a name given to `exec` or `stats` refers to. `tasks` is never empty, and each has a running container. */
export type Target =
  | { readonly type: "container"; readonly id: string }
  | { readonly type: "tasks"; readonly tasks: ReadonlyArray<Task> }

/**
 * Looks for, in this order: a container of this engine by its name or ID, SERVICE, SERVICE.SLOT or SERVICE.NODE, a
 * container by a prefix of its ID, a task by its ID, a task by the ID of its container, and a name that docker compose
 * would give. Throws CliError if the name is unknown or ambiguous, or has no running task.
 */
export async function findTarget(engine: Engine, name: string): Promise<Target> {
  const container = await orUndefined(api.inspectContainer(engine, name))
  // A short name such as "db" may also be a prefix of a container's ID.
  if (container && (container.Name.replace(/^\//, "") === name || name.length >= 12 || !container.Id.startsWith(name)))
    return { type: "container", id: container.Id }
  try {
    const tasks =
      (await findInService(engine, name)) ??
      (container ? undefined : ((await findById(engine, name)) ?? (await findByComposeName(engine, name))))
    if (tasks) return { type: "tasks", tasks }
  } catch (error) {
    if (!container) throw isNoManager(error) ? noSuchContainer(name, error) : error
  }
  if (container) return { type: "container", id: container.Id }
  throw new ResponseError(404, `No such container, service or task: ${name}${await findHint(engine, name, "service")}`)
}

export const isNoManager = (error: unknown): error is ResponseError =>
  error instanceof ResponseError && error.status === 503 && error.message.includes("not a swarm manager")

const noSuchContainer = (name: string, { message }: ResponseError): CliError => {
  const hint = message.includes("Worker nodes") ? "\nTo reach a service or a task, run this command on a manager." : ""
  return new ResponseError(404, `No such container: ${name}${hint}`)
}

/** The tasks that have a running container, also those that are not healthy yet. */
export async function listLiveTasks(engine: Engine, filters: Filters = []): Promise<ReadonlyArray<Task>> {
  // The desired state of jobs is "complete", so no filter on the desired state would work.
  return (await api.listTasks(engine, { filters })).filter((task) => isLive(task) && !isReplaced(task))
}

const isLive = ({ Status }: Task): boolean =>
  (Status.State === "running" || Status.State === "starting") && Boolean(Status.ContainerStatus?.ContainerID)

/** Whether a task was replaced. It is then stopping, or its node is down and cannot report that it has stopped. */
const isReplaced = ({ DesiredState }: Task): boolean => DesiredState === "shutdown" || DesiredState === "remove"

async function findInService(engine: Engine, name: string): Promise<ReadonlyArray<Task> | undefined> {
  // The name of a service has no dots, but that of a node may.
  const [serviceName = "", ...rest] = name.split(".")
  const service = serviceName === "" ? undefined : await orUndefined(api.inspectService(engine, serviceName))
  if (service === undefined || (service.Spec.Name !== serviceName && service.ID !== serviceName)) return undefined
  const live = await listLiveTasks(engine, [["service", service.ID]])
  const tasks = rest.length === 0 ? live : await select(engine, live, rest.join("."))
  if (tasks.length === 0) throw noTask(name, service)
  return tasks.toSorted(byPreference)
}

async function findByComposeName(engine: Engine, name: string): Promise<ReadonlyArray<Task> | undefined> {
  const own = await translateComposeName(engine, name)
  return own === undefined ? undefined : findInService(engine, own)
}

/** SERVICE or SERVICE.SLOT for a project's `container_name`, PROJECT-SERVICE-N or PROJECT_SERVICE_N. Throws CliError if several match. */
export async function translateComposeName(engine: Engine, name: string): Promise<string | undefined> {
  const found = (await matchComposeName(engine, name)).map(({ target }) => target)
  if (found.length > 1) throw new CliError(`${name} is ambiguous: name one of ${found.sort().join(", ")}`)
  return found[0]
}

async function matchComposeName(engine: Engine, name: string) {
  const number = /[1-9]\d*$/.exec(name)?.[0]
  const services = (await ifAnswered(api.listServices(engine, { filters: [["label", earlyNamesLabel]] }))) ?? []
  return services.flatMap(({ Spec }) => {
    const stack = stackNameOf(Spec) ?? ""
    const key = descope(stack, Spec.Name)
    if (Spec.Labels?.[containerNameLabel] === name) return { stack, key, target: Spec.Name }
    const parts = [stack, key, number]
    if (number === undefined || ![parts.join("-"), parts.join("_")].includes(name)) return []
    // After scaling down, the only replica may be in any slot.
    return { stack, key, target: number === "1" && replicasOf(Spec) <= 1 ? Spec.Name : `${Spec.Name}.${number}` }
  })
}

/**
 * Adds a hint to the error of a command that takes only this engine's containers. If the name is that of a deployed
 * service, the hint names the command to use.
 */
export async function withComposeHint<A>(
  engine: Engine,
  name: string,
  command: "start" | "stop" | "restart" | "cp",
  request: Promise<A>,
): Promise<A> {
  try {
    return await request
  } catch (error) {
    if (!(error instanceof CliError && error.message.includes("No such container"))) throw error
    for (const { stack, key } of await matchComposeName(engine, name)) {
      const operands = command === "cp" ? `' with ${key}:PATH` : ` ${shellWord(key)}'`
      error.message += `\n${name} is deployed as a service. Use 'drydock compose -p ${shellWord(stack)} ${shellWord(command)}${operands}`
    }
    throw error
  }
}

/** Selects tasks by `which`: a slot, a node, or what follows the service in the name of a task's container. */
async function select(engine: Engine, tasks: ReadonlyArray<Task>, which: string): Promise<ReadonlyArray<Task>> {
  const named = tasks.filter(({ Slot, NodeID, ID }) => [`${Slot ?? NodeID}`, `${Slot ?? NodeID}.${ID}`].includes(which))
  // A number is a slot, and must not match the beginning of a node's ID.
  if (named.length > 0 || /^\d*$/.test(which)) return named
  const node = await orUndefined(api.inspectNode(engine, which))
  return tasks.filter(({ NodeID }) => NodeID === node?.ID)
}

/** Healthy tasks first, then by slot. */
const byPreference = (a: Task, b: Task): number =>
  Number(b.Status.State === "running") - Number(a.Status.State === "running") || (a.Slot ?? 0) - (b.Slot ?? 0)

const noTask = (name: string, { Spec }: Service): CliError =>
  new CliError(`${name} has no running task: see drydock service ps ${shellWord(Spec.Name)}${exportHint(Spec)}`)

/**
 * The shortest prefix of a task's ID. A shorter one is more likely a misspelled name, and must not select an unrelated
 * task.
 */
const idPrefix_min = 6

async function findById(engine: Engine, id: string): Promise<ReadonlyArray<Task> | undefined> {
  if (id.length < idPrefix_min || !/^[0-9a-z]+$/.test(id)) return undefined
  const task = await orUndefined(api.inspectTask(engine, id))
  if (task && !isLive(task)) throw new CliError(`task ${id} is not running: its state is ${task.Status.State}`)
  if (task) return [task]
  if (!/^[0-9a-f]{12,64}$/.test(id)) return undefined
  const tasks = (await listLiveTasks(engine)).filter(({ Status }) =>
    Status.ContainerStatus?.ContainerID?.startsWith(id),
  )
  return tasks.length > 0 ? tasks : undefined
}

const orUndefined = <A>(request: Promise<A>): Promise<A | undefined> =>
  request.catch((error: unknown) => {
    if (isNotFound(error)) return undefined
    throw error
  })
