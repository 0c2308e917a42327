import { join } from "node:path"
import * as api from "../../client/api/index.ts"
import { ifAnswered } from "../../client/errors.ts"
import { alignColumns } from "../format/tabwriter.ts"
import { addressOf, opensPorts } from "./addresses.ts"
import type { Machine, State, StateFolder } from "./state.ts"

const table = (rows: ReadonlyArray<ReadonlyArray<string>>): string =>
  alignColumns(rows.map((cells) => `${cells.join("\t")}\n`).join(""), { minWidth: 0, padding: 2 })

/** Asks a node for its role, since it may have been promoted or demoted since it joined. */
async function roleOf(folder: StateFolder, { name, role }: Machine): Promise<Machine["role"]> {
  const info = await ifAnswered(api.getInfo(folder.engine(name), { signal: AbortSignal.timeout(2_000) }))
  if (info === undefined) return role
  return info.Swarm?.ControlAvailable ? "manager" : "worker"
}

/** Where to find each daemon of a local cluster: to kill it, to talk to it, and to read its database. */
export async function daemonTable(folder: StateFolder, state: State): Promise<string> {
  const rows = state.machines.map(async (machine) => {
    const { name, pid } = machine
    const role = await roleOf(folder, machine)
    const address = opensPorts(state, name) ? addressOf(folder, state, name).host : "-"
    const database = role === "manager" ? join(folder.dataDir(name), "manager.db") : "-"
    return [name, role, String(pid ?? "-"), address, folder.socketPath(name), database]
  })
  const first = addressOf(folder, state, state.machines[0]?.name ?? "").host
  const nodes = table([["NODE", "ROLE", "PID", "ADDRESS", "SOCKET", "DATABASE"], ...(await Promise.all(rows))])
  return `${nodes}\nPublished ports answer at each ADDRESS, such as http://${first}:PORT\n`
}

/** The table of nodes that run in containers, which have their processes and databases inside. */
export async function containerTable(
  folder: StateFolder,
  machines: ReadonlyArray<Machine>,
  containerOf: (name: string) => string,
): Promise<string> {
  const rows = machines.map(async (machine) => {
    const role = await roleOf(folder, machine)
    const container = containerOf(machine.name)
    const database = role === "manager" ? `${container}:/var/lib/drydock/manager.db` : "-"
    return [machine.name, role, container, folder.socketPath(machine.name), database]
  })
  const nodes = table([["NODE", "ROLE", "CONTAINER", "SOCKET", "DATABASE"], ...(await Promise.all(rows))])
  return `${nodes}\nPublished TCP ports answer at http://127.0.0.1:PORT\n`
}
