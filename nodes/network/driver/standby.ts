import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import type { HostKernel } from "../host/kernel.ts"
import type { HostState } from "../host/state.ts"
import type { NetworkView } from "../view.ts"
import type { HostNetworkError } from "./commands.ts"
import { type StandbyNetwork, standbyChanges, standbyNetwork, standbyRouting, standbyTable } from "./standby-rules.ts"
import { ownPeer } from "./wanted-host.ts"

/**
 * Keeps the host's table of virtual IPs (standby-rules.ts), and knows whether a task can rely on it. It is apart from
 * the host's other tables, because it changes with every task of a network, and must not hold up changes of devices.
 */
export class Standby {
  readonly #view: NetworkView
  readonly #nodeId: string
  readonly #kernel: HostKernel
  readonly #lock = Semaphore.makeUnsafe(1)
  /** The networks as they were last written to the kernel's table. Undefined if its content is unknown. */
  #written: ReadonlyArray<StandbyNetwork> | undefined
  #hasLeft = false

  constructor(view: NetworkView, nodeId: string, kernel: HostKernel) {
    this.#view = view
    this.#nodeId = nodeId
    this.#kernel = kernel
  }

  /** Brings the table up to date. If nothing has changed, this starts no program. */
  get update(): Effect.Effect<void, HostNetworkError> {
    // If another program has changed the table, the second attempt replaces it.
    return this.#lock.withPermit(Effect.retry(this.#write, { times: 1 }))
  }

  /** Brings the table up to date, and also restores it if another program has removed it. */
  get repair(): Effect.Effect<void, HostNetworkError> {
    if (!this.#written?.length) return this.update
    const look = this.#kernel.change({ program: "nft", lines: [`list chain ${standbyTable} refuse`] })
    return Effect.catch(look, () => Effect.andThen(this.#lock.withPermit(this.#forget), this.update))
  }

  get leave(): Effect.Effect<void, HostNetworkError> {
    return Effect.suspend(() => {
      this.#hasLeft = true
      return this.update
    })
  }

  /** Whether the table would send each connection of this task to a valid target. It may lack the newest replicas. */
  balancesFor(taskId: string): boolean {
    return this.#placesOf(taskId).every(({ network, address }) => {
      const written = this.#written?.find(({ id, node }) => id === network.id && node === network.node)
      if (written === undefined) return false
      return [...network.targets].every(([virtualIp, wanted]) => {
        const present = written.targets.get(virtualIp) ?? []
        if (present.length === 0) return wanted.every((target) => target === address)
        return present.every((target) => wanted.includes(target))
      })
    })
  }

  /** Whether this task's connections reach the table. */
  routesFor(taskId: string, have: Pick<HostState, "rules" | "routes">): boolean {
    return this.#placesOf(taskId).every(({ network, address }) => {
      const { rules, routes } = standbyRouting(network, [address])
      return [...rules].every((rule) => have.rules.has(rule)) && [...routes].every((route) => have.routes.has(route))
    })
  }

  #placesOf(taskId: string) {
    return this.#view.networks.flatMap((id) => {
      const address = this.#view.endpointOf(id, taskId)?.address
      const network = address ? this.#network(id) : undefined
      return address && network ? [{ network, address }] : []
    })
  }

  #network(id: string): StandbyNetwork | undefined {
    return standbyNetwork(this.#view, ownPeer(this.#view, this.#nodeId, id))
  }

  readonly #forget = Effect.sync(() => {
    this.#written = undefined
  })

  get #write(): Effect.Effect<void, HostNetworkError> {
    return Effect.gen({ self: this }, function* () {
      const ids = this.#view.networks.filter((id) => ownPeer(this.#view, this.#nodeId, id)).sort()
      // The table may be that of another node on this host, or still be needed until the managers' records arrive.
      if (ids.length === 0 && this.#written === undefined && !this.#hasLeft) return

      const wanted = this.#hasLeft ? [] : ids.flatMap((id) => this.#network(id) ?? [])
      const lines = standbyChanges(this.#written, wanted)
      if (lines.length > 0) yield* Effect.tapError(this.#kernel.change({ program: "nft", lines }), () => this.#forget)
      this.#written = wanted
    })
  }
}
