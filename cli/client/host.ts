import { join } from "node:path"
import type { Address, TlsOptions } from "../../nodes/engine/client/client.ts"
import { CliError } from "../errors.ts"
import type { ConnectionOptions } from "../global-options.ts"
import { contextEndpoint, dockerConfig, type Endpoint, type Env, readCertificates } from "./context.ts"

const simulatedCluster = "tcp://127.0.0.1:2375"
export const dockerSocket = "unix:///var/run/docker.sock"

/** The environment with --config and --context in it, so that they hold for registry passwords and child processes too. */
export function withOptions(env: Env, host: string, { config, context }: ConnectionOptions): Env {
  if (host && context) throw new CliError("conflicting options: cannot specify both --host and --context")
  const { DOCKER_HOST: _, ...withoutHost } = env
  return {
    // The default context is what DOCKER_HOST says.
    ...(context && context !== "default" ? withoutHost : env),
    ...(context && { DOCKER_CONTEXT: context }),
    ...(config && { DOCKER_CONFIG: config }),
  }
}

/** Selects the engine: --host, DOCKER_HOST, docker's current context, or `fallback`. */
export function chooseEndpoint(
  flag: string,
  env: Env,
  options: ConnectionOptions = {},
  fallback = simulatedCluster,
): Endpoint {
  const named = flag || env.DOCKER_HOST
  const context = named ? undefined : contextEndpoint(env)
  return { host: named || context?.host || fallback, tls: context?.tls ?? tlsFiles(env, options) }
}

/** The engine that a word names: an address, or a docker context. */
export const namedEndpoint = (name: string, env: Env): Endpoint =>
  chooseEndpoint(name.includes(":") ? name : "", { ...env, DOCKER_HOST: "", DOCKER_CONTEXT: name }, {}, dockerSocket)

/** Certificates from DOCKER_CERT_PATH (~/.docker by default) if options or variables ask for TLS, like the docker CLI. */
export function tlsFiles(env: Env, options: ConnectionOptions = {}): TlsOptions | undefined {
  const verifies = options.tlsverify ?? Boolean(env.DOCKER_TLS_VERIFY)
  if (!verifies && options.tlsverify === undefined && !(options.tls ?? env.DOCKER_TLS)) return undefined
  const folder = env.DOCKER_CERT_PATH || dockerConfig(env)
  const ca = options.tlscacert || (verifies ? join(folder, "ca.pem") : undefined)
  return {
    ...readCertificates(folder, { ca, cert: options.tlscert, key: options.tlskey }),
    rejectUnauthorized: verifies,
  }
}

/** The way to an engine at any of docker's addresses. */
export const addressOf = async (host: string, tls?: TlsOptions): Promise<Address> =>
  host.startsWith("ssh://") ? (await import("./ssh.ts")).sshAddress(host) : parseHost(host, tls)

/** Parses unix:///path, tcp://host:port, http://host:port and host:port. */
export function parseHost(host: string, tls?: TlsOptions): Address {
  const [scheme, rest] = split(host)
  if (scheme === "unix") return { socketPath: rest === "" ? "/var/run/docker.sock" : rest }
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
