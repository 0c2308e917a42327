// A deploy keeps the number of replicas that a service was scaled to. The exception is a service at 0 that the project
// cannot work without.

import { mapServices } from "../../compose/engine/project.ts"
import type { Project } from "../../compose/spec/types.ts"
import { isJobMode, modeOf, replicasOf } from "../../core/model/defaults.ts"
import { dependenciesOf } from "../../core/model/labels/values/dependencies.ts"
import { isStopped } from "../../core/model/lifecycle.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope } from "../../core/model/stack.ts"
import { isStopped as isStoppedByMigration } from "../migrate/specs.ts"
import type { DeployableProject } from "./load.ts"

/** A deployed service whose number of replicas is not 1, and whose file names no number of replicas. */
export interface ScaledService {
  readonly key: string
  readonly replicas: number
  /** Why a service at 0 has to run: the service that depends on it, or its own key if it publishes a port. */
  readonly neededFor?: string | undefined
}

/** The deployed specs, by the key of the service. */
type Specs = ReadonlyMap<string, ServiceSpec>

/** Finds the scaled services. `selected` are those that are deployed now. The others stay as they are. */
export function scaledServices(
  { project }: DeployableProject,
  deployed: ReadonlyArray<ServiceSpec>,
  selected: ReadonlyArray<string>,
): ReadonlyArray<ScaledService> {
  const specs = new Map(deployed.map((spec) => [descope(project.name, spec.Name), spec]))
  const scaled = [...project.services].flatMap(([key, { scale, deploy }]) => {
    const spec = specs.get(key)
    if (spec === undefined || modeOf(spec) !== "replicated" || replicasOf(spec) === 1) return []
    const staysReplicated = (deploy?.mode ?? "replicated") === "replicated" && !isJob(project, key)
    return staysReplicated && (scale ?? deploy?.replicas) === undefined ? { key, replicas: replicasOf(spec), spec } : []
  })

  const atZero = scaled.filter(({ replicas }) => replicas === 0)
  // `drydock migrate` stops a service while its data is in use elsewhere.
  const startable = atZero.filter(({ spec }) => !isStoppedByMigration(spec)).map(({ key }) => key)
  const running = runningServices(project, specs, selected).filter((key) => !atZero.some((zero) => zero.key === key))
  const needed = neededServices(project, specs, selected, { running, startable })
  return scaled.map(({ key, replicas }) => ({ key, replicas, neededFor: needed.get(key) }))
}

/**
 * Writes the replica counts that are kept into the project, as if the file named them, so that every check sees them.
 */
export function withKeptReplicas(
  loaded: DeployableProject,
  deployed: ReadonlyArray<ServiceSpec>,
  selected: ReadonlyArray<string>,
): DeployableProject {
  const scaled = scaledServices(loaded, deployed, selected)
  const project = mapServices(loaded.project, (service, key) => {
    const own = scaled.find((other) => other.key === key)
    const starts = own?.neededFor !== undefined && selected.includes(key)
    return own === undefined || starts ? service : { ...service, scale: own.replicas }
  })
  return { ...loaded, project }
}

const isJob = ({ services }: Project, key: string): boolean =>
  services.get(key)?.triggers !== undefined ||
  services.get(key)?.deploy?.mode?.endsWith("-job") === true ||
  [...services.values()].some(({ depends_on }) => depends_on?.get(key)?.condition === "service_completed_successfully")

/** The services other than jobs that have replicas: by the file if they are selected, and otherwise as deployed. */
function runningServices(project: Project, specs: Specs, selected: ReadonlyArray<string>): ReadonlyArray<string> {
  const ofFile = selected.filter((key) => {
    const { scale, deploy } = project.services.get(key) ?? {}
    return !isJob(project, key) && (scale ?? deploy?.replicas) !== 0
  })
  const others = [...specs].flatMap(([key, spec]) => {
    const isIdle = isJobMode(modeOf(spec)) || isStopped(spec) || spec.Mode?.Replicated?.Replicas === 0
    return selected.includes(key) || isIdle ? [] : key
  })
  return [...ofFile, ...others]
}

/** Those of the `startable` services that have to run, each with the service that it is needed for. */
function neededServices(
  project: Project,
  specs: Specs,
  selected: ReadonlyArray<string>,
  { running, startable }: Readonly<Record<"running" | "startable", ReadonlyArray<string>>>,
): ReadonlyMap<string, string> {
  const requirementsOf = (key: string): ReadonlyArray<string> => {
    const spec = specs.get(key)
    if (spec && !selected.includes(key))
      return dependenciesOf(spec).flatMap(({ Service, Optional }) => (Optional ? [] : descope(project.name, Service)))
    const dependencies = [...(project.services.get(key)?.depends_on ?? [])]
    return dependencies.flatMap(([name, { required }]) => (required === false ? [] : name))
  }

  const published = startable.filter((key) => selected.includes(key) && project.services.get(key)?.ports?.length)
  const needed = new Map(published.map((key) => [key, key]))

  // A Set iterates over what is added meanwhile, so this follows chains of dependencies, also through jobs.
  const active = new Set([...running, ...published])
  for (const dependant of active) {
    for (const key of requirementsOf(dependant)) {
      if (startable.includes(key) && !needed.has(key)) needed.set(key, dependant)
      if (isJob(project, key) || (needed.has(key) && selected.includes(key))) active.add(key)
    }
  }
  return needed
}
