import type { Instant, Millis } from "../../../core/instant.ts"
import { type Connection, connectTime, waits } from "../engine/networks/sandbox.ts"
import type { Process, Run } from "./process.ts"
import { type Direction, retransmission_ms, transitTime } from "./route.ts"

const isAddress = (host: string): boolean => /^\d{1,3}(\.\d{1,3}){3}$/.test(host)

/** The IPv4 addresses of a host: from /etc/hosts, else from the name server. */
export function addressesOf({ files, kernel }: Process, host: string): ReadonlyArray<string> {
  if (["localhost", "0.0.0.0", "::1", "[::1]"].includes(host)) return ["127.0.0.1"]
  if (isAddress(host)) return [host]
  const entry = files.find("/etc/hosts")
  const lines = entry?.type === "file" ? entry.data.split("\n").map((line) => line.split(/\s+/)) : []
  const named = lines.find(([address = "", ...names]) => isAddress(address) && names.includes(host))
  return named?.slice(0, 1) ?? kernel.network?.resolve(host) ?? []
}

/** A connection, or the C library's words for why there is none. Without an address, the name was not found. */
export type Attempt = Connection & { readonly address?: string; readonly error?: string }

const errors = { refused: "Connection refused", unreachable: "No route to host", silent: "Connection timed out" }

/** Connects by TCP, and waits for the time that this takes. */
export function* connectTo(
  process: Process,
  host: string,
  port: number,
  timeout_ms: Millis = waits.silent,
): Run<Attempt> {
  const [address] = addressesOf(process, host)
  if (address === undefined) return { state: "unreachable", error: "Name or service not known" }
  const connection = process.kernel.network?.connect(address, port) ?? { state: "open" }
  const took_ms = connectTime(connection)
  const limit_ms = Math.min(timeout_ms, waits.silent)
  yield* process.sleep(Math.min(took_ms, limit_ms))
  const state = took_ms > limit_ms ? "silent" : connection.state
  return state === "open" ? { ...connection, address } : { state, address, error: errors[state] }
}

/**
 * Sends a request to a server that has no process, with the route's delays. Undefined if the server has stopped, or
 * `until` has passed.
 */
export function* callServer<A>(
  process: Process,
  { route }: Connection,
  answer: () => A,
  until: Instant = Number.POSITIVE_INFINITY,
): Run<A | undefined> {
  const { kernel } = process
  function* travel(direction: Direction): Run<boolean> {
    for (let wait_ms = transitTime(route, direction); wait_ms > 0; wait_ms = route?.passes() ? 0 : retransmission_ms) {
      yield* process.sleep(Math.min(wait_ms, until - kernel.now))
      if (kernel.now >= until) return false
    }
    return true
  }
  if (!(yield* travel("out")) || route?.hasServer() === false) return undefined
  const response = answer()
  return (yield* travel("back")) ? response : undefined
}
