import type { Random } from "../../core/random.ts"
import { eventually } from "../eventually.ts"
import type { Fleet } from "../fleet.ts"
import { hostState } from "../host-state.ts"
import type { NodeProcess } from "../node-process.ts"
import { Clients } from "./clients.ts"
import type { LastingTarget } from "./lasting-client.ts"
import { LastingClients } from "./lasting-clients.ts"
import { serverCommand, webSocketPort } from "./server.ts"

/** Small, so that addresses are soon given to others. */
const usualSubnet = "10.95.0.0/25"
const network = "shop"
const firstPort = 8_000
/** How far a service's published port for WebSockets is from its other one. */
const webSocketOffset = 1_000
const second_ns = 1_000_000_000
/** Between two attempts at what is work for the cluster. */
const every_ms = 1_000
/** Between a client's requests to one service. */
const pause_ms = 1_000

/** How long a node may be silent, threefold: in calm times none is to be taken for dead because the machine is busy. */
export type Heartbeat = "5s" | "60s"

/** Services on one network, each with a published port; a server that finishes what it began, and a health check. */
export class Shop {
  readonly fleet: Fleet
  readonly services: ReadonlyArray<string>
  readonly clients = new Clients()
  readonly lasting = new LastingClients()
  readonly isPublished: boolean

  private constructor(fleet: Fleet, services: ReadonlyArray<string>, isPublished: boolean) {
    this.fleet = fleet
    this.services = services
    this.isPublished = isPublished
  }

  /** `isPublished`: with virtual IPs and published ports. Otherwise names lead to tasks: Docker's virtual IPs need IPVS. */
  static async open(fleet: Fleet, count: number, random: Random, isPublished: boolean): Promise<Shop> {
    const { cluster } = fleet
    const shop = new Shop(
      fleet,
      Array.from({ length: count }, (_, i) => `s${i}`),
      isPublished,
    )
    const [manager] = cluster.nodes
    if (manager === undefined) throw new Error("no node")
    const create = (path: string, body: { readonly Name: string; readonly [field: string]: unknown }) =>
      eventually(`${body.Name} is created`, async () => {
        const { status, error } = await manager.call("POST", path, { body, timeout_ms: 60_000 })
        // An answer may have been lost.
        if (status !== 201 && status !== 409) throw new Error(`${status} ${error}`)
      })
    const overlays = fleet.setups.flatMap(({ overlay }) => overlay ?? [])
    const IPAM = { Config: [{ Subnet: overlays.find(({ subnet }) => subnet)?.subnet ?? usualSubnet }] }
    const Options = Object.fromEntries(overlays.flatMap(({ options = {} }) => Object.entries(options)))
    await create("/networks/create", { Name: network, Driver: "overlay", Attachable: true, IPAM, Options })
    for (const [i, name] of shop.services.entries()) {
      const port = isPublished ? firstPort + i : undefined
      await create("/services/create", specOf(name, port, random.chance(0.5) ? "start-first" : "stop-first"))
    }
    return shop
  }

  /** Removes all of it. Succeeds once every host is as it was before. */
  async close(): Promise<void> {
    const { cluster, engines, before } = this.fleet
    const [manager] = cluster.nodes
    for (const name of this.services) await manager?.call("DELETE", `/services/${name}`)
    for (const { name } of cluster.nodes)
      await engines[cluster.nodes.findIndex((one) => one.name === name)]?.docker("rm", "--force", `client-${name}`)
    await eventually("the network is free", async () => {
      const { status, error } = (await manager?.call("DELETE", `/networks/${network}`)) ?? {}
      if (status !== 204 && status !== 404) throw new Error(`${status} ${error}`)
    })
    await eventually("every host is as it was", async () => {
      const now = await Promise.all(engines.map(hostState))
      const changed = now.findIndex((state, at) => before[at] !== undefined && state !== before[at])
      if (changed >= 0) throw new Error(`${before[changed]}\nbecame\n${now[changed]}`)
    })
  }

  async setHeartbeat(period: Heartbeat): Promise<void> {
    const { cluster, engines } = this.fleet
    const update = ["swarm", "update", "--dispatcher-heartbeat", period]
    await eventually("the heartbeat is set", async () => {
      await engines[0]?.docker("--host", `unix://${cluster.nodes[0]?.socketPath}`, ...update)
    })
  }

  /** Asks every service by name from a container on a node. */
  async askFrom(node: NodeProcess): Promise<void> {
    const pid = await this.#client(node)
    const targets = this.services.map((service) => ({ service, host: service, port: 80 }))
    this.clients.start(node.name, `/proc/${pid}/ns/net`, { targets, pause_ms }, () => ({ node: node.name, pid }))
    const lasting = this.services.flatMap((service) => this.#lastingTargets(service, 80, webSocketPort))
    this.lasting.start(node.name, `/proc/${pid}/ns/net`, lasting)
  }

  /** Asks from every node, and on every node's published ports from outside. */
  async ask(): Promise<void> {
    const { cluster, engines, outside } = this.fleet
    for (const node of cluster.nodes) await this.askFrom(node)
    if (!this.isPublished) return
    const published = cluster.nodes.flatMap(({ address }) =>
      this.services.map((service, i) => ({ service, host: address, port: firstPort + i })),
    )
    const lasting = published.flatMap(({ host, port }) => this.#lastingTargets(host, port, port + webSocketOffset))
    this.lasting.start("outside", `/run/netns/${outside.namespace}`, lasting)
    const options = { targets: published, pause_ms: pause_ms * 2 }
    this.clients.start("outside", `/run/netns/${outside.namespace}`, options, ({ host }) => {
      const index = cluster.nodes.findIndex(({ address }) => address === host)
      return { node: cluster.nodes[index]?.name ?? host, pid: engines[index]?.pid }
    })
  }

  /** Those that the set-ups ask for. Without virtual IPs, a socket would stay with the address of one task. */
  #lastingTargets(host: string, udp: number, websocket: number): ReadonlyArray<LastingTarget> {
    const protocols = this.isPublished ? this.fleet.setups.flatMap(({ clients }) => clients ?? []) : []
    return protocols.map((protocol) => ({ protocol, host, port: { udp, websocket }[protocol] }))
  }

  /** The first process of a new container on the node's host, which is on the network and no task: it stays when the node is drained. */
  async #client(node: NodeProcess): Promise<number> {
    const { cluster, engines } = this.fleet
    const body = { Image: "busybox:latest", Cmd: ["sleep", "1d"], HostConfig: { NetworkMode: network } }
    const name = `client-${node.name}`
    const run = async () => {
      const { status, error } = await node.call("POST", `/containers/create?name=${name}`, { body, timeout_ms: 60_000 })
      if (status !== 201 && status !== 409) throw new Error(`${status} ${error}`)
      const started = await node.call("POST", `/containers/${name}/start`, { timeout_ms: 60_000 })
      if (started.status >= 400 || started.status === 0) throw new Error(`${started.status} ${started.error}`)
    }
    await eventually(`${name} runs`, run, { every_ms })
    const engine = engines[cluster.nodes.indexOf(node)]
    return Number(await engine?.docker("inspect", "--format", "{{.State.Pid}}", name))
  }
}

const specOf = (name: string, port: number | undefined, order: "start-first" | "stop-first") => ({
  Name: name,
  TaskTemplate: {
    ContainerSpec: {
      Image: "busybox:latest",
      Command: serverCommand,
      Mounts: [{ Type: "bind", Source: "/", Target: "/host", ReadOnly: true }],
      StopGracePeriod: 20 * second_ns,
      Healthcheck: {
        Test: ["CMD-SHELL", "nc -w 5 127.0.0.1 80 </dev/null"],
        Interval: 30 * second_ns,
        Timeout: 120 * second_ns,
        StartPeriod: 300 * second_ns,
        // Engines before 25 wait for the interval instead.
        StartInterval: 1 * second_ns,
      },
    },
    Networks: [{ Target: network }],
    RestartPolicy: { Condition: "any", Delay: 0.1 * second_ns },
  },
  Mode: { Replicated: { Replicas: 3 } },
  UpdateConfig: { Parallelism: 1, Order: order, Monitor: 0.1 * second_ns, FailureAction: "continue" },
  EndpointSpec: port ? { Ports: publishedPorts(port) } : { Mode: "dnsrr" },
})

const publishedPorts = (port: number) => [
  { Protocol: "tcp", TargetPort: 80, PublishedPort: port },
  { Protocol: "udp", TargetPort: 80, PublishedPort: port },
  { Protocol: "tcp", TargetPort: webSocketPort, PublishedPort: port + webSocketOffset },
]
