import type { StackSpecs } from "../../compose/index.ts"
import type { ServiceSpec } from "../../core/model/index.ts"
import { constraintsOf } from "../../scheduler/placement/constraint.ts"
import { type AssumedNodes, constraintsOn, isOnlyOn } from "./constraints.ts"
import { nodesOf } from "./nodes.ts"
import { type Capacity, reserved, resources, tasksOf, tasksThatFit } from "./resources.ts"

const managers = 3
/** The numbers of workers to try. A stack that needs more than the last probably has a typo. */
const workerCounts = [3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
const sizes = [1, 2, 4, 8, 16].map((factor) => ({ NanoCPUs: factor * 4e9, MemoryBytes: factor * 8 * 2 ** 30 }))

/** The constraints of a service that ask for a value of one of these keys, as texts that can be compared. */
const demands = (spec: ServiceSpec, ...keys: ReadonlyArray<string>): ReadonlyArray<string> =>
  constraintsOn(spec, ...keys).flatMap(({ key, equal, value }) => (equal ? `${key}=${value}` : []))

/**
 * The nodes for a stack: three managers and three workers, or more and larger ones if it needs them to start. It was
 * presumably written for a cluster on which it does start.
 */
export function guessedNodes({ services }: StackSpecs): AssumedNodes {
  for (const [i, size] of sizes.entries()) {
    const workers = workerCounts.find((count) => fits(services, count, size))
    if (workers === undefined) continue
    const nodes = nodesOf(managers, workers)
    return i === 0
      ? { nodes, assumed: [] }
      : {
          nodes: nodes.map((node) => ({ ...node, ...size })),
          assumed: [`nodes have ${size.NanoCPUs / 1e9} CPUs and ${size.MemoryBytes / 2 ** 30} GiB`],
        }
  }
  return { nodes: nodesOf(managers, 3), assumed: [] }
}

function fits(services: ReadonlyArray<ServiceSpec>, workers: number, size: Capacity): boolean {
  const all = managers + workers
  const placeOf = new Map(services.map((spec) => [spec, JSON.stringify(constraintsOf(spec.TaskTemplate))]))
  const unconstrained = services.filter((spec) => placeOf.get(spec) === "[]")
  const hasCapacity = (sharing: ReadonlyArray<ServiceSpec>, nodes: number): boolean =>
    resources.every(
      (one) => sharing.reduce((sum, spec) => sum + tasksOf(spec) * reserved(spec, one), 0) <= nodes * size[one],
    )
  const hasPlaces = (spec: ServiceSpec): boolean => {
    const isOnOneHost = demands(spec, "node.hostname", "node.id").length > 0
    const isPinned = isOnOneHost || demands(spec, "node.labels").length > 0
    const each = tasksThatFit(spec, size)
    const alike = services.filter((other) => placeOf.get(other) === placeOf.get(spec))
    const nodes = placeOf.get(spec) === "[]" ? all : workers
    // The engine refuses a limit of more CPUs than it has.
    if ((spec.TaskTemplate.Resources?.Limits?.NanoCPUs ?? 0) > size.NanoCPUs) return false
    // An unconstrained task may be placed on the pinned node first, so both must fit.
    const others = isOnOneHost ? unconstrained : []
    if (others.some((other) => resources.some((one) => reserved(spec, one) + reserved(other, one) > size[one])))
      return false
    // More workers do not help a service that is constrained to managers or to one host.
    return isOnOneHost || isOnlyOn("manager", spec)
      ? each > 0 && hasCapacity(alike, isPinned ? 1 : managers)
      : tasksOf(spec) <= each * nodes && hasCapacity(alike, isPinned ? Math.max(1, ...alike.map(tasksOf)) : nodes)
  }
  // A node has one name, and one value of each label, so each different value needs another node.
  const wanted = [...new Set(services.flatMap((spec) => demands(spec, "node.hostname", "node.labels")))].map(
    (text) => text.split("=")[0],
  )
  return (
    wanted.every((key) => wanted.filter((other) => other === key).length <= all) &&
    services.every(hasPlaces) &&
    hasCapacity(services, all)
  )
}
