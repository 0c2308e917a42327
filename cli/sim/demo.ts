import type { StackSpecs } from "../../compose/index.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { hasPlainVolume } from "../../scheduler/volumes/claims.ts"

/**
 * The example is an ordinary Swarm stack, with its database on any manager. The demo invites a crash of the leader, so it
 * deploys the database as the manual advises: protected, and on a worker if there is one.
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
