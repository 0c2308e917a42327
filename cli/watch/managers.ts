import type { Engine } from "../../client/engine-client.ts"
import { CliError, messageOf } from "../../client/errors.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { otherManagers, type RemoteManager, usableHost } from "./any-manager.ts"
import { fetchStatus } from "./fetch.ts"
import { quorumOf } from "./quorum.ts"

/** A cluster's managers as one source: when the one in use fails or loses its quorum, another takes its place. */
export class Managers {
  readonly #connect: (host: string) => Engine
  readonly #clients = new Map<string, Engine>()
  /** The manager whose status is read. */
  #host: string
  #latest: ClusterStatus | undefined
  #isSearching = false

  constructor(named: string, connect: (host: string) => Engine) {
    this.#host = named
    this.#connect = connect
  }

  /** Where commands go. In a simulation, a crashed host still serves the status, but nothing else. */
  get host(): string {
    return this.#latest?.simulation ? usableHost(this.#host, this.#latest) : this.#host
  }

  get engine(): Engine {
    return this.#client(this.host)
  }

  /** Rejects with the error of the manager in use if none answers. */
  async status(): Promise<ClusterStatus> {
    const host = this.#host
    try {
      const status = await this.#fetch(host)
      // A search may have found a better manager meanwhile.
      if (host !== this.#host) return this.#latest ?? status
      this.#latest = status
      if (!status.simulation && !hasLeader(status)) void this.#searchForLeader()
      return status
    } catch (error) {
      if (this.#latest === undefined) throw error
      // The advice for a first connection, to start a cluster, would be wrong now.
      const failure = new CliError(messageOf(error).replace(/: is (a cluster running|that machine down)\?.*/, ""))
      return this.#switchTo(() => true).catch(() => Promise.reject(failure))
    }
  }

  /** This manager may be the one that is cut off. Its picture is shown while the others are asked. */
  async #searchForLeader(): Promise<void> {
    if (this.#isSearching) return
    this.#isSearching = true
    await this.#switchTo(hasLeader).catch(() => {})
    this.#isSearching = false
  }

  async #switchTo(isGood: (status: ClusterStatus) => boolean): Promise<ClusterStatus> {
    const ask = async ({ host, nodeId }: RemoteManager) => {
      const status = await this.#fetch(host)
      // The address was derived, so check that it is the expected manager: commands must never go to another cluster.
      const isExpected = status.managers.some((manager) => !manager.partial && manager.nodeId === nodeId)
      if (!isExpected || !isGood(status)) throw new CliError(`${host} cannot be used`)
      return { host, status }
    }
    const { host, status } = await Promise.any(this.#latest ? otherManagers(this.#host, this.#latest).map(ask) : [])
    this.#host = host
    this.#latest = status
    return status
  }

  #fetch(host: string): Promise<ClusterStatus> {
    return fetchStatus(this.#client(host), host, true)
  }

  #client(host: string): Engine {
    const client = this.#clients.get(host) ?? this.#connect(host)
    this.#clients.set(host, client)
    return client
  }
}

const hasLeader = (status: ClusterStatus): boolean => quorumOf(status).leader !== undefined
