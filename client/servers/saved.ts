// A cluster of real servers is saved as a docker context. Its endpoint is one manager, and its metadata lists all servers.

import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { messageOf } from "../../core/thrown.ts"
import {
  contextFile,
  currentContext,
  dockerConfig,
  type Env,
  findContext,
  readJson,
  valueAt,
} from "../connection/context.ts"
import { CliError } from "../errors.ts"
import { apiAddress, defaultContext, type SavedServer, savedFormat, serversIn } from "./metadata.ts"

export interface SavedCluster {
  readonly context: string
  readonly servers: ReadonlyArray<SavedServer>
}

/** The cluster that `drydock machine` acts on. It has no servers before the first is created. */
export function savedCluster(env: Env, hostOption = ""): SavedCluster {
  const host = hostOption || env.DOCKER_HOST
  const withHost = host && allClusters(env).find(({ servers }) => servers.map(apiAddress).includes(host))
  if (withHost) return withHost

  const current = readCluster(env, currentContext(env) ?? defaultContext)
  return env.DOCKER_CONTEXT || current.servers.length > 0 ? current : readCluster(env, defaultContext)
}

export const readCluster = (env: Env, context: string): SavedCluster => ({
  context,
  servers: serversIn(readJson(contextFile(env, context))),
})

function allClusters(env: Env): ReadonlyArray<SavedCluster> {
  const folder = join(dockerConfig(env), "contexts", "meta")
  return (existsSync(folder) ? readdirSync(folder) : [])
    .map((hash) => readJson(join(folder, hash, "meta.json")))
    .map((content) => ({ context: String(valueAt(content, "Name")), servers: serversIn(content) }))
}

/** Throws CliError if saving would replace one of the user's own contexts. */
export function checkOwnContext(env: Env, { context, servers }: SavedCluster): void {
  if (servers.length === 0 && findContext(env, context))
    throw new CliError(
      `the context ${context} exists, and 'drydock machine' has not made it. Name a new one: drydock --context NAME machine create ...`,
    )
}

/** Saves a cluster as a context. Without servers, the context is removed. */
export function saveCluster(env: Env, { context, servers }: SavedCluster): void {
  const file = contextFile(env, context)
  const first = servers.find(({ role }) => role === "manager") ?? servers[0]
  if (first === undefined && currentContext({ ...env, DOCKER_CONTEXT: "" }) === context)
    throw new CliError(`docker uses the context ${context}. First run: docker context use default`)

  try {
    if (first === undefined) {
      rmSync(dirname(file), { recursive: true, force: true })
      return
    }
    const content = {
      Name: context,
      Metadata: { Description: "Servers of drydock machine", drydock: { format: savedFormat, servers } },
      Endpoints: { docker: { Host: apiAddress(first), SkipTLSVerify: false } },
    }
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(`${file}.${process.pid}`, JSON.stringify(content), { flush: true })
    renameSync(`${file}.${process.pid}`, file)
  } catch (error) {
    throw new CliError(`cannot save the context ${context}: ${messageOf(error)}`)
  }
}
