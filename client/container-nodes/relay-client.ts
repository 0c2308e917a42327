import { existsSync } from "node:fs"
import { dirname, join } from "node:path"
import type { Engine } from "../engine-client.ts"
import { httpEngine } from "../http.ts"
import { containersFile } from "../up-folder.ts"

export const relaySocket = (folder: string): string => join(folder, "machines.sock")

export const relayIn = (folder: string): Engine => httpEngine(`unix://${relaySocket(folder)}`, "drydock")

/** If `host` is a node in a container: the API that crashes, starts and cuts the nodes of its cluster. */
export function relayOf(host: string): Engine | undefined {
  if (!host.startsWith("unix://")) return undefined
  const folder = dirname(host.slice("unix://".length))
  return existsSync(join(folder, containersFile)) ? relayIn(folder) : undefined
}
