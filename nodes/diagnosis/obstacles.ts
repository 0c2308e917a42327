import { counted, listed } from "../../core/counted.ts"
import { isOnNode } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { constraintText, cpusText, detailOf, memoryText, shortage, unmet } from "../../scheduler/explain/details.ts"
import { nearestChange } from "../../scheduler/explain/remedy.ts"
import { type Constraint, nodeMatches } from "../../scheduler/placement/constraint.ts"
import type { NodeIndex } from "../../scheduler/placement/node-index.ts"
import type { NodeInfo } from "../../scheduler/placement/node-info.ts"
import { Pipeline } from "../../scheduler/placement/pipeline.ts"
import type { Request } from "../../scheduler/placement/request.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"

interface Obstacle {
  readonly cause: string
  readonly evidence: ReadonlyArray<string>
  readonly advice: string
}

/** Why the most promising node fails a filter of the scheduler, and what to change. */
export function describeObstacle(
  reader: Reader,
  nodes: NodeIndex,
  filter: string,
  request: Request,
  info: NodeInfo,
): Obstacle {
  const host = hostOf(reader, info.id)
  const holdersOf = (isHeld: (other: Request) => boolean): string => {
    const tasks = reader
      .find("tasks", "node", info.id)
      .filter((task) => isOnNode(task.Status.State) && isHeld(nodes.requestOf(reader, task)))
    return listed([...new Set(tasks.flatMap(({ ServiceID }) => reader.get("services", ServiceID)?.Spec.Name ?? []))])
  }

  switch (filter) {
    case "constraint":
      return constraintObstacle(nodes, request, info, host)
    case "resources": {
      const lacksCpu = request.nanoCpus > info.freeNanoCpus
      const lacksMemory = request.memoryBytes > info.freeMemoryBytes
      const wanted = [
        ...(lacksCpu ? [cpusText(request.nanoCpus)] : []),
        ...(lacksMemory ? [`${memoryText(request.memoryBytes)} of memory`] : []),
      ]
      const holders = holdersOf(
        ({ nanoCpus, memoryBytes }) => (lacksCpu && nanoCpus > 0) || (lacksMemory && memoryBytes > 0),
      )
      return {
        cause: `it reserves ${wanted.join(" and ") || "a generic resource"}, and ${host} is ${shortage(request, info).join(" and ")} short`,
        evidence: holders ? [`reserved there by ${holders}`] : [],
        advice: "lower deploy.resources.reservations. Or add a node",
      }
    }
    case "host port": {
      const port = request.hostPorts.find((wanted) => info.hasHostPort(wanted)) ?? ""
      const holders = holdersOf(({ hostPorts }) => hostPorts.includes(port)) || "another task"
      return {
        cause: `host port ${port.split("/").reverse().join("/")} is in use by ${holders} on ${host}`,
        evidence: [],
        advice:
          "use mode: ingress, because with mode: host, a node runs only one task for each port. Or publish another port",
      }
    }
    case "max replicas":
      return {
        cause: `max_replicas_per_node allows ${counted(request.maxReplicas, "task")} on each node`,
        evidence: [],
        advice: "add a node. Or lower deploy.replicas",
      }
    case "platform": {
      const platforms = listed(request.platforms.map(({ OS, Architecture }) => `${OS}/${Architecture}`))
      return {
        cause: `its image is for the platform ${platforms}, but ${host} ${detailOf(filter, request, info)}`,
        evidence: [],
        advice: "build the image for the platform of your nodes",
      }
    }
    default:
      return {
        cause: `it ${detailOf(filter, request, info)}, which ${host} lacks`,
        evidence: [],
        advice:
          nearestChange(new Pipeline(request), [info])?.join(". Then ") ??
          "add a node that has it. Or remove it from the service",
      }
  }
}

function constraintObstacle(nodes: NodeIndex, request: Request, info: NodeInfo, host: string): Obstacle {
  const areMet = (constraints: ReadonlyArray<Constraint>): boolean =>
    [...nodes.present()].some(({ node }) => node && nodeMatches(constraints, node))
  const texts = (constraints: ReadonlyArray<Constraint>): string => constraints.map(constraintText).join(", ")

  if (areMet(request.constraints)) {
    return {
      cause: `${host} does not meet the constraint ${texts(unmet(request, info))}`,
      evidence: [],
      advice: "change deploy.placement.constraints. Or move its data to a node that meets them",
    }
  }
  const never = request.constraints.filter((constraint) => !areMet([constraint]))
  const blamed = never.length > 0 ? never : request.constraints
  const isLabel = blamed.some(({ key }) => key.includes(".labels."))
  return {
    cause: `none meets ${never.length > 0 ? "the constraint" : "all of the constraints"} ${texts(blamed)}`,
    evidence: [],
    advice: `${isLabel ? "label a node that qualifies" : "add such a node"}. Or change deploy.placement.constraints`,
  }
}
