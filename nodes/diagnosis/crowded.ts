import { replicasOf } from "../../core/model/defaults.ts"
import type { Work } from "../../core/work.ts"
import { serves } from "../../scheduler/drains/majority.ts"
import { spreadMoves } from "../../scheduler/drains/spread-moves.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"
import type { Problem } from "../protocol/problem.ts"
import { about, type ClusterFacts, ofService } from "./facts.ts"

/** The warnings about replicas with data that share a node, although another could take one of them. */
export function* crowdedReplicas({ reader, listed }: ClusterFacts): Work<ReadonlyArray<Problem>> {
  if (listed) return []
  return (yield* spreadMoves(reader, Number.POSITIVE_INFINITY, 1)).flatMap(({ serviceId, from, to }) => {
    const service = reader.get("services", serviceId)
    if (service === undefined) return []
    const there = reader
      .find("tasks", "node", from)
      .filter((task) => task.ServiceID === serviceId && serves(reader, task))
    const { Spec } = service
    return {
      ...about("placement", ofService(service), "crowded"),
      Level: "warning",
      Cause: `${there.length} of the ${replicasOf(Spec)} replicas of ${Spec.Name} have their data on ${hostOf(reader, from)}, and would fail together`,
      Advice: `run 'drydock rebalance', which moves one with its data to ${hostOf(reader, to)}`,
    }
  })
}
