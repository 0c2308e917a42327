import { newHexId } from "../../../core/id.ts"
import { macOf, withoutPrefix } from "../../../core/ip.ts"
import type { Network, NetworkAttachment } from "../../../core/model/network.ts"
import { Random } from "../../../core/random.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Endpoint } from "../../network/record.ts"
import type { NetworkView } from "../../network/view.ts"
import { renderNetwork } from "./render-network.ts"
import { taskName } from "./render-task.ts"

/** A map with sorted keys, as Go writes it. */
const sorted = (entries: ReadonlyArray<readonly [string, object]>): object =>
  Object.fromEntries(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)))

/**
 * The Peers of an inspected network, and with ?verbose=true its services and their tasks on all nodes (libnetwork
 * agent.go, Services). Standalone containers are listed under a service with an empty name.
 */
export function networkDetails(view: NetworkView, { ID, Spec }: Network, verbose: boolean): object {
  const shown = ({ taskId, names: [Name = ""], address, nodeId }: Endpoint) => ({
    Name,
    EndpointID: endpointId(ID, taskId),
    EndpointIP: address,
    Info: { "Host IP": view.peer(ID, nodeId)?.dataPathAddr ?? "" },
  })
  const services = view
    .services(ID)
    .map(({ serviceId, names: [name = ""], virtualIp = noAddress, ports = [] }, index) => {
      const Ports = ports.map(({ targetPort, publishedPort }) => `Target: ${targetPort}, Publish: ${publishedPort}`)
      const Tasks = view
        .activeEndpoints(ID, serviceId)
        .filter(({ lost }) => !lost)
        .map(shown)
      return [name, { VIP: virtualIp, Ports, LocalLBIndex: firstFirewallMark + index, Tasks }] as const
    })
  const containers = view.activeEndpoints(ID, "").map(shown)
  const all = [["", { VIP: noAddress, Ports: [], LocalLBIndex: 0, Tasks: containers }] as const, ...services]
  const active = all.filter(([, { Tasks }]) => Tasks.length > 0)
  const peers = view.peers(ID)
  return {
    Labels: Spec.Labels ?? {},
    ...(peers.length > 0 && {
      Peers: peers.map(({ nodeId, dataPathAddr }) => ({ Name: nodeId.slice(0, 12), IP: dataPathAddr })),
    }),
    ...(verbose && active.length > 0 && { Services: sorted(active) }),
  }
}

/**
 * Renders a network from the node's own records. Undefined if the node is not on a network with that name, ID or unique
 * ID prefix.
 */
export function joinedNetwork(view: NetworkView, nodeId: string, name: string, verbose: boolean): object | undefined {
  const networks = view.networks.flatMap((id) => view.network(id) ?? [])
  const exact = networks.find(({ ID }) => ID === name) ?? networks.find(({ Spec }) => Spec.Name === name)
  const byPrefix = networks.filter(({ ID }) => ID.startsWith(name))
  const network = exact ?? (byPrefix.length === 1 ? byPrefix[0] : undefined)
  const own = network && view.peer(network.ID, nodeId)
  if (!network || !own) return undefined
  const Addresses = [own.address, ...(own.address6 ? [own.address6] : [])]
  const Containers = Object.fromEntries([nodeEndpoint(network, nodeId, { NetworkID: network.ID, Addresses })])
  return { ...renderNetwork(network), Containers, ...networkDetails(view, network, verbose) }
}

/**
 * Endpoints of one node on a network: its tasks' containers and its own address. Null if the node is not on the
 * network.
 */
export function endpointsOn(reader: Reader, network: Network, nodeId: string): object | null {
  const own = reader.get("nodes", nodeId)?.Attachments?.find(({ NetworkID }) => NetworkID === network.ID)
  const endpoints = reader.find("tasks", "node", nodeId).flatMap((task) => {
    const attachment = task.NetworksAttachments?.find(({ NetworkID }) => NetworkID === network.ID)
    if (task.Status.State !== "running" || attachment === undefined) return []
    return [
      [task.Status.ContainerStatus?.ContainerID ?? "", endpoint(taskName(reader, task), task.ID, attachment)] as const,
    ]
  })
  if (own) endpoints.push(nodeEndpoint(network, nodeId, own))
  return endpoints.length === 0 ? null : sorted(endpoints)
}

/** The node's load balancer endpoint. */
const nodeEndpoint = ({ Spec: { Name, Ingress } }: Network, nodeId: string, own: NetworkAttachment) =>
  [Ingress ? "ingress-sbox" : `lb-${Name}`, endpoint(`${Name}-endpoint`, nodeId, own)] as const

function endpoint(
  Name: string,
  owner: string,
  { NetworkID, Addresses: [address = "", address6 = ""] }: NetworkAttachment,
): object {
  return {
    Name,
    EndpointID: endpointId(NetworkID, owner),
    MacAddress: address === "" ? "" : macOf(withoutPrefix(address)),
    IPv4Address: address,
    IPv6Address: address6,
  }
}

const endpointId = (network: string, owner: string): string => newHexId(new Random(`endpoint ${network} ${owner}`))

/**
 * An absent address, as Docker 29 sends it. Earlier engines send "<nil>", which the docker CLI 29 cannot parse at any
 * API version.
 */
const noAddress = ""

/** Firewall marks of load balancers begin here. */
const firstFirewallMark = 256
