import type { Service, Task } from "../../core/model/index.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { type ClusterStore, specOf } from "../../core/store/index.ts"
import { withFields } from "../../core/with-fields.ts"
import type { Manager } from "../../nodes/manager/manager.ts"
import type { Host } from "../world/host.ts"
import type { World } from "../world/world.ts"
import { shown } from "./arguments.ts"
import { TimeoutError } from "./errors.ts"
import type { HostName } from "./options.ts"

/* These functions find what a test names, and throw if it is not there. */

/** A task as the Engine API shows it: with the spec it was made from. */
export type TaskView = Task & { readonly Spec: TaskSpec }

export function hostNamed(world: World, name: HostName): Host {
  const host = world.host(checkedName(name))
  if (!host) throw new Error(`no machine ${name}; there are ${world.hosts.map((h) => h.name).join(", ")}`)
  return host
}

export function runningHost(world: World, name: HostName): Host {
  const host = hostNamed(world, name)
  if (!host.running) throw new Error(`${host.name} is switched off`)
  return host
}

export function managerAt(world: World, at?: string): Manager {
  const { manager } = (at === undefined ? world.mostUpToDateManager() : hostNamed(world, at)) ?? {}
  if (!manager) throw new TimeoutError(at === undefined ? "no manager is up" : `no manager runs on ${at}`)
  return manager
}

export function serviceIn(store: ClusterStore, name: string): Service {
  const [service] = store.find("services", "name", name)
  if (!service) throw new Error(`service ${name} not found`)
  return service
}

export function tasksIn(
  store: ClusterStore,
  service: string | undefined,
  isWanted: (task: Task) => boolean = () => true,
): ReadonlyArray<TaskView> {
  const tasks =
    service === undefined ? [...store.all("tasks")] : store.find("tasks", "service", serviceIn(store, service).ID)
  return tasks.filter(isWanted).map((task) => withFields(task, { Spec: specOf(store, task) ?? {} }))
}

export function checkedName(name: HostName): string {
  if (typeof name === "string") return name
  const hint = name === undefined ? ": leader() is undefined during an election, and hostOf() for a pending task" : ""
  throw new TypeError(`expected the name of a host, not ${shown(name)}${hint}`)
}
