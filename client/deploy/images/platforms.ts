import type { Platform } from "../../../core/model/node.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { scope } from "../../../core/model/stack.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"
import { architecture } from "../../../scheduler/placement/filters.ts"
import type { Node } from "../../types.ts"
import type { DeployableProject } from "../load.ts"

export interface PlatformFacts {
  readonly loaded: DeployableProject
  readonly nodes: ReadonlyArray<Node>
  readonly deployed: ReadonlyArray<ServiceSpec>
}

export const platformName = (platform: Platform = {}): string => `${platform.OS}/${architecture(platform)}`

export function parsePlatform(name: string): Platform {
  const [OS = "", Architecture = ""] = (name.includes("/") ? name : `linux/${name}`).toLowerCase().split("/")
  return { OS, Architecture: architecture({ Architecture }) }
}

/** The platforms of the nodes that may run a service. First the one that it has now, then the most common. */
export function platformsFor(
  key: string,
  { loaded: { project }, nodes, deployed }: PlatformFacts,
): ReadonlyArray<string> {
  const Constraints = project.services.get(key)?.deploy?.placement?.constraints ?? []
  const known = nodes.filter(({ Description }) => Description?.Platform?.Architecture)
  const allowed = known.filter(
    (node) => node.Spec.Availability === "active" && nodeMatches(constraintsOf({ Placement: { Constraints } }), node),
  )
  const names = (allowed.length > 0 ? allowed : known).map(({ Description }) => platformName(Description.Platform))
  const present = deployed.find(({ Name }) => Name === scope(project.name, key))?.TaskTemplate.Placement?.Platforms
  const rank = (name: string): number =>
    present?.length === 1 && name === platformName(present[0])
      ? nodes.length
      : names.filter((one) => one === name).length
  return [...new Set(names)].sort().sort((a, b) => rank(b) - rank(a))
}
