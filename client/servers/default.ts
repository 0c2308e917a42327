// Decides whether a command goes to the saved servers by default. A command line that has changed a simulation must not
// change real servers once the simulation has ended.
import { shellWord } from "../../core/shell-word.ts"
import { contextEndpoint, contextFile, type Endpoint, type Env, findContext, readJson } from "../connection/context.ts"
import { type ServerUse, simulatedCluster } from "../connection/endpoint.ts"
import { findLocalDaemon, mayRunSimulation } from "../connection/local-daemon.ts"
import { CliError } from "../errors.ts"
import { defaultContext, serversIn } from "./metadata.ts"

const findLocalCluster = (env: Env): string | undefined =>
  mayRunSimulation() ? simulatedCluster : findLocalDaemon(env)

/**
 * The servers of `drydock machine create`, if a command without --host is for them. They are not made docker's current
 * context, which would send `docker compose down` on the laptop to them. Throws CliError if two clusters may be meant.
 */
export function defaultServers(
  env: Env,
  use: ServerUse | undefined,
  tell: (text: string) => void,
  localCluster: (env: Env) => string | undefined = findLocalCluster,
): Endpoint | undefined {
  if (env.DOCKER_HOST || env.DOCKER_CONTEXT) return undefined
  const servers = serversIn(readJson(contextFile(env, defaultContext)))
  if (servers.length === 0) return undefined

  // Docker Desktop, Colima and rootless Docker select their own context, which does not mean that the user chose a
  // cluster.
  const current = contextEndpoint(env)?.host
  if (current && !(use && /^(npipe:|unix:.*\/docker\.sock$)/.test(current))) return undefined

  const local = localCluster(env)
  const names = servers.map(({ name }) => name).join(", ")
  const named = `drydock --context ${shellWord(defaultContext)}`
  switch (use) {
    case undefined:
      if (local === undefined) tell(`For your servers (${names}), start this command with: ${named}\n`)
      return undefined
    case "unless-simulating":
      return local === simulatedCluster ? undefined : findContext(env, defaultContext)
    case "if-only-cluster":
      if (local)
        throw new CliError(
          `there are two clusters. Start this command with '${named}' for your servers (${names}), or with 'drydock -H ${shellWord(local)}'`,
        )
      tell(`Using your servers (${names}). Other commands reach them with: ${named}\n`)
      return findContext(env, defaultContext)
  }
}
