import { mapServices } from "../../compose/engine/project.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { scope } from "../../core/model/stack.ts"
import type { DeployableProject } from "./load.ts"

/** The present number of each service that has been scaled, and whose file names none. */
export function keptReplicas(
  { project }: DeployableProject,
  deployed: ReadonlyArray<ServiceSpec>,
): ReadonlyMap<string, number> {
  const kept = new Map<string, number>()
  for (const [key, { scale, deploy }] of project.services) {
    const spec = deployed.find(({ Name }) => Name === scope(project.name, key))
    if (spec === undefined || modeOf(spec) !== "replicated" || replicasOf(spec) === 1) continue

    const becomesJob = [...project.services.values()].some(
      ({ depends_on }) => depends_on?.get(key)?.condition === "service_completed_successfully",
    )
    const staysReplicated = (deploy?.mode ?? "replicated") === "replicated" && !becomesJob
    if (staysReplicated && (scale ?? deploy?.replicas) === undefined) kept.set(key, replicasOf(spec))
  }
  return kept
}

/** As if the file named those numbers, so that every check sees them. */
export function withKeptReplicas(loaded: DeployableProject, deployed: ReadonlyArray<ServiceSpec>): DeployableProject {
  const kept = keptReplicas(loaded, deployed)
  const project = mapServices(loaded.project, (service, key) => {
    const scale = kept.get(key)
    return scale === undefined ? service : { ...service, scale }
  })
  return { ...loaded, project }
}
