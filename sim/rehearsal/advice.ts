import type { StackEdit } from "./stack/edit.ts"
import type { ServiceProfile } from "./stack/profile.ts"

/** Changes to a stack file that may help. */
export interface Proposal {
  readonly edits: ReadonlyArray<StackEdit>
  /** A label that a node needs for it. */
  readonly nodeLabel?: { readonly node: string; readonly label: string }
}

const edit = (service: ServiceProfile, path: string, value: StackEdit["value"]): StackEdit => ({
  path: ["services", service.name, ...path.split(".")],
  value,
})

/** Two containers must not write to one volume, or take one port of their host: the old one has to end first. */
export const mayOverlap = ({ isStateful, hasHostPort }: ServiceProfile): boolean => !isStateful && !hasHostPort

/** For an update during which requests fail. */
export function smoothUpdate(service: ServiceProfile): Proposal | undefined {
  if (mayOverlap(service)) return { edits: [edit(service, "deploy.update_config.order", "start-first")] }
  return service.replicas > 1 ? { edits: [edit(service, "deploy.update_config.parallelism", 1)] } : undefined
}

/** For a bad release that stays. */
export const rollback = (service: ServiceProfile): Proposal => ({
  edits: [
    edit(service, "deploy.update_config.failure_action", "rollback"),
    ...(service.isCalled ? (smoothUpdate(service)?.edits ?? []) : []),
  ],
})

/** For a release that answers nobody, and is taken for a good one. */
export const healthcheck = (service: ServiceProfile): Proposal | undefined =>
  service.healthcheck && { edits: [...rollback(service).edits, edit(service, "healthcheck", service.healthcheck)] }

/** For a service that is gone when one node is. */
export const secondReplica = (service: ServiceProfile): Proposal | undefined =>
  service.mode === "replicated" && service.replicas === 1 && !service.isStateful
    ? { edits: [edit(service, "deploy.replicas", 2)] }
    : undefined

/** For tasks that nothing starts again. */
export const restartAlways = (service: ServiceProfile): Proposal => ({
  edits: [edit(service, "deploy.restart_policy.condition", "any")],
})

/** For tasks that are given up after some failures. 0 is no limit. */
export const restartForever = (service: ServiceProfile): Proposal => ({
  edits: [edit(service, "deploy.restart_policy.max_attempts", 0)],
})

/** For a service whose volume stays behind: keeps it on the node that has the data. */
export function stayWithData(service: ServiceProfile, node: string, volume: string): Proposal | undefined {
  if (service.replicas !== 1 || service.mode !== "replicated") return undefined
  const label = volume.replace(/^\//, "").replace(/[^\w.-]/g, "-")
  return {
    edits: [edit(service, "deploy.placement.constraints", [`node.labels.${label} == true`])],
    nodeLabel: { node, label },
  }
}
