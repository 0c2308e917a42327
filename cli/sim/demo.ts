import type { StackSpecs } from "../../compose/index.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { hasPlainVolume } from "../../scheduler/volumes/claims.ts"

/**
 * Changes the demo's database as the manual advises: protected, and on a worker if there is one. The example is an
 * ordinary Swarm stack with its database on any manager, and the demo invites a crash of the leader.
 */
export function withSafeData(specs: StackSpecs, workers: number): StackSpecs {
  const placement = workers > 0 && { Placement: { Constraints: ["node.role == worker"] } }
  const protect = (spec: ServiceSpec): ServiceSpec => ({
    ...spec,
    Labels: { ...spec.Labels, [volumeLabel]: "follow" },
    TaskTemplate: { ...spec.TaskTemplate, ...placement },
  })
  return {
    ...specs,
    services: specs.services.map((spec) => (hasPlainVolume(spec.TaskTemplate) ? protect(spec) : spec)),
  }
}
