import type { LocalNetwork } from "../../../nodes/api/backend.ts"
import { fenceNetwork } from "../../../nodes/engine/engine.ts"
import { isUp, type SimulatedContainer } from "../engine/containers/container.ts"
import type { EndpointAddress } from "../engine/networks/networks.ts"

/**
 * Networks of a container by name, as list and inspect show them. One without any of the cluster's is on the engine's
 * bridge.
 */
export function endpoints(container: SimulatedContainer, locals: ReadonlyArray<LocalNetwork>): object {
  const fence = container.State.IsFenced && { [fenceNetwork]: endpoint({ id: "", address: "", aliases: [] }) }
  return { ...workingEndpoints(container, locals), ...fence }
}

function workingEndpoints(container: SimulatedContainer, locals: ReadonlyArray<LocalNetwork>): object {
  const { Id, Request, State, Settings } = container
  if (Settings && State.Addresses) return ownEndpoints(container, State.Addresses)
  const networks = Request.networks ?? []
  if (networks.length === 0) {
    const bridge = locals.find(({ Name }) => Name === "bridge")
    return { bridge: endpoint({ id: bridge?.Id ?? "", address: "", aliases: null }) }
  }
  const running = State.Status === "running"
  return Object.fromEntries(
    networks.map(({ id, name, addresses, aliases }) => {
      const address = running ? (addresses[0] ?? "") : ""
      return [
        name,
        {
          ...endpoint({ id, address, aliases: aliases.length > 0 ? [...aliases, Id.slice(0, 12)] : null }),
          ...Settings?.Endpoints?.[name],
        },
      ]
    }),
  )
}

/** The endpoints of a standalone container. */
const ownEndpoints = (
  { Id, Name, Request, State, Settings }: SimulatedContainer,
  addresses: ReadonlyArray<EndpointAddress>,
): object =>
  Object.fromEntries(
    addresses.map(({ Network, AttachmentID: _, ...given }) => {
      const own = isUp(State)
        ? given
        : { ...given, Gateway: "", IPAddress: "", IPPrefixLen: 0, MacAddress: "", EndpointID: "" }
      const Aliases = Request.networks?.find(({ name }) => name === Network)?.aliases ?? null
      const blank = endpoint({ id: "", address: "", aliases: null })
      const { IPAMConfig = null, Links = null, DriverOpts = null } = Settings?.Endpoints?.[Network] ?? {}
      return [
        Network,
        {
          ...blank,
          ...own,
          IPAMConfig,
          Links,
          DriverOpts,
          Aliases,
          DNSNames: [Name, ...(Aliases ?? []), Id.slice(0, 12)],
        },
      ]
    }),
  )

function endpoint(of: {
  readonly id: string
  readonly address: string
  readonly aliases: ReadonlyArray<string> | null
}): object {
  const [IPAddress = "", prefix = "0"] = of.address.split("/")
  return {
    IPAMConfig: IPAddress === "" ? null : { IPv4Address: IPAddress },
    Links: null,
    Aliases: of.aliases,
    NetworkID: of.id,
    EndpointID: "",
    Gateway: "",
    IPAddress,
    IPPrefixLen: Number(prefix),
    IPv6Gateway: "",
    GlobalIPv6Address: "",
    GlobalIPv6PrefixLen: 0,
    MacAddress: "",
    DriverOpts: null,
  }
}
