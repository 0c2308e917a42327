import { always, invalid, listOf, pointer, struct, type TypeOf, text, uint32, word } from "../go/json/types.ts"

/** A published port. As in the engine, an unknown protocol or publish mode counts as the default. */
export const PortConfig = struct("swarm.PortConfig", {
  Name: text,
  Protocol: word("swarm.PortConfigProtocol", ["tcp", "udp", "sctp"], { anyCase: true }),
  TargetPort: uint32,
  PublishedPort: uint32,
  PublishMode: word("swarm.PortConfigPublishMode", ["ingress", "host"], { anyCase: true }),
})
export interface PortConfig extends TypeOf<typeof PortConfig> {}

export const EndpointSpec = struct("swarm.EndpointSpec", {
  Mode: word("swarm.ResolutionMode", ["vip", "dnsrr"], { refusal: invalid("resolution mode") }),
  Ports: listOf(PortConfig),
})
export interface EndpointSpec extends TypeOf<typeof EndpointSpec> {}

/** A service's allocation: published ports, and a virtual IP (CIDR) per network. */
export const Endpoint = struct("swarm.Endpoint", {
  Spec: pointer(EndpointSpec),
  Ports: listOf(PortConfig),
  VirtualIPs: listOf(struct("swarm.EndpointVirtualIP", { NetworkID: always(text), Addr: text })),
})
export interface Endpoint extends TypeOf<typeof Endpoint> {}
