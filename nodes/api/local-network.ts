import type { LocalEndpoint, LocalNetwork } from "./backend.ts"

/** A network of the engine itself, as GET /networks shows it. */
export const renderLocalNetwork = (
  network: LocalNetwork,
  Containers: Readonly<Record<string, LocalEndpoint>> = {},
): object => ({
  Name: network.Name,
  Id: network.Id,
  Created: network.Created ?? "0001-01-01T00:00:00Z",
  Scope: "local",
  Driver: network.Driver,
  EnableIPv4: true,
  EnableIPv6: network.EnableIPv6 ?? false,
  IPAM: {
    Driver: network.IPAM?.Driver ?? "default",
    Options: network.IPAM?.Options ?? null,
    Config: network.IPAM?.Config ?? [],
  },
  Internal: network.Internal ?? false,
  Attachable: network.Attachable ?? false,
  Ingress: false,
  ConfigFrom: network.ConfigFrom ?? { Network: "" },
  ConfigOnly: network.ConfigOnly ?? false,
  Containers,
  Options: network.Options ?? {},
  Labels: network.Labels ?? {},
})
