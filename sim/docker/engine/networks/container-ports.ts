import type { PortConfig } from "../../../../core/model/endpoint.ts"
import { hostIpsOf } from "../../../../core/model/labels/values/container-keys.ts"
import { type Json, listAt, objectAt } from "../../../../nodes/api/http/json.ts"
import { isUp, type SimulatedContainer } from "../containers/container.ts"

interface ListedPort {
  readonly IP: string
  readonly PrivatePort: number
  readonly PublicPort: number
  readonly Type: string
}

/** The ports published in host mode while the container runs: at the address that was asked for, or once for each address family. */
export function listedPorts({ Request, State, Settings }: SimulatedContainer): ReadonlyArray<ListedPort> {
  if (!isUp(State)) return []
  return (State.Ports ?? Request.ports ?? []).flatMap((port) => {
    const { TargetPort = 0, PublishedPort = 0, Protocol = "tcp" } = port
    const address = hostAddress(objectAt(Settings?.HostConfig, "PortBindings"), port)
    const asked = address ? [address] : hostIpsOf(Request.spec, port)
    const addresses = asked.length > 0 ? asked : ["0.0.0.0", "::"]
    return addresses.map((IP) => ({ IP, PrivatePort: TargetPort, PublicPort: PublishedPort, Type: Protocol }))
  })
}

function hostAddress(bindings: Json, { TargetPort, PublishedPort, Protocol }: PortConfig): string {
  const own = listAt(bindings, `${TargetPort}/${Protocol}`).map((one) => objectAt(one))
  const found = own.find(({ HostPort }) => Number(HostPort) === PublishedPort) ?? own.find(({ HostPort }) => !HostPort)
  return String(found?.HostIp ?? "")
}

/** The ports that a running container or its image exposes, such as "6379/tcp". Docker lists none without a network of its own. */
export function exposedPorts({ Defaults, Settings, State }: SimulatedContainer): ReadonlyArray<string> {
  if (!isUp(State) || /^(host|none|container:.*)$/.test(String(Settings?.HostConfig.NetworkMode))) return []
  const all = Object.keys({ ...Defaults?.ExposedPorts, ...objectAt(Settings?.Config, "ExposedPorts") })
  return [...new Set(all.map((port) => (port.includes("/") ? port : `${port}/tcp`)))]
}

/** What `docker ps` lists: the published ports, then those that are only exposed. */
export function allPorts(container: SimulatedContainer): ReadonlyArray<Partial<ListedPort>> {
  const published = listedPorts(container)
  const others = exposedPorts(container)
    .filter((port) => !published.some(({ PrivatePort, Type }) => port === `${PrivatePort}/${Type}`))
    .map((port) => ({ PrivatePort: Number.parseInt(port, 10), Type: port.replace(/.*\//, "") }))
  return [...published, ...others]
}

/** A container's ports as `docker inspect` shows them. */
export function portBindings(container: SimulatedContainer): object {
  const bindings: Record<string, Array<{ readonly HostIp: string; readonly HostPort: string }>> = {}
  for (const { IP, PrivatePort, PublicPort, Type } of listedPorts(container)) {
    const key = `${PrivatePort}/${Type}`
    const list = bindings[key] ?? []
    bindings[key] = [...list, { HostIp: IP, HostPort: String(PublicPort) }]
  }
  return { ...Object.fromEntries(exposedPorts(container).map((port) => [port, null])), ...bindings }
}
