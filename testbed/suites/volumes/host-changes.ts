import { type Millis, seconds } from "../../../core/instant.ts"
import type { CopyMark } from "../../../core/model/data/volume-mark.ts"
import { perform } from "../../../sim/actions/table.ts"
import { OrchestrationViolation } from "../../../sim/chaos/cluster/observation.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import { isUp, type SimulatedContainer } from "../../../sim/docker/engine/containers/container.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { Ledger } from "./ledger.ts"
import { roleLabel } from "./services.ts"
import { bootClone, bootSnapshot, takeSnapshot, type VolumeSnapshot } from "./snapshots.ts"

/** What operators do on hosts: restore their disks, clone them, let them join again, and restart their containers. */
export class HostChanges {
  readonly counts = { olderDisks: 0, clones: 0, rejoins: 0 }
  readonly #cluster: Cluster
  readonly #ledger: Ledger
  readonly #restoredMarks = new Set<CopyMark | undefined>()
  #snapshot: { readonly host: Host; readonly volumes: ReadonlyArray<VolumeSnapshot> } | undefined

  constructor(cluster: Cluster, ledger: Ledger) {
    this.#cluster = cluster
    this.#ledger = ledger
  }

  snapshot(host: Host): undefined {
    this.#snapshot = { host, volumes: takeSnapshot(host) }
  }

  /**
   * Restores, from the snapshot, the volumes of which the managers have since learned a newer revision. Nothing could
   * show that the others are older.
   */
  restoreSnapshot(): undefined {
    const { world } = this.#cluster
    const { host, volumes = [] } = this.#snapshot ?? {}
    if (host === undefined || !world.hosts.includes(host)) return
    const older = volumes.filter(({ volume, mark }) => {
      const { Identity } = world.bestStore()?.get("volumes", volume.Name) ?? {}
      return mark !== undefined && mark.id === Identity?.ID && (mark.revision ?? 0) < (Identity.Revision ?? 0)
    })
    if (older.length === 0) return

    this.counts.olderDisks++
    for (const { mark } of older) this.#restoredMarks.add(mark)
    this.#ledger.allowDeletion(() => bootSnapshot(host, older))
  }

  /** Whether the host's copy is still one that was put back from a snapshot. */
  isRestored(host: Host, volume: string): boolean {
    return this.#restoredMarks.has(host.engine.volumeMarks.get(volume))
  }

  /** Runs a clone beside a worker that all managers can reach. The clone must get no session. */
  clone(original: Host): undefined {
    const { world } = this.#cluster
    const reaches = ({ name }: Host): boolean =>
      world.network.connected(name, original.name) && world.network.connected(original.name, name)
    if (!isActiveWorker(original) || !world.hosts.every(reaches)) return

    this.counts.clones++
    const clone = bootClone(world, original)
    const hasSession = (): boolean => clone.node?.agent?.session !== undefined
    this.#run(seconds(20), hasSession)
    if (hasSession())
      throw new OrchestrationViolation(
        "one host for a node",
        world.now,
        `${clone.name} has got the session of ${original.name}`,
      )
    this.#cluster.apply({ type: "remove", host: clone.name })
  }

  /**
   * Makes a worker leave and join again, as after an expired certificate: the host keeps its disk, and gets a new node
   * ID.
   */
  rejoin(host: Host, removesNode: boolean): undefined {
    if (!isActiveWorker(host)) return
    const { name, nodeId } = host
    perform(this.#cluster, { do: "leave", host: name, force: true })
    this.#run(seconds(30), () => host.node?.state === "inactive")
    if (host.node?.state !== "inactive") return

    this.counts.rejoins++
    perform(this.#cluster, { do: "join", host: name, role: "worker" })
    if (removesNode) perform(this.#cluster, { do: "remove-node", host: nodeId, force: true, at: "leader" })
  }

  /** `docker stop` of a writer through the engine's own socket, or `docker restart`. */
  stopContainer(host: Host, volume: string, { restarts }: { readonly restarts: boolean }): undefined {
    const findRunning = () =>
      writersOn(host, volume)
        .filter(({ State }) => isUp(State))
        .map(({ Id }) => Id)
    const [containerId] = findRunning()
    if (containerId === undefined) return
    this.#cluster.apply({ type: "engine", host: host.name, request: { op: "stop", containerId, grace_ms: seconds(1) } })
    this.#run(seconds(2), () => !findRunning().includes(containerId))
    if (restarts) this.#cluster.apply({ type: "engine", host: host.name, request: { op: "start", containerId } })
  }

  /** `docker start` of each writer that has exited. */
  startContainers(host: Host, volume: string): undefined {
    for (const { Id: containerId, State } of writersOn(host, volume)) {
      if (State.Status !== "exited") continue
      this.#cluster.apply({ type: "engine", host: host.name, request: { op: "start", containerId } })
      this.#ledger.check()
    }
  }

  #run(span: Millis, isDone: () => boolean): void {
    const end = this.#cluster.now + span
    this.#cluster.runUntil(() => {
      this.#ledger.check()
      return isDone() || this.#cluster.now >= end
    })
  }
}

const isActiveWorker = ({ role, node, conditions, isStopping }: Host): boolean =>
  role === "worker" && node?.state === "active" && !node.isLeaving && !conditions.isFrozen && !isStopping

function writersOn({ hasEngine, conditions, engine }: Host, volume: string): ReadonlyArray<SimulatedContainer> {
  if (!hasEngine || conditions.isFrozen) return []
  return engine.containers().filter(({ Request, Volumes }) => roleLabel in Request.labels && Volumes.includes(volume))
}
