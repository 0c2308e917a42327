import { type Instant, seconds } from "../../../core/instant.ts"
import { type StandaloneServer, standaloneServers_max } from "../../../core/model/data/folders.ts"
import { hasOnlyMountPoint, mayBeSameDirectory, placeBelow, serverOf } from "../../../core/model/data/servers.ts"
import type { VolumeOrder } from "../../../core/model/data/volume-orders.ts"
import { isOfProject } from "../../../core/model/labels/project-labels.ts"
import { hasShareLabel } from "../../../core/model/labels/volume-labels.ts"
import { oneOffLabel } from "../../../core/model/lifecycle.ts"
import type { VolumeEvent } from "../../engine/volumes.ts"
import type { ListedContainer } from "../../engine/writers.ts"
import { taskIdLabel } from "../container-request.ts"
import { remedyFor } from "../writers/words.ts"
import { Job, reportable } from "./job.ts"

/**
 * Reports the database servers on a network share that belong to no project (scheduler/folders/standalone-servers.ts).
 */
export class ServersJob extends Job<Extract<VolumeOrder, { readonly type: "list-servers" }>> {
  run(): void {
    this.context.command({ op: "list-servers", ...this.key, place: this.order.place })
  }

  handle(now: Instant, event: VolumeEvent): void {
    if (event.type === "failed") this.dueAt = now + seconds(1)
    if (event.type !== "servers") return
    const { root, containers } = event.listing
    const servers = containers
      .filter((container) => container.isRunning && this.#counts(container))
      .flatMap((container) => serverBelow(root, container) ?? [])
      // The report has a limit, so containers that merely have a database's mount point go last.
      .sort((a, b) => Number(a.HasOnlyMountPoint ?? false) - Number(b.HasOnlyMountPoint ?? false))
    this.setResult({ state: "plain", servers: servers.slice(0, standaloneServers_max) })
    this.dueAt = now + seconds(5)
  }

  /**
   * Whether to report a container. Tasks of projects and of `compose run` are left out, because the leader knows where
   * they serve, and so are tasks whose service has the label drydock.share.
   */
  #counts({ labels }: ListedContainer): boolean {
    if (labels["com.docker.swarm.node.id"] !== this.context.nodeId) return true
    const service = this.context.serviceOf(labels[taskIdLabel] ?? "")
    if (service === undefined) return false
    const { Labels = {} } = service
    return !isOfProject(Labels) && !(oneOffLabel in Labels) && !hasShareLabel(Labels)
  }
}

function serverBelow(root: string, container: ListedContainer): StandaloneServer | undefined {
  const program = { ...container, project: undefined, hasShareLabel: hasShareLabel(container.labels) }
  const server = serverOf(program)
  const place = placeBelow(root)
  if (server === undefined || server.hasShareLabel) return undefined
  if (!mayBeSameDirectory(server, { directory: place, mayBeBelow: true })) return undefined
  return {
    Container: reportable(container.name),
    Family: server.family,
    Directory: reportable(placeBelow("", server.directory.slice(place.length))),
    ...(server.mayBeBelow && { MayBeBelow: true }),
    ...(hasOnlyMountPoint(program) && { HasOnlyMountPoint: true }),
    Remedy: reportable(remedyFor(undefined, container)),
  }
}
