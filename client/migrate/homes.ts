import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { mountsOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { claimsOfSpec } from "../../scheduler/volumes/claims.ts"
import type { Service } from "../types.ts"
import type { Inventory } from "./inventory.ts"
import { currentTasks, localSources, slotHosts } from "./slots.ts"
import { eligibleNodes } from "./specs.ts"

/**
 * Whether giving its volumes homes would keep a service on its present hosts, where the scheduler has a choice of
 * nodes.
 */
export function canGetHomes(service: Service, inventory: Inventory): boolean {
  const sources = localSources(service)
  const claims = claimsOfSpec(service.Spec).filter(({ label }) => label !== "per-node")
  if (sources.length === 0 || !sources.every((source) => claims.some(({ mount }) => mount.Source === source)))
    return false
  if (slotHosts(service, inventory, 1) === undefined || eligibleNodes(service, inventory.nodes).length < 2) return false
  // If several services mount the same name on different hosts, they have different data, and cannot share a home.
  const sharers = inventory.services.filter(({ Spec }) =>
    mountsOf(Spec).some(({ Source = "" }) => sources.includes(Source)),
  )
  const nodes = new Set(sharers.flatMap(({ ID }) => currentTasks(inventory.tasks, ID)).map(({ NodeID }) => NodeID))
  return sharers.length === 1 || nodes.size === 1
}

/** Adds the label that gives volumes homes. A running task's node becomes the home, and the task is not restarted. */
export const withHomes = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  Labels: { [volumeLabel]: "stay", ...spec.Labels },
})

export function withoutHomes(spec: ServiceSpec): ServiceSpec {
  const { [volumeLabel]: policy, ...Labels } = spec.Labels ?? {}
  return policy === "stay" ? { ...spec, Labels } : spec
}

/** What the plan says of a service that gets the label. */
export const describeHomes = (name: string): string =>
  `${name} gets the label ${volumeLabel}=stay, which keeps it with its data. Its volumes stay protected if a later deploy removes the label`
