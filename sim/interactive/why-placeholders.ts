import type { Why, WhyStatement } from "../../nodes/protocol/history.ts"
import { describePlaceholder, placeholdersOf, serviceNameOf } from "../cluster/placeholders.ts"
import type { World } from "../cluster/world.ts"

/** Adds what only the simulation knows to a manager's explanation of a stack, a service or one of its replicas. */
export function withPlaceholders(world: World, name: string, why: Why): Why {
  const placeholders = placeholdersOf(world, (container) => {
    const { labels } = container.Request
    const isNamed = [labels["com.docker.stack.namespace"], labels["com.docker.swarm.service.id"]].includes(name)
    return container.IsStrict === true && (isNamed || `${name}.`.startsWith(`${serviceNameOf(container)}.`))
  })
  const added = placeholders.map(
    (placeholder): WhyStatement => ({
      What: describePlaceholder(placeholder),
      Level: "info",
      Depth: 0,
      IsPlaceholder: true,
    }),
  )
  return { ...why, Statements: [...why.Statements, ...added] }
}
