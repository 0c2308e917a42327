import type { StackSpecs } from "../../compose/index.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { hasPlainVolume } from "../../scheduler/volumes/claims.ts"

/**
 * Puts the demo's database on a worker, if there is one. The example has it on any manager, and the demo invites a crash
 * of the leader, for which the database would wait.
 */
export function withDatabaseOnWorker(specs: StackSpecs, workers: number): StackSpecs {
  const placement = workers > 0 && { Placement: { Constraints: ["node.role == worker"] } }
  const place = (spec: ServiceSpec): ServiceSpec => ({ ...spec, TaskTemplate: { ...spec.TaskTemplate, ...placement } })
  return {
    ...specs,
    services: specs.services.map((spec) => (hasPlainVolume(spec.TaskTemplate) ? place(spec) : spec)),
  }
}
