import type { Millis } from "../../core/instant.ts"
import { type Connection, waits } from "../engine/sandbox.ts"
import type { Process, Run } from "./process.ts"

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

/** Connects by TCP, and takes as long as that takes. */
export function* connectTo(
  process: Process,
  host: string,
  port: number,
  timeout_ms: Millis = waits.silent,
): Run<Attempt> {
  const [address] = addressesOf(process, host)
  if (address === undefined) return { state: "unreachable", error: "Name or service not known" }
  const connection = process.kernel.network?.connect(address, port) ?? { state: "open" }
  if (connection.state === "open") return { ...connection, address }
  const state = waits[connection.state] > timeout_ms ? "silent" : connection.state
  yield* process.sleep(Math.min(waits[state], timeout_ms))
  return { state, address, error: errors[state] }
}
