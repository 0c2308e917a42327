import { once } from "node:events"
import { createServer, type Server, type Socket } from "node:net"
import * as api from "../../../client/api/index.ts"
import type { ContainerMachines, NodeContainer } from "../../../client/container-nodes/machines.ts"
import type { Tunnels } from "../../../client/container-nodes/tunnels.ts"
import type { Engine, RequestOptions } from "../../../client/engine-client.ts"
import { ifAnswered } from "../../../client/errors.ts"
import { reporting } from "../../../core/unexpected.ts"
import { joinStreams } from "../../../nodes/transport/join-streams.ts"
import type { StateFolder } from "../state.ts"

const briefly = (): RequestOptions => ({ signal: AbortSignal.timeout(10_000) })

/** The first answer of a manager with a quorum. Undefined if there is none. */
export async function askAnyManager<A>(
  folder: StateFolder,
  nodes: ReadonlyArray<NodeContainer>,
  ask: (engine: Engine, options: RequestOptions) => Promise<A>,
): Promise<A | undefined> {
  try {
    return await Promise.any(
      nodes.flatMap(({ name, isRunning }) => (isRunning ? ask(folder.engine(name), briefly()) : [])),
    )
  } catch (error) {
    if (error instanceof AggregateError) return undefined
    throw error
  }
}

/** Opens the cluster's published TCP ports on 127.0.0.1, as a load balancer in front of the nodes would. */
export class LoopbackPorts {
  readonly #folder: StateFolder
  readonly #machines: ContainerMachines
  readonly #tunnels: Tunnels
  /**
   * Whether each published port gets an arbitrary free local port instead of its own number. Such a port stays open, so
   * that its number does not change.
   */
  readonly #takesFreePorts: boolean
  readonly #servers = new Map<number, Server>()
  #nodes: ReadonlyArray<NodeContainer> = []
  /** The ingress ports, which are open on every node. Without a quorum, the last known ones stay. */
  #ingress: ReadonlyArray<number> = []
  /** By node: the ports that its engine has published. */
  readonly #local = new Map<string, ReadonlyArray<number>>()

  constructor(folder: StateFolder, machines: ContainerMachines, tunnels: Tunnels, takesFreePorts = false) {
    this.#takesFreePorts = takesFreePorts
    this.#folder = folder
    this.#machines = machines
    this.#tunnels = tunnels
  }

  /** Opens and closes ports to match the cluster, and returns those that are open. */
  async update(): Promise<api.LocalPorts> {
    this.#nodes = await this.#machines.list()
    await Promise.all([this.#readIngress(), ...this.#nodes.map((node) => this.#readLocal(node))])

    const wanted = new Set([this.#ingress, ...this.#local.values()].flat())
    for (const [port, server] of this.#servers) {
      if (wanted.has(port) || this.#takesFreePorts) continue
      server.close()
      this.#servers.delete(port)
    }
    for (const port of wanted) if (!this.#servers.has(port)) await this.#open(port)
    return Object.fromEntries([...this.#servers].map(([port, server]) => [port, Object(server.address()).port]))
  }

  async #readIngress(): Promise<void> {
    const services = await askAnyManager(this.#folder, this.#nodes, api.listServices)
    if (services === undefined) return
    this.#ingress = services
      .flatMap(({ Endpoint }) => Endpoint?.Ports ?? [])
      .filter(({ PublishMode, Protocol = "tcp" }) => PublishMode !== "host" && Protocol === "tcp")
      .flatMap(({ PublishedPort }) => PublishedPort ?? [])
  }

  async #readLocal({ name, isRunning }: NodeContainer): Promise<void> {
    const containers = isRunning ? await ifAnswered(api.listContainers(this.#folder.engine(name), briefly())) : []
    const ports = containers?.flatMap(({ Ports }) => Ports ?? []).filter(({ Type }) => Type === "tcp")
    if (ports)
      this.#local.set(
        name,
        ports.flatMap(({ PublicPort }) => PublicPort || []),
      )
  }

  /** Opens a port. If another program has it, it is tried again at the next update. */
  async #open(port: number): Promise<void> {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => void this.#forward(client, port))
    await once(server.listen(this.#takesFreePorts ? 0 : port, "127.0.0.1"), "listening").then(
      // An overlapping update may have opened the port meanwhile. Its server is the one that stays.
      () => (this.#servers.has(port) ? server.close() : this.#servers.set(port, server)),
      reporting(`cannot open port ${port}`, "EADDRINUSE", "EACCES"),
    )
  }

  async #forward(client: Socket, port: number): Promise<void> {
    client.on("error", () => client.destroy())
    const rank = ({ name }: NodeContainer): number => Number(this.#machines.isIsolated(name, this.#nodes))
    const entries = this.#nodes
      .filter(
        ({ name, isRunning }) => isRunning && (this.#ingress.includes(port) || this.#local.get(name)?.includes(port)),
      )
      .sort((a, b) => rank(a) - rank(b))
    for (const { name } of entries) {
      const stream = await ifAnswered(this.#tunnels.dial(name, port))
      if (stream) return client.destroyed ? void stream.destroy() : joinStreams(client, stream)
    }
    client.destroy()
  }
}
