// Points the docker command and buildx at the engine that Drydock uses.
import { createHash } from "node:crypto"
import { existsSync, readFileSync } from "node:fs"
import { isIP } from "node:net"
import { join } from "node:path"
import { isDeepStrictEqual } from "node:util"
import { parseHost } from "../connection/address.ts"
import {
  currentContext,
  dockerConfig,
  type Endpoint,
  type Env,
  findContext,
  readJson,
  valueAt,
} from "../connection/context.ts"
import { type Relay, startRelay } from "../connection/relay.ts"

export interface DockerEnvironment {
  readonly env: Env
  /**
   * The builder to pass to buildx. Without an explicit one, buildx erases a selection that was made for another engine.
   */
  readonly builder: string
  /** Whether that is the builder inside the engine. */
  readonly isEnginesBuilder: boolean
  close(): void
}

export async function openDockerEnvironment({ host, tls }: Endpoint, env: Env): Promise<DockerEnvironment> {
  const current = currentContext(env)
  const context = current && isDeepStrictEqual(findContext(env, current), { host, tls }) ? current : undefined
  const selected = env.BUILDX_BUILDER || selectedBuilder(env, host, context)
  const other = selected === "default" || selected === context ? undefined : selected
  const isEnginesBuilder = other === undefined
  // Clear these variables, because they may point to another engine.
  const plain = { ...env, DOCKER_HOST: "", DOCKER_CONTEXT: "", DOCKER_TLS: "", DOCKER_TLS_VERIFY: "" }

  // docker finds a context's certificates itself.
  const relay = await relayTo({ host, tls: context ? undefined : tls })
  const close = (): void => relay?.close()
  if (context && !relay) {
    // In a context, the engine's own builder has that context's name, and buildx refuses "default".
    return { env: { ...plain, DOCKER_CONTEXT: context }, builder: other ?? context, isEnginesBuilder, close }
  }
  return {
    env: { ...(tls && !relay ? env : plain), DOCKER_HOST: relay?.host ?? host },
    builder: other ?? "default",
    isEnginesBuilder,
    close,
  }
}

/**
 * Starts a relay to an engine behind SSH or TLS. Without one, buildx would log in for each of its connections, and
 * would lack certificates that flags have named.
 */
async function relayTo({ host, tls }: Endpoint): Promise<Relay | undefined> {
  if (host.startsWith("ssh://")) {
    const ssh = (await import("../ssh/host.ts")).parseSshAddress(host)
    return startRelay(() => ssh.host.dial(ssh.socket))
  }
  const address = tls && parseHost(host)
  if (address === undefined || "socketPath" in address || address.prefix) return undefined
  const { hostname, port } = address
  const { connect } = await import("node:tls")
  return startRelay(() => connect({ ...tls, host: hostname, port, ...(!isIP(hostname) && { servername: hostname }) }))
}

/** What `docker buildx use` has selected for this engine (buildx store/store.go). A key is a context or an address. */
function selectedBuilder(env: Env, host: string, context: string | undefined): string | undefined {
  const folder = env.BUILDX_CONFIG || join(dockerConfig(env), "buildx")
  const exists = (name: unknown): name is string =>
    typeof name === "string" && name !== "" && existsSync(join(folder, "instances", name))

  const selection = readJson(join(folder, "current"))
  const name = valueAt(selection, "Name")
  const key = String(valueAt(selection, "Key"))
  const applies = valueAt(selection, "Global") === true || (findContext(env, key)?.host ?? key) === host
  if (applies && exists(name)) return name

  const hash = createHash("sha256").update(context ?? host)
  const path = join(folder, "defaults", hash.digest("hex").slice(0, 20))
  const preferred = existsSync(path) && readFileSync(path, "utf8")
  return exists(preferred) ? preferred : undefined
}
