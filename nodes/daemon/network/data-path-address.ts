import { createSocket } from "node:dgram"
import { isIP } from "node:net"
import { networkInterfaces } from "node:os"
import * as Effect from "effect/Effect"
import type { Nat } from "../../network/driver/data-path.ts"
import { type HostRoute, readRoutes } from "../../network/host/routes.ts"
import type { Identity } from "../../node/identity.ts"
import { parseHostPort } from "../config.ts"

/**
 * The new data path address of this host, if it no longer has the one that it joined with. It is the address from which
 * the host reaches the managers. A host behind NAT never had its address on an interface, and keeps it.
 */
export const findMovedAddress = (identity: Identity): Effect.Effect<string | undefined> => {
  const { addr, dataPathAddr = addr, natAddr } = identity
  if (dataPathAddr === natAddr || isOnHost(dataPathAddr)) return Effect.succeed(undefined)
  return addressTowardsManagers(identity)
}

/** The host's outside and inside addresses. Undefined unless it is behind NAT. */
export function findNat({ addr, dataPathAddr = addr, natAddr, seenOn }: Identity): Nat | undefined {
  // A node that joined before 0.7.0 has no `natAddr`, but has never seen its address on an interface.
  const mayBeTranslated = dataPathAddr === natAddr || seenOn === undefined
  if (!mayBeTranslated || isOnHost(dataPathAddr)) return undefined

  // The translating router is on the way to the outside, so take the widest route, which is usually the default one.
  const prefixOf = ({ subnet }: HostRoute): number => Number(subnet.split("/")[1])
  const [route] = readRoutes()
    .filter(({ gateway }) => gateway !== undefined)
    .sort((a, b) => prefixOf(a) - prefixOf(b) || a.metric - b.metric)
  const inside = route && networkInterfaces()[route.device]?.find(({ family }) => family === "IPv4")?.address
  return inside === undefined ? undefined : { outside: dataPathAddr, inside }
}

/** The address from which this host reaches another manager; undefined if there is none, or no route to it. */
export function addressTowardsManagers({ nodeId, managers }: Identity): Effect.Effect<string | undefined> {
  const other = managers.find((manager) => manager.nodeId !== nodeId)
  const host = other && parseHostPort(other.addr, 0)?.host
  return host === undefined ? Effect.succeed(undefined) : sourceAddress(host)
}

/** Whether an IP address is one of this host's. */
export const isOnHost = (address: string): boolean =>
  address.startsWith("127.") ||
  Object.values(networkInterfaces()).some((addresses) => addresses?.some((one) => one.address === address))

/** The source address of packets to another host. Nothing is sent. */
const sourceAddress = (host: string): Effect.Effect<string | undefined> =>
  Effect.callback((resume) => {
    const socket = createSocket(isIP(host) === 6 ? "udp6" : "udp4")
    const finish = (address: string | undefined): void => {
      socket.close()
      resume(Effect.succeed(address))
    }
    socket.once("error", () => finish(undefined))
    socket.connect(1, host, (error?: Error) => finish(error ? undefined : socket.address().address))
  })
