import type { Instant } from "../../core/instant.ts"
import { modeOf } from "../../core/model/defaults.ts"
import type { Service } from "../../core/model/service.ts"
import type { Reader } from "../../core/store/reader.ts"
import type { Work } from "../../core/work.ts"
import { isBounded, Pipeline } from "../placement/pipeline.ts"
import { Placer } from "../placement/placer.ts"
import { nextRequestOf } from "../placement/request.ts"

/** Resources of a node, and how much of them its tasks have reserved. */
export interface NodeCapacity {
  readonly ID: string
  readonly Hostname: string
  readonly NanoCPUs: number
  readonly ReservedNanoCPUs: number
  readonly MemoryBytes: number
  readonly ReservedMemoryBytes: number
  /** The number of tasks that are assigned to the node and meant to run. */
  readonly Tasks: number
}

/** Response of GET /drydock/capacity. */
export interface Capacity {
  readonly Nodes: ReadonlyArray<NodeCapacity>
  readonly Service?: SpareCapacity & { readonly Name: string }
}

export function* capacity(reader: Reader): Work<ReadonlyArray<NodeCapacity>> {
  const placer = new Placer()
  yield* placer.scanAll(reader)
  return [...placer.nodes.present()].map((info) => ({
    ID: info.id,
    Hostname: info.node?.Description.Hostname ?? "",
    NanoCPUs: info.reservedNanoCpus + info.freeNanoCpus,
    ReservedNanoCPUs: info.reservedNanoCpus,
    MemoryBytes: info.reservedMemoryBytes + info.freeMemoryBytes,
    ReservedMemoryBytes: info.reservedMemoryBytes,
    Tasks: info.tasks,
  }))
}

/** The number of tasks at which counting stops. */
const enough = 10_000

/** How many more tasks of a service would fit. */
export interface SpareCapacity {
  readonly Fit: number
  /**
   * Whether there is no limit to report: a node accepts the tasks and they use nothing that can run out, or counting
   * stopped at `enough`. Always false for a global service.
   */
  readonly Unlimited: boolean
}

/**
 * Counts how many more tasks of the service would fit, by placing them one after another. For a global service, it
 * counts the nodes that could take one.
 */
export function* spareCapacityFor(reader: Reader, now: Instant, service: Service): Work<SpareCapacity> {
  const placer = new Placer()
  yield* placer.scanAll(reader)
  const request = nextRequestOf(reader, service)
  const pipeline = new Pipeline(request)
  if (!isBounded(request) || modeOf(service.Spec).startsWith("global")) {
    let nodes = 0
    for (const info of placer.nodes.present()) if (pipeline.passes(info)) nodes++
    const Unlimited = nodes > 0 && !modeOf(service.Spec).startsWith("global")
    return { Fit: modeOf(service.Spec).startsWith("global") ? nodes : 0, Unlimited }
  }

  const ranking = placer.ranking(now, pipeline.request)
  for (let placed = 0; placed < enough; placed++) {
    yield
    const info = ranking.next()
    if (!info) return { Fit: placed, Unlimited: false }
    const generic = request.generic.length > 0 ? info.chooseGeneric(request.generic) : undefined
    placer.nodes.assign(`another ${placed}`, info, request, generic)
  }
  return { Fit: enough, Unlimited: true }
}
