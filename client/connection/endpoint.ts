import { join } from "node:path"
import type { TlsOptions } from "../../nodes/engine/client/client.ts"
import { CliError } from "../errors.ts"
import { splitHosts } from "./address.ts"
import { contextEndpoint, dockerConfig, type Endpoint, type Env, readCertificates } from "./context.ts"

/** The condition under which a command that names no cluster uses the servers of `drydock machine create`. */
export type ServerUse = "if-only-cluster" | "unless-simulating"

/** The command-line options for connecting to the cluster, besides --host. Options that were not given are absent. */
export interface ConnectionOptions {
  /** Whether the command is about the cluster, so any manager can serve it. */
  readonly anyManager?: boolean
  readonly usesServers?: ServerUse
  readonly config?: string
  readonly context?: string
  readonly tls?: boolean
  readonly tlscacert?: string
  readonly tlscert?: string
  readonly tlskey?: string
  readonly tlsverify?: boolean
}

export const simulatedCluster = "tcp://127.0.0.1:2375"
export const dockerSocket =
  process.platform === "win32" ? "npipe:////./pipe/docker_engine" : "unix:///var/run/docker.sock"

/** The environment with --config and --context in it, so that they hold for registry passwords and child processes too. */
export function withOptions(env: Env, host: string, { config, context }: ConnectionOptions): Env {
  if (host && context) throw new CliError("conflicting options: cannot specify both --host and --context")
  const { DOCKER_HOST: _, ...withoutHost } = env
  return {
    // A named context overrides DOCKER_HOST, except "default", which takes its address from that variable.
    ...(context && context !== "default" ? withoutHost : env),
    ...(context && { DOCKER_CONTEXT: context }),
    ...(config && { DOCKER_CONFIG: config }),
  }
}

/**
 * Selects the engine: --host, DOCKER_HOST, docker's current context, `fallback`, or else the simulation's default
 * address.
 */
export function chooseEndpoint(
  flag: string,
  env: Env,
  options: ConnectionOptions = {},
  fallback?: string | (() => string | undefined),
): Endpoint {
  const named = flag || env.DOCKER_HOST
  const context = named ? undefined : contextEndpoint(env)
  const list = named || context?.host || (typeof fallback === "function" ? fallback() : fallback) || simulatedCluster
  const [host, ...others] = [...splitHosts(list), ...(context?.others ?? [])]
  if (host === undefined) throw new CliError(`unable to parse docker host \`${list}\``)
  return { host, ...(others.length > 0 && { others }), tls: context?.tls ?? tlsFiles(env, options) }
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
