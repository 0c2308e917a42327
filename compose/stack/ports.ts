import * as Result from "effect/Result"
import { type PortMapping, parsePorts } from "../../core/go/ports.ts"
import { type Cursor, type Decoder, failDecoding, item } from "../decoder.ts"
import { Float } from "../document.ts"
import { textOf } from "./values.ts"

/**
 * The key under which a port keeps the IP address of its short form. It is a symbol because the long form has no such
 * key.
 */
const hostIp = Symbol("host_ip")

export const addressOfPort = (port: object): string | undefined => (hostIp in port ? String(port[hostIp]) : undefined)

/**
 * The short form of a port that has an address, or undefined for other ports. It is printed this way so that deploying
 * the output does not open the port to all.
 */
export function printedPort(port: object & Partial<ShortPort>): string | undefined {
  const address = addressOfPort(port)
  if (address === undefined) return undefined
  return `${address.includes(":") ? `[${address}]` : address}:${port.published ?? ""}:${port.target}/${port.protocol}`
}

interface ShortPort {
  readonly mode: string
  readonly target?: number
  readonly published?: number
  readonly protocol: string
}

/** Warns that Swarm publishes a port on every address of a node, whatever the file says. */
const warnOfAddress = (cursor: Cursor, port: PortMapping): void => {
  const address = port.ip.includes(":") ? `[${port.ip}]` : port.ip
  const { published = 0, target, protocol } = port
  const warning = `ignoring IP-address (${address}:${published || ""}:${target}/${protocol}) service will listen on '0.0.0.0'`
  cursor.load.warnings.push(warning)
  cursor.load.widenedPorts?.push({ published, target, warning })
}

const asText = (port: PortMapping): string => `${port.target}/${port.protocol}`

const shortPorts = (cursor: Cursor): ReadonlyArray<ShortPort> => {
  if (cursor.node.kind === "scalar" && cursor.node.value instanceof Float) {
    failDecoding(cursor, "error decoding 'Ports': invalid type float64 for port")
    return []
  }
  const parsed = parsePorts(textOf(cursor.node))
  if (Result.isFailure(parsed)) {
    failDecoding(cursor, `error decoding 'Ports': ${parsed.failure}`)
    return []
  }
  // Ports are sorted as strings, as Docker does, so 10 comes before 8.
  const sorted = [...parsed.success].sort((a, b) => (asText(a) < asText(b) ? -1 : asText(a) > asText(b) ? 1 : 0))
  return sorted.map((port) => {
    const isBound = !["", "0.0.0.0", "::"].includes(port.ip)
    if (isBound && !cursor.load.keepsAddresses) warnOfAddress(cursor, port)
    const address = isBound && cursor.load.keepsAddresses ? { [hostIp]: port.ip } : {}
    const target = port.target === 0 ? {} : { target: port.target }
    const published = port.published ? { published: port.published } : {}
    return { mode: "ingress", ...target, ...published, protocol: port.protocol, ...address }
  })
}

/** Decoder for ports. Short entries can expand to several ports, which changes the numbers of later ones in errors. */
export const shortOrLongPorts =
  <T>(longPort: Decoder<T>): Decoder<ReadonlyArray<T | ShortPort>> =>
  (cursor) => {
    if (cursor.node.kind !== "sequence") return undefined
    const decoded: Array<T | ShortPort> = []
    for (const node of cursor.node.items) {
      const at = item(cursor, decoded.length, node)
      const long = node.kind === "mapping" ? longPort(at) : undefined
      decoded.push(...(long ? [long] : shortPorts(at)))
    }
    return decoded.length === 0 ? undefined : decoded
  }
