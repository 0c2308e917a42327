import type { StackSpecs } from "../../compose/index.ts"
import { modeOf, replicasOf, type ServiceSpec } from "../../core/model/index.ts"
import type { AssumedNodes } from "./constraints.ts"
import { nodesOf } from "./nodes.ts"

const managers = 3
/** The numbers of workers to try. A stack that needs more than the last probably has a typo. */
const workerCounts = [3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
const sizes = [1, 2, 4, 8, 16].map((factor) => ({ NanoCPUs: factor * 4e9, MemoryBytes: factor * 8 * 2 ** 30 }))
const resources = ["NanoCPUs", "MemoryBytes"] as const

type Size = (typeof sizes)[number]

const reserved = ({ TaskTemplate }: ServiceSpec, resource: keyof Size): number =>
  TaskTemplate.Resources?.Reservations?.[resource] ?? 0

const constraintsOf = ({ TaskTemplate }: ServiceSpec): ReadonlyArray<string> =>
  (TaskTemplate.Placement?.Constraints ?? []).map((text) => text.replaceAll(" ", ""))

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

function fits(services: ReadonlyArray<ServiceSpec>, workers: number, size: Size): boolean {
  const all = managers + workers
  const tasksOf = (spec: ServiceSpec): number => (modeOf(spec) === "global" ? 1 : replicasOf(spec))
  const hasRoom = (sharing: ReadonlyArray<ServiceSpec>, nodes: number): boolean =>
    resources.every(
      (one) => sharing.reduce((sum, spec) => sum + tasksOf(spec) * reserved(spec, one), 0) <= nodes * size[one],
    )
  const hasPlaces = (spec: ServiceSpec): boolean => {
    const own = constraintsOf(spec)
    // More workers do not help a service that is constrained to managers or to one host.
    const isBound = own.some((text) => /^node\.(role==manager|role!=worker|hostname==|id==)/.test(text))
    const hasHostPort = spec.EndpointSpec?.Ports?.some((port) => port.PublishMode === "host" && port.PublishedPort)
    const each = Math.min(
      hasHostPort ? 1 : spec.TaskTemplate.Placement?.MaxReplicas || Number.POSITIVE_INFINITY,
      ...resources.map((one) => Math.floor(size[one] / reserved(spec, one))),
    )
    const alike = services.filter((other) => constraintsOf(other).join() === own.join())
    const isPinned = own.some((text) => /^node\.(hostname|id|labels\.[^!]*)==/.test(text))
    const nodes = own.length === 0 ? all : workers
    // The engine refuses a limit of more CPUs than it has.
    if ((spec.TaskTemplate.Resources?.Limits?.NanoCPUs ?? 0) > size.NanoCPUs) return false
    // An unconstrained task may be placed on the pinned node first, so both must fit.
    const guests = own.some((text) => /^node\.(hostname|id)==/.test(text))
      ? services.filter((other) => constraintsOf(other).length === 0)
      : []
    if (guests.some((guest) => resources.some((one) => reserved(spec, one) + reserved(guest, one) > size[one])))
      return false
    return isBound
      ? each > 0 && hasRoom(alike, isPinned ? 1 : managers)
      : tasksOf(spec) <= each * nodes && hasRoom(alike, isPinned ? Math.max(1, ...alike.map(tasksOf)) : nodes)
  }
  // A node has one name, and one value of each label, so each different value needs another node.
  const wanted = [...new Set(services.flatMap(constraintsOf))].flatMap(
    (text) => /^(node\.(?:hostname|labels\.[^!=]+))==/.exec(text)?.[1] ?? [],
  )
  return (
    wanted.every((key) => wanted.filter((other) => other === key).length <= all) &&
    services.every(hasPlaces) &&
    hasRoom(services, all)
  )
}
