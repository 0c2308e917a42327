import { behindProxy } from "./behind-proxy.ts"
import { routedHosts, smallMtu } from "./cloud-networks.ts"
import { containerdStore, nftablesEngine } from "./docker-29.ts"
import { firewalld } from "./firewalld.ts"
import { udpClients, webSocketClients } from "./long-lived-clients.ts"
import { lostDisk } from "./lost-disk.ts"
import { deadNameServer, ownDns } from "./name-servers.ts"
import { nftFirewall } from "./nft-firewall.ts"
import { nightlyPrune } from "./nightly-prune.ts"
import { privateRegistry } from "./private-registry.ts"
import type { HostSetup } from "./setup.ts"
import { strictSysctls } from "./strict-sysctls.ts"
import { tidiedRules } from "./tidied-rules.ts"
import { ufw } from "./ufw.ts"
import { upgradedEngine } from "./upgraded-engine.ts"

/** Those from which the redeploy test draws. */
export const redeploySetups: ReadonlyArray<HostSetup> = [
  routedHosts,
  smallMtu,
  nightlyPrune,
  udpClients,
  webSocketClients,
]

/** Every set-up that test hosts can be given. */
export const setups: ReadonlyArray<HostSetup> = [
  tidiedRules,
  strictSysctls,
  upgradedEngine,
  lostDisk,
  ufw,
  firewalld,
  nftFirewall,
  ownDns,
  deadNameServer,
  privateRegistry,
  behindProxy,
  containerdStore,
  nftablesEngine,
  ...redeploySetups,
]
