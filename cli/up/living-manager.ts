import * as api from "../../client/api/index.ts"
import { upCommandFor, upFolderOf } from "../../client/connection/up-folder.ts"
import { StateFolder } from "./state.ts"

const timeout_ms = 2_000

/**
 * Finds one of these nodes that answers as a manager, and returns "manager2 at unix://…". Each is asked, because roles
 * can change.
 */
export async function findLivingManager(
  folder: StateFolder,
  names: ReadonlyArray<string>,
): Promise<string | undefined> {
  const signal = AbortSignal.timeout(timeout_ms)
  // Only managers serve a status, and they need no quorum for it.
  const answers = await Promise.allSettled(
    names.map((name) => api.getUnknown(folder.engine(name), "/drydock/status", { signal })),
  )
  const name = names.find((_, index) => answers[index]?.status === "fulfilled")
  return name && `${name} at ${folder.host(name)}`
}

/** What to do if `host` refuses connections. Undefined unless it is a daemon of `drydock up` whose cluster still has a manager. */
export async function adviseOnDeadNode(host: string): Promise<string | undefined> {
  const path = upFolderOf(host)
  if (path === undefined) return undefined
  const folder = new StateFolder(path)
  const names = folder.read()?.machines.map(({ name }) => name) ?? []
  const dead = names.find((name) => folder.host(name) === host)
  const others = names.filter((name) => name !== dead)
  const living = dead && (await findLivingManager(folder, others))
  return living && `${dead} is not running. Restart it with '${upCommandFor(host)}', or use ${living}`
}
