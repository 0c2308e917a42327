import * as Result from "effect/Result"
import { type Answer, refuse } from "../../core/errors.ts"
import { parseCidr } from "../../core/ip.ts"
import { type ClusterSpec, defaultPool, defaultSubnetSize } from "../../core/model/cluster.ts"
import type { Availability } from "../../core/model/node.ts"

/** POST /swarm/init. */
export interface InitRequest {
  readonly listenAddr: string
  readonly advertiseAddr: string
  /** The address for the traffic of overlay networks: an IP address or the name of an interface. */
  readonly dataPathAddr?: string
  /** The UDP port for the traffic of overlay networks. 0 means Swarm's default, 4789. */
  readonly dataPathPort: number
  readonly forceNewCluster: boolean
  readonly spec: ClusterSpec
  readonly availability: Availability
  /**
   * The address ranges from which networks get their subnets. If absent, Swarm's default pool and subnet size apply.
   */
  readonly defaultAddrPool?: ReadonlyArray<string>
  /** The prefix length of the subnets that are taken from `defaultAddrPool`. 0 means the default, 24. */
  readonly subnetSize: number
}

/** POST /swarm/join. */
export interface JoinRequest {
  readonly listenAddr: string
  readonly advertiseAddr: string
  /** The address for the traffic of overlay networks: an IP address or the name of an interface. */
  readonly dataPathAddr?: string
  readonly remoteAddrs: ReadonlyArray<string>
  readonly token: string
  readonly availability: Availability
}

/** The address pool, subnet size and data path port for the networks of a new swarm. */
export interface Addressing {
  readonly defaultAddrPool: ReadonlyArray<string>
  readonly subnetSize: number
  readonly dataPathPort: number
}

export function addressingOf(request: InitRequest): Answer<Addressing> {
  const { defaultAddrPool, dataPathPort } = request
  if (dataPathPort !== 0 && (dataPathPort < 1024 || dataPathPort > 49_151)) {
    return refuse(500, `Datapath port number is not in valid range (1024-49151) : ${dataPathPort}`)
  }
  const subnetSize = request.subnetSize || defaultSubnetSize
  if (defaultAddrPool && subnetSize > 29) return refuse(500, `subnet size is out of range: ${subnetSize}`)
  for (const pool of defaultAddrPool ?? []) {
    const cidr = parseCidr(pool)
    if (cidr?.address.kind() !== "ipv4") return refuse(500, `invalid base pool ${pool}: invalid CIDR address: ${pool}`)
    if (subnetSize < cidr.prefix) {
      return refuse(500, `invalid CIDR: ${JSON.stringify(pool)}. Subnet size is too small for pool: ${subnetSize}`)
    }
  }
  return Result.succeed({
    defaultAddrPool: defaultAddrPool ?? defaultPool,
    subnetSize: defaultAddrPool ? request.subnetSize : defaultSubnetSize,
    dataPathPort: dataPathPort === 0 ? 4789 : dataPathPort,
  })
}

export interface JoinToken {
  /** The digest of the root certificate, as 50 digits in base 36. */
  readonly digest: string
  readonly secret: string
}

/**
 * Parses a token: "SWMTKN-1-<digest>-<secret>", or version 2 with a FIPS flag before the digest (swarmkit
 * ca/config.go).
 */
export function parseToken(token: string): JoinToken | undefined {
  const parts = token.trim().split("-")
  const [name, version] = parts
  const [digest = "", secret = ""] = version === "1" ? parts.slice(2) : parts.slice(3)
  const isWhole =
    name === "SWMTKN" && ((version === "1" && parts.length === 4) || (version === "2" && parts.length === 5))
  return isWhole && /^[0-9a-z]{50}$/.test(digest) && /^[0-9a-z]{25}$/.test(secret) ? { digest, secret } : undefined
}

/** Whether a text can be an unlock key: "SWMKEY-1-" and 32 bytes in base 64. */
export const isUnlockKey = (key: string): boolean => /^SWMKEY-1-[A-Za-z0-9+/]{43}=?$/.test(key.trim())
