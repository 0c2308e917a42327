// `dns.resolve*` in a node. Every resolver calls its handle, so this also reaches functions that a module has kept.
import dns from "node:dns"
import { type NodeProcess, wrapInNodes } from "../process.ts"
import { addressOf, routeTo, storeAddress } from "./addresses.ts"

/** Node's `QueryReqWrap`. An error is the code of c-ares. */
interface Query {
  oncomplete(error: string | 0, records?: ReadonlyArray<unknown>, ttls?: ReadonlyArray<number>): void
}

/** The address of a node, or with Redis or Postgres that of the store. */
export const addressByName = (node: NodeProcess, name: string): string | undefined =>
  routeTo(node, name)?.address ?? (node.world.store && storeAddress)

/**
 * The DNS records for a query, or undefined if no host has the name. A host has an IPv4 address, and no other records.
 */
function recordsOf(node: NodeProcess, method: string, name: string): ReadonlyArray<unknown> | undefined {
  if (method === "getHostByAddr") {
    const id = node.world.ids.find((id) => addressOf(id) === name)
    return id === undefined ? undefined : [id]
  }
  const address = addressByName(node, name.replace(/\.$/, ""))
  if (address === undefined) return undefined
  if (method === "queryAny") return [{ type: "A", address, ttl: 0 }]
  return method === "queryA" ? [address] : []
}

export function wrapQueries(): void {
  const channel: object = Object.getPrototypeOf(Reflect.get(new dns.Resolver(), "_handle"))
  for (const method of Object.getOwnPropertyNames(channel).filter((name) => /^(query|getHostByAddr)/.test(name))) {
    wrapInNodes(channel, method, ({ node, original }, query: Query, name: string) => {
      const { world } = node
      const records = world.hasRealSockets ? undefined : recordsOf(node, method, name)
      if (records === undefined && world.timeline.allows("outside")) return original()
      if (records === undefined) {
        const advice =
          "The answer was ENOTFOUND, because only the IDs of nodes have records. Give your library node.addresses"
        world.warnings.add("dns", `${node.id} asked DNS for ${name}`, advice)
      }
      node.enter(() => {
        if (records?.length) query.oncomplete(0, records, method === "queryA" ? [0] : undefined)
        else query.oncomplete(records ? "ENODATA" : "ENOTFOUND")
      })
      return 0
    })
  }
}
