import type { Instant } from "../../../../core/instant.ts"
import type { Node } from "../../../../core/model/node.ts"
import { isTerminal, type Task } from "../../../../core/model/task.ts"
import { type Reader, specOf } from "../../../../core/store/reader.ts"
import { companionsOf } from "../../../../scheduler/groups/graph.ts"
import { hostOf } from "../../../../scheduler/volumes/records.ts"
import { nodeWithCapacity } from "../../liveness/capacity.ts"
import type { Checker, CommittedEntry, ObservedEngines } from "../observation.ts"
import { cycle_ms_max } from "../overdue-nodes.ts"
import { isAlive, isAssignment, isWanted } from "./tasks.ts"

/** Checks that a replica is not placed beside another while a node without any could take it. */
export class ReplicasSpread implements Checker {
  readonly name = "replicas spread"
  isTested = false
  /** Where services have failed, as "service node". The scheduler may avoid such a node. */
  readonly #failed = new Set<string>()
  /**
   * A violation that is not certain yet. A cycle may be split, and a later entry may create the task that gets the
   * empty node.
   */
  #suspicion: { readonly what: string; readonly empty: string; since?: Instant } | undefined

  engines({ quorumTime }: ObservedEngines): string | undefined {
    if (this.#suspicion === undefined) return undefined
    this.#suspicion.since ??= quorumTime
    return quorumTime - this.#suspicion.since > cycle_ms_max ? this.#suspicion.what : undefined
  }

  committed({ changes, after: store, overdue = [] }: CommittedEntry): undefined {
    const isFilled = changes.filter(isAssignment).some(({ after }) => after.NodeID === this.#suspicion?.empty)
    const hasNewLeader = changes.some(({ table, after }) => table === "nodes" && after?.Status.State === "unknown")
    if (isFilled || hasNewLeader) this.#suspicion = undefined

    // Nodes that this entry changes are no alternative, because they may have got their capacity only after the decision.
    const changed = new Set<string | undefined>()
    for (const { table, id, before, after } of changes) {
      if (table === "nodes") changed.add(id)
      if (table !== "tasks") continue
      changed.add(before?.NodeID)
      if (after && ["failed", "rejected"].includes(after.Status.State))
        this.#failed.add(`${after.ServiceID} ${after.NodeID}`)
    }

    // One task of each service is enough, and keeps large deploys cheap.
    const placed = new Map(changes.filter(isAssignment).map(({ after }) => [after.ServiceID, after]))
    for (const task of placed.values()) {
      const { NodeID = "", ...unplaced } = task
      this.isTested ||= (task.Slot ?? 0) > 1 && mayRunAnywhere(store, task)
      if (!joinsAnother(store, task) || !mayRunAnywhere(store, task)) continue

      const empty = [...store.all("nodes")]
        .filter(({ ID }) => !changed.has(ID) && !overdue.includes(ID) && !this.#failed.has(`${task.ServiceID} ${ID}`))
        .filter((node) => isFreeFor(store, node, task) && kindOf(node) === kindOf(store.get("nodes", NodeID)))
      const better = nodeWithCapacity({ store, alive: new Set(empty.map(({ ID }) => ID)) }, unplaced)
      // A task that still waits for a node may have a claim to the empty one.
      if (!better || [...store.all("tasks")].some((other) => isWanted(other) && !other.NodeID)) continue
      const what = `task ${task.ID} joins a replica on ${hostOf(store, NodeID)}, although ${hostOf(store, better.ID)} has none`
      this.#suspicion ??= { what, empty: better.ID }
    }
  }
}

const joinsAnother = (reader: Reader, { ServiceID, Slot, NodeID = "" }: Task): boolean =>
  reader
    .find("tasks", "node", NodeID)
    .some((other) => other.ServiceID === ServiceID && other.Slot !== Slot && isWanted(other) && isAlive(other))

/** Whether a task's node is chosen neither by data, nor by another service, nor by a preference. */
function mayRunAnywhere(reader: Reader, task: Task): boolean {
  const service = reader.get("services", task.ServiceID)
  const { ContainerSpec, Placement } = specOf(reader, task) ?? {}
  if (!service?.Spec.Mode?.Replicated || ContainerSpec?.Mounts?.length || Placement?.Preferences?.length) return false
  return companionsOf(reader, service).length + reader.find("volumes", "service", service.Spec.Name).length === 0
}

/**
 * Whether the node has no replica of the task's service, and no task that waits for it and may have a claim to its
 * capacity.
 */
const isFreeFor = (reader: Reader, node: Node, { ServiceID }: Task): boolean =>
  reader
    .find("tasks", "node", node.ID)
    .every((other) => isTerminal(other.Status.State) || (isAlive(other) && other.ServiceID !== ServiceID))

const kindOf = (node: Node | undefined): string =>
  JSON.stringify([node?.Description.Platform, node?.Description.Engine])
