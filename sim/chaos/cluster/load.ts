import { seconds } from "../../../core/instant.ts"
import { defaultTiming } from "../../../raft/index.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import type { World } from "../../world/world.ts"

/** A cluster that is large for its hosts, so that a step which grows with the cluster takes too long. */
export interface Load {
  /** The number of services, with 100 tasks each. They fit on no node, so they only load the managers. */
  readonly services: number
  /** What a unit of work takes on every host, in microseconds. */
  readonly work_us: number
}

/** The default load, with managers about ten times slower than a laptop. A portion of work takes them 0.1 s. */
export const usualLoad: Load = { services: 40, work_us: 25 }

const replicas = 100

/** Creates the services, then slows the hosts down. */
export function applyLoad(cluster: Cluster, { services, work_us }: Load): void {
  const host = cluster.leader() ?? ""
  for (let i = 0; i < services; i++) {
    const TaskTemplate = {
      ContainerSpec: { Image: "busybox:1" },
      Placement: { Constraints: ["node.labels.none == 1"] },
    }
    const spec = { Name: `load${i}`, TaskTemplate, Mode: { Replicated: { Replicas: replicas } } }
    cluster.apply({ type: "request", host, request: { op: "service.create", spec } })
  }
  cluster.run(seconds(1))
  for (const { name } of cluster.world.hosts) cluster.apply({ type: "cpu", host: name, work_us })
}

/**
 * Reports a manager whose step took as long as the shortest election timeout. Such a leader may be deposed, and so may
 * the next.
 */
export function describeLongStep({ hosts }: World): string | undefined {
  const slow = hosts.find(({ conditions }) => conditions.longestStep_ms >= defaultTiming.election_ms_min)
  return slow && `one step of the manager on ${slow.name} took ${Math.round(slow.conditions.longestStep_ms)} ms`
}
