import { existsSync } from "node:fs"
import { homedir } from "node:os"
import { join } from "node:path"
import { isSocket, splitHosts } from "./address.ts"
import { currentContext, type Env, findContext } from "./context.ts"
import { dockerSocket } from "./endpoint.ts"

/** Where this computer may have an engine, the user's own choice first. `cluster` has the addresses of the managers. */
export function localEngines(env: Env, cluster: ReadonlyArray<string>): ReadonlyArray<string> {
  const hostOf = (context: string | undefined) => splitHosts((context && findContext(env, context)?.host) ?? "")
  const named = [...splitHosts(env.DOCKER_HOST ?? ""), ...hostOf(env.DOCKER_CONTEXT)]
  const chosen = [
    ...named.filter((host) => !cluster.includes(host)),
    ...hostOf(currentContext({ ...env, DOCKER_CONTEXT: "" })),
  ].filter(isSocket)
  return [...new Set([...chosen, ...installedEngines(env)])]
}

/** The usual sockets of Docker, rootless Docker, Docker Desktop, Colima, OrbStack and Rancher Desktop. */
export function installedEngines(env: Env): ReadonlyArray<string> {
  const home = env.HOME || homedir()
  const rootless = env.XDG_RUNTIME_DIR || `/run/user/${process.getuid?.()}`
  const desktop = [join(home, ".docker/run"), join(home, ".docker/desktop")]
  const colima = [
    env.COLIMA_HOME || join(home, ".colima"),
    join(env.XDG_CONFIG_HOME || join(home, ".config"), "colima"),
  ]
  const others = [join(home, ".orbstack/run"), join(home, ".rd")]
  const installed = [rootless, ...desktop, ...colima.map((folder) => join(folder, "default")), ...others]
    .map((folder) => join(folder, "docker.sock"))
    .filter((path) => existsSync(path))
  return [dockerSocket, ...installed.map((path) => `unix://${path}`)]
}
