import { reporting, reportUnless } from "../../core/unexpected.ts"
import { quorumOf } from "../../nodes/protocol/quorum.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import * as api from "../api/index.ts"
import { isLoopback } from "../connection/address.ts"
import type { Engine } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { branchOf } from "../interruptible.ts"
import { otherManagers, usableHost } from "./addresses.ts"
import { type Standing, searchManager } from "./search.ts"
import { isStatus } from "./status.ts"

export interface ManagersOptions {
  /** The addresses that the user has named, the preferred one first. */
  readonly hosts: readonly [string, ...ReadonlyArray<string>]
  readonly connect: (host: string) => Engine
  readonly onSwitch?: (from: string, to: string) => void
}

/** A search for a manager, shared by all requests that wait for one. It ends when none waits any more. */
interface Search {
  readonly done: Promise<void>
  readonly stop: AbortController
  waiting: number
}

/** The addresses of a cluster's managers, and the one in use. `failoverEngine` sends requests through it. */
export class Managers {
  readonly named: ManagersOptions["hosts"]
  readonly #options: ManagersOptions
  readonly #clients = new Map<string, Engine>()
  /** Addresses that the user has not named, each with the node that must answer there. */
  readonly #found = new Map<string, string>()
  readonly #closed = new AbortController()
  #host: string
  #clusterId: string | undefined
  #maySimulate: boolean
  #search: Search | undefined

  constructor(options: ManagersOptions) {
    this.#options = options
    this.named = options.hosts
    this.#host = options.hosts[0]
    this.#maySimulate = options.hosts.length === 1 && isLoopback(this.#host)
  }

  get host(): string {
    return this.#host
  }

  get mayHaveOthers(): boolean {
    return this.named.length > 1 || this.#found.size > 0 || this.#maySimulate
  }

  client(host = this.#host): Engine {
    const client = this.#clients.get(host) ?? this.#options.connect(host)
    this.#clients.set(host, client)
    return client
  }

  /** Judges a host by its answer to GET /info. A manager of another cluster than the first one seen is unusable. */
  judge(host: string, { Swarm }: api.Info): Standing {
    const expected = this.#found.get(host)
    if (!Swarm?.ControlAvailable || (expected !== undefined && expected !== Swarm.NodeID)) return "unusable"
    if (Swarm.Error) return "no quorum"
    this.#clusterId ??= Swarm.Cluster?.ID
    return this.#clusterId === Swarm.Cluster?.ID ? "serves" : "unusable"
  }

  /**
   * Switches managers according to a cluster status. Screens that poll the status need this: a manager serves it even
   * without a quorum, so no failed request would cause a failover. Call `close` at the end.
   */
  observe(status: ClusterStatus): void {
    this.#learn(status)
    if (status.simulation) this.#switchTo(usableHost(this.#host, status))
    else if (!quorumOf(status).leader && !this.#search) void this.search(this.#closed.signal)
  }

  close(): void {
    this.#closed.abort()
  }

  /** Changes `host` if another manager is better. Never rejects. */
  async search(signal?: AbortSignal): Promise<void> {
    if (signal?.aborted) return
    const stop = new AbortController()
    this.#search ??= {
      done: this.#searchUntil(stop.signal).catch(reporting("cannot search for a manager")),
      stop,
      waiting: 0,
    }
    const search = this.#search
    search.waiting++
    await new Promise<void>((resolve) => {
      const leave = (): void => {
        signal?.removeEventListener("abort", leave)
        resolve()
      }
      signal?.addEventListener("abort", leave)
      void search.done.then(leave)
    })
    if (--search.waiting > 0) return
    search.stop.abort()
    this.#search = undefined
  }

  async #searchUntil(signal: AbortSignal): Promise<void> {
    if (this.#maySimulate) await this.#askSimulation(signal)
    const hosts = [...new Set([this.#host, ...this.named, ...this.#found.keys()])]
    if (hosts.length === 1) return
    const probe = async (host: string, ended: AbortSignal): Promise<Standing> => {
      try {
        return this.judge(host, await api.getInfo(this.client(host), { signal: branchOf(ended) }))
      } catch {
        // Even making the client can fail, for example for a wrong address.
        return "unusable"
      }
    }
    this.#switchTo((await searchManager(hosts, probe, signal)) ?? this.#host)
  }

  /**
   * Asks whether the host is simulated, and learns the other managers from its status, which it serves even after a
   * crash. In the demo, a crashed host also passes a probe, but has no engine.
   */
  async #askSimulation(signal: AbortSignal): Promise<void> {
    const status = await api.getUnknown(this.client(), "/drydock/status", { signal }).catch((error: unknown) => {
      if (!(error instanceof CliError || signal.aborted)) reportUnless("cannot ask the host for its status", error)
    })
    if (isStatus(status) && status.simulation) this.observe(status)
    if (!signal.aborted) this.#maySimulate = false
  }

  #learn(status: ClusterStatus): void {
    this.#maySimulate = false
    for (const { host, nodeId } of otherManagers(this.#host, status))
      if (!this.named.includes(host)) this.#found.set(host, nodeId)
  }

  #switchTo(host: string): void {
    if (host !== this.#host) this.#options.onSwitch?.(this.#host, host)
    this.#host = host
  }
}
