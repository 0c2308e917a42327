import type { HostSetup } from "./setup.ts"

/** Images and containers in containerd's store, which a new installation of Docker 29 has, and 28 can have. */
export const containerdStore: HostSetup = {
  name: "containerd-store",
  engineFlags: ["--feature", "containerd-snapshotter=true"],
}

/** The engine's firewall in nftables, with which it refuses its own swarm mode. Needs Docker 29. */
export const nftablesEngine: HostSetup = {
  name: "nftables-engine",
  programs: ["nft"],
  engineFlags: ["--firewall-backend", "nftables"],
}
