import type { NetworkCreate } from "./network.ts"

export const mtuOption = "com.docker.network.driver.mtu"

/** What VXLAN adds to a packet: the headers of Ethernet, VXLAN, UDP and IPv4. */
export const vxlanOverhead_bytes = 50

/** What IPsec adds to a packet on Docker's encrypted networks. */
const encryptionOverhead_bytes = 26

/** The smallest and the largest MTU in a container. The smallest is that of any interface that carries IPv4. */
export const containerMtu_min = 68
export const containerMtu_max = 65_535 - vxlanOverhead_bytes

export const isEncrypted = ({ Options }: NetworkCreate): boolean => Options?.encrypted !== undefined

/**
 * The MTU inside the containers of an overlay network whose option names the MTU between the hosts. Undefined if the
 * option is absent or 0, NaN if it is not a number. Source: moby libnetwork/drivers/overlay/encryption.go, maxMTU.
 */
export function containerMtu(spec: NetworkCreate): number | undefined {
  const option = spec.Options?.[mtuOption]
  if (option === undefined) return undefined
  if (!/^\+?\d+$/.test(option)) return Number.NaN
  if (Number(option) === 0) return undefined
  const mtu = Number(option) - vxlanOverhead_bytes
  if (!isEncrypted(spec)) return mtu
  const payload = mtu - encryptionOverhead_bytes
  return payload - (payload % 4)
}
