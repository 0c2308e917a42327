import { contains, parseAddress, parseCidr } from "../../../core/ip.ts"
import { groupRoutes, type IngressRoute } from "../ingress/routes.ts"
import type { NetworkView } from "../view.ts"

/*
 * The kernel chooses a task for the first datagram of a socket, and remembers it for as long as more follow. So a
 * sender that never pauses would go on sending to a task that has ended, unless its entry is removed.
 */

/** An entry of the kernel's connection tracking. */
export interface UdpFlow {
  readonly source: string
  readonly sourcePort: number
  readonly destination: string
  readonly port: number
  /** Where the flow's datagrams really go: the destination itself, unless a rule has replaced it. */
  readonly receiver: string
}

/** Parses /proc/net/nf_conntrack, or the output of `conntrack -L`. */
export function parseUdpFlows(text: string): ReadonlyArray<UdpFlow> {
  const entries = text.matchAll(/\budp +17 .*?src=([\d.]+) dst=([\d.]+) sport=(\d+) dport=(\d+) .*?src=([\d.]+) /g)
  return [...entries].map(([, source = "", destination = "", sourcePort, port, receiver = ""]) => ({
    source,
    sourcePort: Number(sourcePort),
    destination,
    port: Number(port),
    receiver,
  }))
}

/** Whether a container's flow goes to a virtual IP on these networks, but reaches no usable task of that service. */
export function isStaleForVirtualIp(view: NetworkView, networkIds: ReadonlyArray<string>, flow: UdpFlow): boolean {
  return networkIds.some((id) => {
    const service = view.serviceAt(id, flow.destination)
    if (service === undefined) return false
    const endpoint = view.endpointAt(id, flow.receiver)
    if (endpoint?.serviceId !== service.serviceId || endpoint.isCutOff) return true
    // A task that is about to stop keeps its flows, like its connections. One on a lost node does not.
    return view.unreachable.has(endpoint.nodeId) && !view.activeEndpoints(id, service.serviceId).includes(endpoint)
  })
}

interface PortState {
  /** Whether the kernel forwards the port, and not the daemon. */
  readonly isForwarded: boolean
  /** The tasks that may keep their flows, by address: present and former targets that still exist. */
  readonly tasks: ReadonlyMap<string, string>
}

interface PortStep {
  readonly state: PortState
  readonly mayBeStale: boolean
}

/** The published UDP ports of a host, and the tasks that their flows may lead to. */
export class PublishedUdpPorts {
  readonly #view: NetworkView
  #ports: ReadonlyMap<number, PortState> = new Map()

  constructor(view: NetworkView) {
    this.#view = view
  }

  has(port: number): boolean {
    return this.#ports.has(port)
  }

  /** Sets the current routes. Returns the ports that may have stale flows as a result. */
  set(routes: ReadonlyArray<IngressRoute>): ReadonlyArray<number> {
    const before = this.#ports
    const ports = new Map<number, PortState>()
    const changed: Array<number> = []
    for (const group of groupRoutes(routes).filter(([route]) => route.protocol === "udp")) {
      // Ports with the same past and the same targets share their state.
      const steps = new Map<PortState | undefined, PortStep>()
      for (const { publishedPort, targets } of group) {
        const earlier = before.get(publishedPort)
        const step = steps.get(earlier) ?? this.#step(earlier, targets)
        steps.set(earlier, step)
        ports.set(publishedPort, step.state)
        if (step.mayBeStale) changed.push(publishedPort)
      }
    }
    before.forEach(({ tasks }, port) => {
      if (tasks.size > 0 && !ports.has(port)) changed.push(port)
    })
    this.#ports = ports
    return changed
  }

  #step(earlier: PortState | undefined, targets: IngressRoute["targets"]): PortStep {
    const former = [...(earlier?.tasks ?? [])]
    const current = targets.flatMap(({ address, taskId }) => (address ? [[address, taskId] as const] : []))
    const tasks = new Map([...former.filter(([, taskId]) => this.#isAlive(taskId)), ...current])
    const isForwarded = current.length > 0 && current.length === targets.length
    const hasLostTask = former.some(([address, taskId]) => tasks.get(address) !== taskId)
    return { state: { isForwarded, tasks }, mayBeStale: hasLostTask || (isForwarded && !earlier?.isForwarded) }
  }

  /** Whether a flow to a published port of this host no longer reaches one of that port's tasks directly. */
  isStale({ destination, port, receiver }: UdpFlow): boolean {
    const state = this.#ports.get(port)
    // The sender began before the kernel forwarded the port. It reaches the daemon at best, which hides its address.
    if (receiver === destination) return state?.isForwarded === true
    const subnet = parseCidr(this.#view.network(this.#ingressId)?.Allocation?.IPAM.Config?.[0]?.Subnet ?? "")
    const address = parseAddress(receiver)
    // A flow that the engine has redirected is not ours.
    return subnet !== undefined && address !== undefined && contains(subnet, address) && !state?.tasks.has(receiver)
  }

  get #ingressId(): string {
    return this.#view.networks.find((id) => this.#view.network(id)?.Spec.Ingress) ?? ""
  }

  #isAlive(taskId: string): boolean {
    const endpoint = this.#view.endpointOf(this.#ingressId, taskId)
    return endpoint !== undefined && !endpoint.isCutOff && !this.#view.unreachable.has(endpoint.nodeId)
  }
}
