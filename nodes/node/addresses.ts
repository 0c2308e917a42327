import * as Result from "effect/Result"
import { type Answer, refuse } from "../../core/errors.ts"
import { parseAddress } from "../../core/ip.ts"

/** Where a node listens and under which address others reach it. */
export interface Addresses {
  /** The "ip:port" at which the node's manager listens. */
  readonly listenAddr: string
  readonly advertiseAddr: string
  /** The IP address of `advertiseAddr`. */
  readonly addr: string
  /** The IP address at which other hosts reach its containers, if it differs from `addr`. */
  readonly dataPathAddr?: string
  /**
   * The data path address, if none of the host's interfaces had it when the host joined, because a router translates
   * it.
   */
  readonly natAddr?: string
}

export const defaultPort = "2377"

/** What `--listen-addr` and `--advertise-addr` mean on this host (moby daemon/cluster/listen_addr.go). */
export function addressesOf(
  given: { readonly listenAddr: string; readonly advertiseAddr: string; readonly dataPathAddr?: string },
  machine: {
    readonly address: string
    readonly addressOf?: (interfaceName: string) => string | undefined
    readonly hasAddress?: (address: string) => boolean
  },
): Answer<Addresses> {
  const ipOf = (host: string) => (parseAddress(host) ? host : machine.addressOf?.(host))
  const listen = splitPort(given.listenAddr === "" ? "0.0.0.0" : given.listenAddr)
  const listenIp = ipOf(listen.host)
  if (listenIp === undefined) {
    return refuse(400, "listen address must be an IP address or network interface (with optional port number)")
  }
  const advertise = splitPort(
    given.advertiseAddr === "" ? (isUnspecified(listenIp) ? machine.address : listenIp) : given.advertiseAddr,
  )
  const ip = ipOf(advertise.host)
  if (ip === undefined || isUnspecified(ip)) {
    return refuse(
      400,
      "advertise address must be a non-zero IP address or network interface (with optional port number)",
    )
  }
  const { dataPathAddr = "" } = given
  const dataPathIp = dataPathAddr === "" ? ip : ipOf(dataPathAddr)
  if (dataPathIp === undefined || isUnspecified(dataPathIp)) {
    return refuse(400, "data path address must be a non-zero IP address or network interface (without a port number)")
  }
  return Result.succeed({
    listenAddr: joined(listenIp, listen.port ?? defaultPort),
    advertiseAddr: joined(ip, advertise.port ?? listen.port ?? defaultPort),
    addr: ip,
    ...(dataPathIp !== ip && { dataPathAddr: dataPathIp }),
    ...(machine.hasAddress?.(dataPathIp) === false && { natAddr: dataPathIp }),
  })
}

const isUnspecified = (ip: string): boolean => ip === "0.0.0.0" || ip === "::"

/** The address as "ip:port", with Swarm's default port if it has none. */
export function withPort(remote: string): string {
  const { host, port } = splitPort(remote)
  return joined(host, port ?? defaultPort)
}

function splitPort(text: string): { readonly host: string; readonly port: string | undefined } {
  const bracketed = /^\[([^\]]*)\](?::(\d+))?$/.exec(text)
  if (bracketed) return { host: bracketed[1] ?? "", port: bracketed[2] }
  const plain = /^([^:]*):(\d+)$/.exec(text)
  return plain ? { host: plain[1] ?? "", port: plain[2] } : { host: text, port: undefined }
}

const joined = (ip: string, port: string): string => (ip.includes(":") ? `[${ip}]:${port}` : `${ip}:${port}`)
