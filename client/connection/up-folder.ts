// The state folder of `drydock up`, which also has the sockets of its nodes.

import { existsSync } from "node:fs"
import { homedir } from "node:os"
import { dirname, join } from "node:path"
import { shellWord } from "../../core/shell-word.ts"

export const daemonsFile = "cluster.json"

/** The state file with `--containers`, in place of `daemonsFile`. */
export const containersFile = "containers.json"

/** The socket of the whole cluster, without ".sock". Only `up -- COMMAND` has it. */
export const temporarySocket = "cluster"

export const defaultStateFolder = (env: Readonly<Record<string, string | undefined>>): string =>
  join(env.XDG_STATE_HOME || join(homedir(), ".local", "state"), "drydock", "up")

export const hasCluster = (folder: string): boolean =>
  [daemonsFile, containersFile].some((file) => existsSync(join(folder, file)))

/** The state folder that contains the socket `host`, if any. */
export function upFolderOf(host: string): string | undefined {
  const folder = dirname(host.slice("unix://".length))
  return host.startsWith("unix:///") && hasCluster(folder) ? folder : undefined
}

/** The command that starts the cluster again, if `host` is a socket in a state folder. */
export function upCommandFor(host: string): string | undefined {
  const folder = upFolderOf(host)
  if (folder === undefined) return undefined
  return folder === defaultStateFolder(process.env) ? "drydock up" : `drydock up --state-dir ${shellWord(folder)}`
}
