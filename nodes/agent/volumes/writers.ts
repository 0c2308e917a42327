import type { Sharing } from "../../../core/model/data/volume-orders.ts"
import { shareLabel } from "../../../core/model/labels/volume-labels.ts"
import type { MountingContainer } from "../../engine/volumes.ts"

/** The container beside which a task of `service` must not write. A task of another swarm counts as standalone. */
export function findOtherWriter(
  { service, nodeId }: { readonly service: string; readonly nodeId: string },
  running: ReadonlyArray<MountingContainer>,
  { rivals, open, containers = [] }: Sharing,
): MountingContainer | undefined {
  if (open.includes(service)) return undefined
  return running.find((other) => {
    if (other.allowsWriters) return false
    if (other.nodeId !== nodeId) return !containers.includes(other.name)
    return (
      other.service !== service && rivals.some((pair) => pair.includes(service) && pair.includes(other.service ?? ""))
    )
  })
}

/** As `docker service ps` shows it. */
export function describeOtherWriter(volume: string, { name, service }: MountingContainer): string {
  const remedy =
    service === undefined
      ? `stop it with 'docker stop ${name}' on that node`
      : `remove the service ${service} if this one replaces it`
  return `waiting for volume ${volume}, which the container ${name} writes to; ${remedy}, or set the label ${shareLabel}=true if both may write`
}
