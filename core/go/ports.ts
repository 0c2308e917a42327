import * as Result from "effect/Result"
import { parseAddress } from "../ip.ts"
/**
 * One mapping from the short syntax of `ports`: a container port, and the host's address and port if they are given.
 */
export interface PortMapping {
  readonly ip: string
  /** The port on the host, if one is given. */
  readonly published?: number
  readonly target: number
  readonly protocol: Protocol
}

export type Protocol = "tcp" | "udp" | "sctp"

const isProtocol = (text: string): text is Protocol => text === "tcp" || text === "udp" || text === "sctp"

type PortMappings = Result.Result<ReadonlyArray<PortMapping>, string>

/** The three parts of a short syntax entry, as written. */
interface Parts {
  readonly ip: string
  readonly published: string
  readonly target: string
}

interface Range {
  readonly from: number
  readonly to: number
}

const portNumber = (text: string): number | undefined => {
  if (!/^[0-9]+$/.test(text)) return undefined
  const port = Number(text)
  return port <= 65535 ? port : undefined
}

/** Parses `80` or `80-90`. With more dashes, only the first two numbers count. */
const portRange = (text: string): Range | undefined => {
  const [first = "", second] = text.split("-")
  const from = portNumber(first)
  const to = second === undefined ? from : portNumber(second)
  return from === undefined || to === undefined || to < from ? undefined : { from, to }
}

const withoutZone = (ip: string): string => ip.split("%")[0] ?? ip

/**
 * Splits an entry from the right, because an IP address may contain colons. Brackets around the address are removed.
 */
const splitParts = (text: string): Parts => {
  const parts = text.split(":")
  const target = parts.pop() ?? ""
  const published = parts.pop() ?? ""
  const ip = parts.join(":")
  return { ip: /^\[(.*)\]$/.exec(ip)?.[1] ?? ip, published, target }
}

const splitProtocol = (text: string): { rest: string; protocol: string } => {
  const [rest = "", protocol = ""] = text.split("/")
  return { rest, protocol: protocol === "" ? "tcp" : protocol.toLowerCase() }
}

/**
 * go-connections' nat.ParsePortSpec: `[ip:][published:]target[/protocol]`, where published and target may be ranges.
 */
export const parsePorts = (spec: string): PortMappings => {
  const { rest, protocol } = splitProtocol(spec)
  const parts = splitParts(rest)
  if (parts.target === "") return Result.fail(`no port specified: ${spec}<empty>`)
  if (parts.ip !== "" && !parseAddress(withoutZone(parts.ip))) {
    return Result.fail(`invalid IP address: ${parts.ip}`)
  }
  const target = portRange(parts.target)
  if (target === undefined) return Result.fail(`invalid containerPort: ${parts.target}`)
  const published = parts.published === "" ? undefined : portRange(parts.published)
  if (parts.published !== "" && published === undefined) return Result.fail(`invalid hostPort: ${parts.published}`)
  if (!isProtocol(protocol)) return Result.fail(`invalid proto: ${protocol}`)
  return expand(parts, protocol, target, published)
}

const expand = (
  { ip, ...parts }: Parts,
  protocol: Protocol,
  target: Range,
  published: Range | undefined,
): PortMappings => {
  const count = target.to - target.from + 1
  const one = (target: number, published: number): PortMapping => ({ ip, published, target, protocol })
  if (published === undefined) {
    return Result.succeed(Array.from({ length: count }, (_, i) => ({ ip, target: target.from + i, protocol })))
  }
  const publishedCount = published.to - published.from + 1
  if (publishedCount !== count) {
    if (count !== 1)
      return Result.fail(
        `invalid ranges specified for container and host Ports: ${parts.target} and ${parts.published}`,
      )
    return Result.succeed(Array.from({ length: publishedCount }, (_, i) => one(target.from, published.from + i)))
  }
  return Result.succeed(Array.from({ length: count }, (_, i) => one(target.from + i, published.from + i)))
}
