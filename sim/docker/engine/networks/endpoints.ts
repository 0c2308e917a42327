import type { PortConfig } from "../../../../core/model/endpoint.ts"
import type { Random } from "../../../../core/random.ts"
import { isUp, linksOf, type SimulatedContainer } from "../containers/container.ts"
import { type EndpointAddress, type LocalNetwork, newAddress } from "./networks.ts"

/** What a container gets from its engine for as long as it runs. */
export interface Endpoints {
  readonly Addresses: ReadonlyArray<EndpointAddress>
  readonly Ports: ReadonlyArray<PortConfig>
}

/** The start of the ephemeral port range. */
const firstPort = 32_768

const failed = "failed to set up container networking: "

export const missingNetwork = (name: string): string => `${failed}network ${name} not found`

const portTaken = (
  { Name }: SimulatedContainer,
  endpointId: string | undefined,
  { PublishedPort }: PortConfig,
): string =>
  `${failed}driver failed programming external connectivity on endpoint ${Name} (${endpointId}): Bind for 0.0.0.0:${PublishedPort} failed: port is already allocated`

/** Docker's error if a standalone container has one of a task's host ports. The scheduler knows only those of tasks. */
export function hostPortError(task: SimulatedContainer, others: ReadonlyArray<SimulatedContainer>): string | undefined {
  const bound = new Set(others.flatMap(({ State }) => (isUp(State) ? (State.Ports ?? []) : [])).map(keyOf))
  const taken = task.Request.ports?.find((port) => bound.has(keyOf(port)))
  return taken && portTaken(task, task.Id, taken)
}

/**
 * Connects a standalone container to its networks, and publishes its ports. Returns Docker's error if it cannot.
 * `overlays` has the addresses that the managers have granted, by network.
 */
export function connect(
  container: SimulatedContainer,
  others: ReadonlyArray<SimulatedContainer>,
  networks: ReadonlyArray<LocalNetwork>,
  random: Random,
  overlays?: ReadonlyMap<string, EndpointAddress>,
): Endpoints | string {
  const up = others.filter(({ Id, State }) => Id !== container.Id && isUp(State))
  for (const { name, alias } of container.Request.networks ? [] : linksOf(container.Settings?.HostConfig.Links))
    if (others.some(({ Name, State }) => Name === name && !isUp(State)))
      return `cannot link to a non running container: /${name} AS /${container.Name}/${alias}`
  const taken = new Set(up.flatMap(({ State }) => (State.Addresses ?? []).map(({ IPAddress }) => IPAddress)))
  const Addresses: Array<EndpointAddress> = []
  for (const { name, addresses } of container.Request.networks ?? [{ name: "bridge", addresses: [] }]) {
    const granted = overlays?.get(name)
    if (granted) {
      Addresses.push(granted)
      continue
    }
    const network = networks.find(({ Name, Id }) => Name === name || Id === name)
    if (network === undefined) return missingNetwork(name)
    const address = newAddress(network, taken, random, addresses[0])
    if (address === undefined)
      return `${failed}${addresses[0] ? "Address already in use" : "no available IPv4 addresses on this network's address pools"}`
    const mac =
      container.Settings?.Endpoints?.[name]?.MacAddress ||
      (Addresses.length === 0 && container.Settings?.Config.MacAddress)
    Addresses.push(mac ? { ...address, MacAddress: String(mac) } : address)
  }
  const bound = new Set(up.flatMap(({ Request, State }) => (State.Ports ?? Request.ports ?? []).map(keyOf)))
  const Ports: Array<PortConfig> = []
  for (const port of container.Request.ports ?? []) {
    const PublishedPort = port.PublishedPort || freePort(port, bound)
    const published = { ...port, PublishedPort }
    if (bound.has(keyOf(published))) return portTaken(container, Addresses[0]?.EndpointID, published)
    bound.add(keyOf(published))
    Ports.push(published)
  }
  return { Addresses, Ports }
}

const keyOf = ({ PublishedPort, Protocol = "tcp" }: PortConfig): string => `${PublishedPort}/${Protocol}`

function freePort(port: PortConfig, bound: ReadonlySet<string>): number {
  let PublishedPort = firstPort
  while (bound.has(keyOf({ ...port, PublishedPort }))) PublishedPort++
  return PublishedPort
}
