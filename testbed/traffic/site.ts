import type { Dockerd } from "../dockerd.ts"
import { eventually } from "../eventually.ts"
import { type Fleet, startFleet } from "../fleet.ts"
import { enter, publicSubnet } from "../lan.ts"
import { cli } from "../network-paths.ts"
import { Peer, serverPort } from "./peer.ts"
import { type Link, type Path, paths, ports, type Traffic, trafficFor } from "./table.ts"

const managerIpv6 = "2001:db8::11"
const router = "10.77.0.1"
/** After this silence, a request counts as lost. */
const lost_ms = Number(process.env.DRYDOCK_LOST_MS ?? 20_000)

export interface TrafficOptions {
  readonly dataPath: "vxlan" | "tunnel"
  /** The commands of other builds, for the manager and the worker. */
  readonly programs?: ReadonlyArray<string>
}

/** Two real hosts and a visitor, with a peer at each end of the paths of table.ts. */
export class TrafficSite {
  readonly fleet: Fleet
  readonly #peers = new Map<Path["from"] | Path["to"] | "the worker", Peer>()
  readonly #addresses = new Map<Path["via"] | Path["to"], string>()

  private constructor(fleet: Fleet) {
    this.fleet = fleet
  }

  static async start({ dataPath, programs = [] }: TrafficOptions): Promise<TrafficSite> {
    const flags = ["--publish-addr", "::", "--data-path", dataPath]
    const settings = (index: number) => ({ flags, ...(programs[index] && { program: programs[index] }) })
    const site = new TrafficSite(await startFleet({ managers: 1, workers: 1, settings }))
    try {
      await site.#startPeers()
      return site
    } catch (error) {
      await site.end()
      throw error
    }
  }

  /** Sends all traffic along all paths over a link. Returns what did not arrive whole. */
  async losses(link: Link): Promise<ReadonlyArray<string>> {
    this.setLink(link)
    const losses: Array<string> = []
    for (const path of paths) {
      for (const sent of trafficFor(link, path)) {
        await Promise.all([...this.#peers.values()].map((peer) => peer.perform({ type: "forget" })))
        await this.#send(path, sent, lost_ms).catch(({ message }: Error) => {
          const what = `${sent.protocol}, ${sent.up_bytes} bytes up and ${sent.down_bytes} down`
          losses.push(`from ${path.from} via ${path.via} to ${path.to}: ${what}: ${message}`)
        })
      }
    }
    return losses
  }

  setLink({
    mtu,
    router: narrow,
    visitorMtu,
    hasOffloads,
    filtersBridges,
    dropsFragments,
    lacksDefaultRoute,
  }: Link): void {
    const { lan, cluster, outside } = this.fleet
    const hosts = cluster.nodes.flatMap(({ machine }) => machine ?? [])
    for (const [index, host] of hosts.entries()) {
      lan.setLink(host, { mtu, hasOffloads: hasOffloads ?? false })
      const nextHop = narrow ? `via ${router} mtu ${narrow.isKnown ? narrow.mtu : mtu}` : "dev eth0"
      const drop = dropsFragments ? "iifname eth0 ip frag-off & 0x3fff != 0 drop;" : ""
      const script = `
        ip route replace ${hosts[1 - index]?.address} ${nextHop}
        ip route replace ${publicSubnet} dev public mtu lock ${visitorMtu ?? 1_500}
        ip route replace default via ${outside.address}
        ${lacksDefaultRoute ? "ip route del default" : ""}
        sysctl -qew net.bridge.bridge-nf-call-iptables=${filtersBridges ? 1 : 0}
        nft 'table ip path {}; flush table ip path; table ip path { chain in { type filter hook prerouting priority -450; ${drop} }; }'`
      enter(host.namespace, "sh", "-ec", script)
      enter(lan.switch, "ip", "route", "replace", host.address, "dev", "br0", "mtu", "lock", `${narrow?.mtu ?? mtu}`)
    }
  }

  async end(): Promise<void> {
    for (const peer of this.#peers.values()) peer.end()
    await this.fleet.end()
  }

  async #send({ from, via, to }: Path, sent: Traffic, timeout_ms: number): Promise<void> {
    const isVirtual = via === "the virtual IP"
    const [peer, host] = [this.#peers.get(from), this.#addresses.get(isVirtual ? to : via)]
    if (!peer || !host) throw new Error("there is no such path")
    await peer.perform({ type: "send", ...sent, host, port: isVirtual ? serverPort : ports[to], timeout_ms })
  }

  async #startPeers(): Promise<void> {
    const { lan, outside, engines, cluster } = this.fleet
    const [[manager, worker], [managerNode, workerNode]] = [engines, cluster.nodes]
    if (!manager || !worker || !managerNode || !workerNode) throw new Error("too few hosts")
    lan.addRouter(router)
    enter(manager.namespace, "ip", "address", "add", `${managerIpv6}/64`, "dev", "public", "nodad")
    enter(outside.namespace, "ip", "address", "add", "2001:db8::1/64", "dev", "eth0", "nodad")
    this.#addresses.set("the manager", managerNode.address).set("the worker", workerNode.address)
    this.#addresses.set("the manager's IPv6 address", managerIpv6).set("127.0.0.1", "127.0.0.1")

    const swarm = cli(`unix://${managerNode.socketPath}`)
    const idle = ["busybox", "sleep", "1d"]
    const publish = (port: number) => ["tcp", "udp"].map((protocol) => `--publish=${port}:${serverPort}/${protocol}`)
    const create = (name: string, role: string, ...options: ReadonlyArray<string>) =>
      swarm(
        ...`service create -d --no-resolve-image --name ${name} --constraint node.role==${role}`.split(" "),
        ...options,
        ...idle,
      )
    await worker.docker("run", "--detach", "--name", "control", ...publish(ports.control), ...idle)
    await create("bare", "worker", ...publish(ports.bare))
    for (const name of ["overlay", "encrypted"] as const) {
      const id = await swarm("network", "create", "-d", "overlay", ...(name === "encrypted" ? ["-o", name] : []), name)
      await create(name, "worker", "--network", name, ...publish(ports[name]))
      const format = `{{range .Endpoint.VirtualIPs}}{{if eq .NetworkID "${id}"}}{{.Addr}}{{end}}{{end}}`
      const virtualIp = async () => (await swarm("service", "inspect", "-f", format, name)).split("/")[0] || false
      this.#addresses.set(name, await eventually(`${name} has a virtual IP`, virtualIp))
    }
    for (const name of ["old", "new"]) await create(name, "manager", "--network", "overlay", "--network", "encrypted")

    for (const name of ["control", "bare", "overlay", "encrypted"] as const) {
      const server = new Peer(await namespaceOf(worker, name))
      this.#peers.set(name, server)
      await server.perform({ type: "serve" })
    }
    const newTask = await namespaceOf(manager, "new")
    this.#peers.set("a task", new Peer(await namespaceOf(manager, "old"))).set("a new task", new Peer(newTask))
    const machines = [
      ["a visitor", outside],
      ["the manager", manager],
      ["the worker", worker],
    ] as const
    for (const [name, { namespace }] of machines) this.#peers.set(name, new Peer(`/run/netns/${namespace}`))

    await this.#awaitPaths()
    // The daemon would restore a deleted table with the next change, but only adds to one that is switched off.
    const inNewTask = (command: string) => manager.inNamespace("nsenter", `--net=${newTask}`, "nft", command)
    await eventually("the new task has its rules", () => inNewTask("list table ip drydock"))
    await inNewTask("add table ip drydock { flags dormant; }")
    await this.#awaitPaths()
  }

  async #awaitPaths(): Promise<void> {
    for (const path of paths) {
      for (const protocol of ["tcp", "udp"] as const) {
        const send = () => this.#send(path, { protocol, up_bytes: 4, down_bytes: 4 }, 2_000)
        await eventually(`${protocol} passes ${JSON.stringify(path)}`, send, { every_ms: 200 })
      }
    }
  }
}

/** The network namespace of the running container whose name begins like this. */
export const namespaceOf = (engine: Dockerd, name: string): Promise<string> =>
  eventually(
    `${name} runs`,
    async () => {
      const id = await engine.docker("ps", "--quiet", "--filter", `name=^/?${name}`)
      return id !== "" && (await engine.docker("inspect", "--format", "/proc/{{.State.Pid}}/ns/net", id))
    },
    { every_ms: 300 },
  )
