import type { PortConfig } from "../../../core/model/endpoint.ts"
import { arePortsEqual, type PublishedPort } from "../../network/record.ts"

type Publisher = { readonly Ports?: ReadonlyArray<PortConfig> } | undefined

/** A cache of converted lists of ports. All tasks of a service ask for the same list, which may be long. */
const known = new WeakMap<ReadonlyArray<PortConfig>, ReadonlyArray<PublishedPort>>()

/** The ports that the routing mesh forwards, as network records have them. */
export function ingressPorts({ Ports }: Publisher = {}): ReadonlyArray<PublishedPort> {
  if (Ports === undefined) return []
  const found = known.get(Ports)
  if (found) return found

  const ports: Array<PublishedPort> = []
  for (const { PublishMode = "ingress", Protocol = "tcp", PublishedPort = 0, TargetPort } of Ports)
    if (PublishMode === "ingress" && Protocol !== "sctp" && TargetPort)
      ports.push({ protocol: Protocol, publishedPort: PublishedPort, targetPort: TargetPort })
  known.set(Ports, ports)
  return ports
}

export const hasSamePorts = (a: Publisher, b: Publisher): boolean => arePortsEqual(ingressPorts(a), ingressPorts(b))
