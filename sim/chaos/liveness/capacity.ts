// Where a task could run. It is worked out from the store, because the scheduler's own tables may be what is wrong.
import type { Node } from "../../../core/model/node.ts"
import type { Task } from "../../../core/model/task.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import { type Reader, specOf, specRecordOf } from "../../../core/store/reader.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"
import { meetsNeeds } from "../../../scheduler/placement/needs.ts"
import { isAlive } from "../cluster/checkers/tasks.ts"
import type { Scene } from "./scene.ts"

type Nodes = Pick<Scene, "store" | "alive">

export const eligibleNodes = ({ store, alive }: Nodes, spec: TaskSpec): ReadonlyArray<Node> =>
  [...store.all("nodes")]
    .filter(({ ID, Status, Spec }) => alive.has(ID) && Status.State === "ready" && Spec.Availability === "active")
    .filter((node) => nodeMatches(constraintsOf(spec), node) && meetsNeeds(spec, node))

const hostPortsOf = (reader: Reader, task: Task): ReadonlyArray<number> =>
  (specRecordOf(reader, task)?.EndpointSpec?.Ports ?? []).flatMap(
    ({ PublishMode, PublishedPort }) => (PublishMode === "host" && PublishedPort) || [],
  )

/** A node that has capacity for the task, if any. On platforms, plug-ins and generic resources, it trusts the scheduler. */
export function nodeWithCapacity(scene: Nodes, task: Task): Node | undefined {
  const { store } = scene
  const spec = specOf(store, task) ?? {}
  if (spec.Resources?.Reservations?.GenericResources?.length) return undefined
  if (/unsupported platform|missing plugin|CSI volume/.test(task.Status.Err ?? "")) return undefined

  return eligibleNodes(scene, spec).find(({ ID, Description }) => {
    const others = store.find("tasks", "node", ID).filter(isAlive)
    const fits = (resource: "NanoCPUs" | "MemoryBytes"): boolean =>
      [task, ...others].reduce(
        (sum, other) => sum + (specOf(store, other)?.Resources?.Reservations?.[resource] ?? 0),
        0,
      ) <= Description.Resources[resource]
    const siblings = others.filter(({ ServiceID }) => ServiceID === task.ServiceID)
    const taken = others.flatMap((other) => hostPortsOf(store, other))

    return (
      (task.NodeID ?? ID) === ID &&
      fits("NanoCPUs") &&
      fits("MemoryBytes") &&
      siblings.length < (spec.Placement?.MaxReplicas || Number.POSITIVE_INFINITY) &&
      !hostPortsOf(store, task).some((port) => taken.includes(port))
    )
  })
}
