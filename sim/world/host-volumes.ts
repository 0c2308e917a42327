import type { Millis } from "../../core/instant.ts"
import type { SimulatedEngine } from "../docker/engine/simulated-engine.ts"
import { type IncomingCopy, type Receipt, SimulatedVolumes } from "../docker/engine/volumes/volume-host.ts"
import type { EventQueue } from "../time/event-queue.ts"
import type { HostConditions } from "./host-conditions.ts"

/** What copies of volumes need of a simulated host. */
export interface CopyingHost {
  readonly name: string
  readonly nodeId: string
  readonly engine: SimulatedEngine
  readonly hasEngine: boolean
  readonly conditions: HostConditions
  readonly volumes: HostVolumes
}

export interface CopyingWorld {
  readonly queue: EventQueue
  readonly network: { connected(from: string, to: string): boolean }
  readonly hosts: () => ReadonlyArray<CopyingHost>
}

/** How long a real link stays silent before it counts as broken. */
const silence_ms: Millis = 6_000

/** The copier of a simulated host. Its passes reach the target while both hosts are up and not cut off from each other. */
export class HostVolumes {
  readonly incoming = new Map<string, IncomingCopy>()
  /** The running copier, or undefined while the host is down. */
  copier: SimulatedVolumes | undefined
  readonly #host: CopyingHost
  readonly #world: CopyingWorld

  constructor(host: CopyingHost, world: CopyingWorld) {
    this.#host = host
    this.#world = world
  }

  start(): SimulatedVolumes {
    const host = this.#host
    const { queue, network, hosts } = this.#world
    const after = (delay_ms: Millis, then: () => void): void =>
      void queue.after(delay_ms, () => {
        if (this.copier === copier) host.conditions.deliver(then)
      })
    const copier: SimulatedVolumes = new SimulatedVolumes({
      engine: () => (host.hasEngine ? host.engine : undefined),
      now: () => queue.now,
      after,
      incoming: this.incoming,
      isDiskFull: () => host.conditions.disk.full === true,
      deliver: (to, parcel, done) => {
        const target = hosts().find(({ nodeId }) => nodeId === to.nodeId)
        const isLinked =
          target && network.connected(host.name, target.name) && network.connected(target.name, host.name)
        const receiver = isLinked && !target.conditions.isFrozen ? target.volumes.copier : undefined
        const receipt: Receipt = receiver?.take(host.nodeId, parcel) ?? { error: "the connection to the target broke" }
        after(receiver ? 1 : silence_ms, () => done(receipt))
      },
    })
    this.copier = copier
    return copier
  }
}
