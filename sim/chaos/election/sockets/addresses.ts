// Hosts share one IPv4 subnet, from a range that is reserved for documentation.
import type { AddressInfo } from "node:net"
import type { NodeProcess } from "../process.ts"

export const storeAddress = "192.0.2.1"

/** A host's address, such as "192.0.2.11" for "n1". */
export const addressOf = (id: string): string => (id === "store" ? storeAddress : `192.0.2.${10 + Number(id.slice(1))}`)

export const isWildcard = (address: string): boolean => address === "0.0.0.0" || address === "::"
export const isLoopback = (name: string): boolean => /^(localhost|::1|127(\.\d+){3})$/.test(name)
export const isBroadcast = (address: string): boolean => address === "255.255.255.255" || address === "192.0.2.255"
export const isMulticast = (address: string): boolean => /^2(2[4-9]|3\d)(\.\d+){3}$/.test(address)

export const canBind = ({ id }: NodeProcess, address: string): boolean =>
  isWildcard(address) || isLoopback(address) || address === addressOf(id)

export const endpoint = (address: string, port: number): AddressInfo => ({
  address,
  family: address.includes(":") ? "IPv6" : "IPv4",
  port,
})

/** The host that a name or address resolves to. */
export interface Route {
  readonly id: string
  readonly address: string
  /** The sender's address, as that host sees it. */
  readonly source: string
}

/**
 * The route to a name or address, or undefined if no host of the run has it. Redis and Postgres have their own
 * connections.
 */
export function routeTo({ id: own, world }: NodeProcess, given: string): Route | undefined {
  const name = given.replace(/^::ffff:/, "")
  if (name === "::1") return { id: own, address: name, source: name }
  if (name === "localhost" || isWildcard(name)) return { id: own, address: "127.0.0.1", source: "127.0.0.1" }
  if (isLoopback(name)) return { id: own, address: name, source: "127.0.0.1" }

  const id = world.ids.find((id) => id === name || addressOf(id) === name)
  if (id === undefined || (id === "store" && world.store)) return undefined
  return { id, address: addressOf(id), source: addressOf(own) }
}

export const addressAdvice = "Other nodes are at node.addresses, and localhost is the node itself"
