import type { ServiceSpec } from "../../core/model/service.ts"
import { descope, stackNameOf } from "../../core/model/stack.ts"
import type { Why, WhyStatement } from "../../nodes/protocol/history.ts"
import { describePlaceholder, describePlaceholders, placeholdersOf, serviceNameOf } from "../cluster/placeholders.ts"
import type { World } from "../world/world.ts"
import { movedPortStatements } from "./moved-ports.ts"

/** Adds what only the simulation knows to a manager's explanation of a stack, a service or one of its replicas. */
export function withPlaceholders(world: World, name: string, why: Why): Why {
  const placeholders = placeholdersOf(world, (container) => {
    const { labels } = container.Request
    const isNamed = [labels["com.docker.stack.namespace"], labels["com.docker.swarm.service.id"]].includes(name)
    return container.IsStrict === true && (isNamed || `${name}.`.startsWith(`${serviceNameOf(container)}.`))
  })
  const services = [...(world.bestStore()?.all("services") ?? [])]
  const ofStack = services.filter(({ Spec }) => stackNameOf(Spec) === name)
  // A single service gets every reason.
  const texts = ofStack.length > 0 ? describePlaceholders(placeholders) : placeholders.map(describePlaceholder)
  const added = texts.map((What): WhyStatement => ({ What, Level: "info", Depth: 0, IsPlaceholder: true }))

  const named = [...ofStack, ...services.filter(({ ID, Spec }) => ID === name || Spec.Name === name)]
  const ports = named.flatMap(({ Endpoint }) => Endpoint?.Ports ?? []).map(({ PublishedPort }) => PublishedPort)
  const lines =
    ofStack.length > 0 ? (world.assumed.get(name) ?? []) : named.flatMap(({ Spec }) => assumedOf(world, Spec))
  const assumed = lines.map((What): WhyStatement => ({ What, Level: "info", Depth: 0, IsAssumed: true }))
  return {
    ...why,
    Statements: [...why.Statements, ...assumed, ...added, ...movedPortStatements(world.movedPorts, ports)],
  }
}

/** Those assumptions about a stack that name one of its services. */
function assumedOf(world: World, spec: ServiceSpec): ReadonlyArray<string> {
  const stack = stackNameOf(spec) ?? ""
  const names = [spec.Name, descope(stack, spec.Name)]
  return world.assumed.get(stack)?.filter((line) => line.split(/[\s,;:]+/).some((word) => names.includes(word))) ?? []
}
