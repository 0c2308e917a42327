import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import type { ManagerRedirect } from "../../protocol/dispatcher.ts"
import { Line, list } from "./reported.ts"

const decode = Schema.decodeUnknownOption(
  Schema.Struct({
    leader: Line(128),
    managers: list(Schema.Struct({ nodeId: Schema.String, addr: Schema.String }), 1_000),
  }),
)

/**
 * The patterns of node IDs and addresses in a redirect. It may come from a worker, which must not name arbitrary hosts
 * to dial.
 */
const id = /^[0-9a-z]{1,64}$/
const address = /^(\[[0-9a-fA-F:.]{2,45}\]|[0-9.]{7,15}):\d{1,5}$/

export const isAddress = (addr: unknown): addr is string => typeof addr === "string" && address.test(addr)

/** The schema of an address in the form "ip:port". */
export const Address = Schema.String.check(Schema.isPattern(address))

/** Validates a redirect. Returns undefined if it is invalid. */
export function decodeRedirect(input: unknown): ManagerRedirect | undefined {
  const way = Option.getOrUndefined(decode(input))
  return way && { ...way, managers: way.managers.filter(({ nodeId, addr }) => id.test(nodeId) && address.test(addr)) }
}
