// Finds a replica that has no running container, and no reason for that.
import { modeOf, replicasOf } from "../../../core/model/defaults.ts"
import { awaitsClient, isStopped } from "../../../core/model/lifecycle.ts"
import type { Service } from "../../../core/model/service.ts"
import { isTerminal, type Task } from "../../../core/model/task.ts"
import { type Reader, specOf } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import { runsOnce } from "../../../scheduler/dependencies/run-once.ts"
import { companionsOf } from "../../../scheduler/groups/graph.ts"
import { latestOf } from "../../../scheduler/tasks.ts"
import { hostOf } from "../../../scheduler/volumes/records.ts"
import { taskLabel } from "../../cluster/convergence/tasks.ts"
import { isWanted } from "../cluster/checkers/tasks.ts"
import { eligibleNodes, nodeWithCapacity } from "./capacity.ts"
import { hasLongDelays, type Scene } from "./scene.ts"

/**
 * The services to judge: those that are not stopped, held back by a dependency or waiting for a client, and whose tasks
 * do not keep ending by themselves.
 */
export const judgedServices = ({ store, restless }: Scene): ReadonlyArray<Service> =>
  [...store.all("services")].filter(
    ({ ID, Spec, Hold }) => !restless.has(ID) && !Hold && !isStopped(Spec) && !awaitsClient(Spec),
  )

export const missingReplica = (scene: Scene): string | undefined =>
  judgedServices(scene).flatMap((service) => missingOf(scene, service))[0]

/** Whether a protected volume, its own or its group's, decides where the service runs. */
export const isHeldByData = (reader: Reader, service: Service): boolean =>
  [service, ...companionsOf(reader, service)].some(({ Spec }) =>
    reader.find("volumes", "service", Spec.Name).some(({ Fixed }) => Fixed),
  )

function missingOf(scene: Scene, service: Service): ReadonlyArray<string> {
  const { store } = scene
  const { ID, Spec } = service
  const tasks = store.find("tasks", "service", ID).filter(({ DesiredState }) => DesiredState !== "remove")

  switch (modeOf(Spec)) {
    case "replicated": {
      const slots = [...new Set(tasks.map(slotKey))]
      if (slots.length < replicasOf(Spec))
        return [`${Spec.Name} has tasks for ${slots.length} of ${replicasOf(Spec)} replicas`]
      return slots.flatMap((slot) => emptySlot(scene, service, store.find("tasks", "slot", slot)) ?? [])
    }
    case "global": {
      const mountsProtectedVolume = Spec.TaskTemplate.ContainerSpec?.Mounts?.some(
        ({ Source = "" }) => store.get("volumes", Source)?.Fixed,
      )
      if (mountsProtectedVolume || isHeldByData(store, service)) return []
      return eligibleNodes(scene, Spec.TaskTemplate).flatMap((node) => {
        const own = tasks.filter(({ NodeID }) => NodeID === node.ID)
        return own.length > 0
          ? (emptySlot(scene, service, own) ?? [])
          : `${Spec.Name} has no task on ${hostOf(store, node.ID)}`
      })
    }
    case "replicated-job":
      // A migration on a lost host may still be running.
      if (runsOnce(store, service)) return []
      return tasks
        .filter(({ DesiredState, Status }) => DesiredState === "complete" && !isTerminal(Status.State))
        .flatMap((task) => idleTask(scene, service, task) ?? [])
    case "global-job":
      return []
  }
}

function emptySlot(scene: Scene, service: Service, tasks: ReadonlyArray<Task>): string | undefined {
  const problems = tasks.filter(isWanted).map((task) => idleTask(scene, service, task))
  if (problems.length > 0) return problems.includes(undefined) ? undefined : problems[0]

  const last = latestOf(tasks)
  if (last === undefined) return undefined
  const { Condition = "any", MaxAttempts = 0 } = specOf(scene.store, last)?.RestartPolicy ?? {}
  const hasFinished = Condition === "none" || (Condition === "on-failure" && last.Status.State === "complete")
  if (hasFinished || (MaxAttempts > 0 && tasks.length > MaxAttempts)) return undefined
  return `${taskLabel(scene.store, last)} has no replacement for its task on ${hostOf(scene.store, last.NodeID)}`
}

function idleTask(scene: Scene, service: Service, task: Task): string | undefined {
  const { store, running, alive } = scene
  const { ID, NodeID, Status, DesiredState, WaitsFor } = task
  const label = taskLabel(store, task)
  if (running.has(ID) || WaitsFor) return undefined

  // A new task with an error waits because its network has no address left.
  if (Status.State === "new" && Status.Err) return undefined
  if (Status.State === "pending") {
    const isBound = isHeldByData(store, service) || companionsOf(store, service).length > 0
    const node = isBound ? undefined : nodeWithCapacity(scene, task)
    return node && `${label} is pending, although ${hostOf(store, node.ID)} has capacity for it`
  }

  if (DesiredState === "ready" && hasLongDelays(service)) return undefined
  if (NodeID !== undefined && !alive.has(NodeID)) return `${label} is still assigned to ${hostOf(store, NodeID)}`
  return `${label} has no running container: its task is ${Status.State}, and should be ${DesiredState}`
}
