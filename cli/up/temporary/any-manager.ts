import { connect, createServer, type Socket } from "node:net"
import * as api from "../../../client/api/index.ts"
import { temporarySocket } from "../../../client/connection/up-folder.ts"
import { listenPrivately } from "../../../client/container-nodes/tunnels.ts"
import type { Engine, RequestOptions } from "../../../client/engine-client.ts"
import { ifAnswered } from "../../../client/errors.ts"
import { joinStreams } from "../../../nodes/transport/join-streams.ts"
import type { StateFolder } from "../state.ts"

/** How long to wait for a manager to answer a probe. It is longer than an election. */
const timeout_ms = 5_000
const check_ms = 1_000

type Probe = (engine: Engine, options: RequestOptions) => Promise<unknown>

const hasQuorum: Probe = api.listNodes
const isManager: Probe = (engine, options) => api.getUnknown(engine, "/drydock/status", options)

/**
 * One socket for the whole cluster. It forwards to the same manager for as long as that one serves, because a container
 * or an exec is known only to its own node.
 */
export class AnyManager {
  readonly host: string
  readonly #folder: StateFolder
  readonly #names: ReadonlyArray<string>
  readonly #server = createServer({ allowHalfOpen: true }, (client) => void this.#accept(client))
  readonly #clients = new Set<Socket>()
  #current: string
  #choosing: Promise<void> | undefined
  #timer: NodeJS.Timeout | undefined

  /** `names` are those of all nodes, since a test may promote any of them. */
  constructor(folder: StateFolder, names: ReadonlyArray<string>) {
    this.host = folder.host(temporarySocket)
    this.#folder = folder
    this.#names = names
    this.#current = names[0] ?? ""
  }

  async listen(): Promise<void> {
    await listenPrivately(this.#server, this.#folder.socketPath(temporarySocket))
    // Choose again periodically, or a client that keeps its connection would stay with a manager that is cut off.
    this.#timer = setInterval(() => this.#clients.size > 0 && this.#choose(), check_ms)
  }

  close(): void {
    clearInterval(this.#timer)
    this.#server.close()
    for (const client of this.#clients) client.destroy()
  }

  async #accept(client: Socket): Promise<void> {
    client.on("error", () => client.destroy())
    await this.#choose()
    if (client.destroyed || !this.#server.listening) return void client.destroy()
    this.#clients.add(client.once("close", () => this.#clients.delete(client)))
    joinStreams(client, connect({ path: this.#folder.socketPath(this.#current), allowHalfOpen: true }))
  }

  #choose(): Promise<void> {
    this.#choosing ??= this.#best().then((name) => {
      if (name !== this.#current) for (const client of this.#clients) client.destroy()
      this.#current = name
      this.#choosing = undefined
    })
    return this.#choosing
  }

  /**
   * Chooses a manager, preferably one with a quorum. Without a quorum, a manager that runs can at least report that.
   */
  async #best(): Promise<string> {
    const own = [this.#current]
    for (const probe of [hasQuorum, isManager]) {
      const found = (await this.#first(own, probe)) ?? (await this.#first(this.#names, probe))
      // Ask the present manager once more before switching: it may only have waited for an election.
      if (found) return found === this.#current ? found : ((await this.#first(own, probe, check_ms)) ?? found)
    }
    return this.#current
  }

  #first(names: ReadonlyArray<string>, probe: Probe, within_ms = timeout_ms): Promise<string | undefined> {
    const signal = AbortSignal.timeout(within_ms)
    return new Promise((resolve, reject) => {
      const asked = names.map(
        async (name) => (await ifAnswered(probe(this.#folder.engine(name), { signal }))) && resolve(name),
      )
      Promise.all(asked).then(() => resolve(undefined), reject)
    })
  }
}
