import { httpEngine } from "../../client/connection/http.ts"
import { CliError } from "../../client/errors.ts"
import { socketPathBytes_max } from "../../nodes/daemon/api/listen.ts"
import { parseEngine } from "../../nodes/daemon/config.ts"
import { missingSqlite } from "../../raft/storage/sqlite/driver.ts"
import { prepareSqlite } from "../daemon/sqlite.ts"
import type { State, StateFolder } from "./state.ts"

export async function checkEngine(engine: string): Promise<void> {
  const choice = parseEngine(engine)
  if (!choice) throw new CliError(`invalid --engine ${engine}: expected unix:///path/to/docker.sock or sim:`, 125)
  if (choice.type === "simulated") return
  try {
    await httpEngine(engine, "drydock-up").get("/_ping")
  } catch {
    throw new CliError(`no engine answers at ${engine}: start dockerd, or specify its socket with --engine unix:///path

No Docker here? 'drydock sim' simulates a whole cluster. To try only the daemons: drydock up --engine sim:`)
  }
}

/** Checks that managers can keep their log: their daemons would otherwise refuse to create a swarm. */
export function checkSqlite(): void {
  prepareSqlite()
  const lacking = missingSqlite()
  if (lacking) throw new CliError(`${lacking.message}, and managers keep their log in it: ${lacking.remedy}`)
}

/**
 * Checks that a new cluster can use the state directory. It must hold no other files, because `down` deletes it, and
 * its path must be short enough for the sockets in it.
 */
export function checkFolder(folder: StateFolder, { machines }: State): void {
  if (!folder.isFree()) throw new CliError(`${folder.path} is not empty: choose another --state-dir`)
  const longest = Math.max(...machines.map(({ name }) => Buffer.byteLength(`${folder.dataDir(name)}/engine.sock`)))
  if (longest > socketPathBytes_max) {
    const most = socketPathBytes_max - (longest - Buffer.byteLength(folder.path))
    throw new CliError(
      `${folder.path} is too long for the sockets in it: choose a --state-dir of at most ${most} bytes`,
    )
  }
}
