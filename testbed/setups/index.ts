import { behindProxy } from "./behind-proxy.ts"
import { containerdStore, nftablesEngine } from "./docker-29.ts"
import { lostDisk } from "./lost-disk.ts"
import { deadNameServer, ownDns } from "./name-servers.ts"
import { nftFirewall } from "./nft-firewall.ts"
import { privateRegistry } from "./private-registry.ts"
import type { HostSetup } from "./setup.ts"
import { strictSysctls } from "./strict-sysctls.ts"
import { tidiedRules } from "./tidied-rules.ts"
import { ufw } from "./ufw.ts"
import { upgradedEngine } from "./upgraded-engine.ts"

/** Every set-up that test hosts can be given. */
export const setups: ReadonlyArray<HostSetup> = [
  tidiedRules,
  strictSysctls,
  upgradedEngine,
  lostDisk,
  ufw,
  nftFirewall,
  ownDns,
  deadNameServer,
  privateRegistry,
  behindProxy,
  containerdStore,
  nftablesEngine,
]
