import type { Address, TlsOptions } from "../../nodes/engine/client/client.ts"
import { CliError } from "../errors.ts"

/** Resolves any of docker's host addresses to one that can be dialled. */
export const addressOf = async (host: string, tls?: TlsOptions, signal?: AbortSignal): Promise<Address> =>
  host.startsWith("ssh://") ? (await import("../ssh/address.ts")).sshAddress(host, signal) : parseHost(host, tls)

/**
 * Returns a function that resolves an address on first use, and caches it, since over SSH that takes a login. A failure
 * is not cached.
 */
export function lazyAddress(host: string, tls?: TlsOptions): (signal?: AbortSignal) => Promise<Address> {
  let address: Promise<Address> | undefined
  return (signal) => {
    address ??= addressOf(host, tls, signal).catch((error: unknown) => {
      address = undefined
      throw error
    })
    return address
  }
}

/** Makes an ssh:// address mean the host's engine, and never its Drydock daemon. Other addresses are unchanged. */
export const exactHost = (host: string): string => (/^ssh:\/\/[^/]+$/.test(host) ? `${host}/` : host)

/** Parses unix:///path, npipe:////./pipe/name, tcp://host:port, http://host:port and host:port. */
export function parseHost(host: string, tls?: TlsOptions): Address {
  const [scheme, rest] = split(host)
  if (scheme === "unix") return { socketPath: rest === "" ? "/var/run/docker.sock" : rest }
  if (scheme === "npipe" && process.platform === "win32")
    return { socketPath: (rest || "//./pipe/docker_engine").replaceAll("/", "\\") }
  if (scheme !== "tcp" && scheme !== "http") {
    throw new CliError(`cannot use ${host}: only unix://, tcp:// and ssh:// addresses are supported`)
  }
  const match = /^(\[[0-9a-fA-F:.]+\]|[^:/[\]]*)(?::(\d+))?(\/.*)?$/.exec(rest)
  const port = match?.[2] === undefined ? 2375 : Number(match[2])
  if (match === null || port > 65_535) throw new CliError(`unable to parse docker host \`${host}\``)
  return {
    hostname: (match[1] === undefined || match[1] === "" ? "127.0.0.1" : match[1]).replace(/^\[|\]$/g, ""),
    port,
    prefix: (match[3] ?? "").replace(/\/+$/, ""),
    ...(tls && { tls }),
  }
}

function split(host: string): readonly [string, string] {
  const at = host.indexOf("://")
  return at < 0 ? ["tcp", host] : [host.slice(0, at), host.slice(at + 3)]
}

/**
 * Splits a comma-separated list of addresses. A socket's path may have commas too, so after one a scheme must follow.
 */
export const splitHosts = (list: string): ReadonlyArray<string> =>
  list
    .split(/,(?=\s*\w+:\/\/)/)
    .flatMap((part) => (/:\/\/.*\//.test(part) ? part : part.split(",")))
    .map((host) => host.trim())
    .filter((host) => host !== "")

/** Whether this is a Unix socket or a named pipe of Windows. */
export const isSocket = (host: string): boolean => /^(unix|npipe):\/\//.test(host)

/** Whether a simulated cluster could listen at this address. */
export const isLoopback = (host: string): boolean =>
  /^((tcp|http):\/\/)?(127\.0\.0\.1|localhost|)(:\d+)?\/?$/.test(host)
