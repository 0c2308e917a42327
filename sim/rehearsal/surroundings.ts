import { descope, type StackSpecs } from "../../compose/index.ts"
import { modeOf, replicasOf, type ServiceSpec } from "../../core/model/index.ts"
import { describeHost } from "../machine/engine/description.ts"
import { programCalls } from "./profile.ts"
import type { ScenarioOutcome } from "./run-scenario.ts"
import type { RehearsedNode } from "./shape.ts"

/** What may keep one scenario from leaving another as it is. */
export interface Surroundings {
  /** Which services' containers run programs that ask others. */
  readonly asks: ReadonlyMap<string, ReadonlyArray<string>>
  /** By node, the services with a fixed number of tasks that run there. */
  readonly placed: ReadonlyMap<string, ReadonlySet<string>>
  /** So many nodes are lost at once at most, and of these only one manager: the others need a quorum. */
  readonly nodes_max: number
  readonly managers: ReadonlySet<string>
  /** There is room for everything twice. */
  readonly isRoomy: boolean
}

export function surroundingsOf(
  stack: StackSpecs,
  nodes: ReadonlyArray<RehearsedNode>,
  placed: ScenarioOutcome["placed"],
): Surroundings {
  const replicated = new Set(
    stack.services.filter((spec) => modeOf(spec) === "replicated").map(({ Name }) => descope(stack.namespace, Name)),
  )
  return {
    asks: programCalls(stack),
    placed: new Map(
      Object.entries(placed).map(([node, services]) => [
        node,
        new Set(services.filter((name) => replicated.has(name))),
      ]),
    ),
    nodes_max: Math.max(1, Math.floor(nodes.length / 5)),
    managers: new Set(nodes.flatMap(({ name, role }) => (role === "manager" ? [name] : []))),
    isRoomy: isRoomy(stack.services, nodes),
  }
}

/** All that is reserved takes a third of the cluster at most, and what may not run everywhere a third of one node. */
function isRoomy(services: ReadonlyArray<ServiceSpec>, nodes: ReadonlyArray<RehearsedNode>): boolean {
  const sizes = nodes.map(({ name, role: _, ...size }) => describeHost(name, size).Resources)
  const sum = (numbers: ReadonlyArray<number>): number => numbers.reduce((all, one) => all + one, 0)
  return (["NanoCPUs", "MemoryBytes"] as const).every((kind) => {
    const reserved = (spec: ServiceSpec): number =>
      (spec.TaskTemplate.Resources?.Reservations?.[kind] ?? 0) *
      (modeOf(spec) === "replicated" ? replicasOf(spec) : nodes.length)
    const bound = services.filter(({ TaskTemplate: { Placement = {} } }) => (Placement.Constraints ?? []).length > 0)
    return (
      sum(services.map(reserved)) * 3 <= sum(sizes.map((size) => size[kind])) &&
      sum(bound.map(reserved)) * 3 <= Math.min(...sizes.map((size) => size[kind]))
    )
  })
}
