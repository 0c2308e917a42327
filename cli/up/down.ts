import { join } from "node:path"
import * as api from "../../client/api/index.ts"
import { httpEngine } from "../../client/connection/http.ts"
import type { RequestOptions } from "../../client/engine-client.ts"
import { CliError, unlessGone } from "../../client/errors.ts"
import { limitAfter, poll } from "../../client/poll.ts"
import { messageOf } from "../../core/thrown.ts"
import { removeFolder, taskFilesFolder } from "../../nodes/engine/docker/files-folder.ts"
import type { Cli } from "../cli.ts"
import { downContainers } from "./containers/down.ts"
import { readContainerState } from "./containers/state.ts"
import { isDaemonOf } from "./process.ts"
import type { Machine, State, StateFolder } from "./state.ts"

/** How long a daemon may take to stop cleanly. */
const timeout_ms = 10_000

/** Stops all daemons of a cluster, removes their objects from the engine, and deletes the state directory. */
export async function down(cli: Cli, folder: StateFolder, options: { readonly volumes: boolean }): Promise<void> {
  const inContainers = readContainerState(folder)
  if (inContainers) return downContainers(cli, folder, inContainers, options)

  const state = folder.read()
  if (!state) {
    cli.out(`No cluster found in ${folder.path}\n`)
    return
  }
  const real = state.engine.startsWith("unix://")
  const networks = real ? await networksOf(folder, state) : []
  await stopAll(cli, folder, state)
  if (real) await cleanUp(cli, state, { networks, volumes: options.volumes })
  if (real) await removeTaskFiles(folder, state)
  folder.remove()
  cli.out(`Removed a cluster of ${state.machines.length} nodes\n`)
}

/**
 * Stops all daemons, and kills those that still run after the timeout. The workers are signalled first, so that they do
 * not start looking for another manager.
 */
async function stopAll(cli: Cli, folder: StateFolder, state: State): Promise<void> {
  const runs = ({ name, pid }: Machine) => pid !== undefined && isDaemonOf(pid, folder.dataDir(name))
  const signal = (name: NodeJS.Signals) => {
    for (const machine of [...state.machines].reverse()) {
      if (machine.pid !== undefined && runs(machine)) process.kill(machine.pid, name)
    }
  }
  signal("SIGTERM")
  const haveEnded = async () => !state.machines.some(runs) || undefined
  await poll(cli, haveEnded, { every_ms: 50, limit: limitAfter(cli, timeout_ms) })
  const killed = state.machines.filter(runs)
  if (killed.length === 0) return
  cli.err(`killed after a timeout: ${killed.map(({ name }) => name).join(", ")}\n`)
  signal("SIGKILL")
  await poll(cli, haveEnded, { every_ms: 50 })
}

/** The IDs of the swarm's networks, from the first manager that still answers. */
async function networksOf(folder: StateFolder, { machines }: State): Promise<ReadonlyArray<string>> {
  for (const { name, role } of machines) {
    if (role !== "manager") continue
    try {
      const engine = httpEngine(`unix://${folder.socketPath(name)}`, "drydock-down")
      const networks = await api.listNetworks(engine)
      return networks.filter(({ Scope }) => Scope === "swarm").map(({ Id }) => Id)
    } catch (error) {
      if (!(error instanceof CliError)) throw error
    }
  }
  return []
}

interface Leftovers {
  /** IDs of the swarm's networks. */
  readonly networks: ReadonlyArray<string>
  /** Whether to remove volumes too. */
  readonly volumes: boolean
}

/** Removes the containers of the cluster's nodes, and the bridges that stood in for its networks. */
async function cleanUp(cli: Cli, state: State, { networks, volumes }: Leftovers): Promise<void> {
  const engine = httpEngine(state.engine, "drydock-down")
  const nodeIds = state.machines.flatMap(({ nodeId }) => (nodeId === undefined ? [] : [nodeId]))
  const named = new Set<string>()
  try {
    for (const nodeId of nodeIds) {
      for (const { Id, Mounts } of await api.listContainers(engine, labelled(nodeLabel, nodeId))) {
        for (const { Type, Name } of Mounts ?? []) if (Type === "volume" && Name) named.add(Name)
        await unlessGone(engine.delete(`/containers/${Id}`, { query: { force: true, v: volumes } }))
      }
    }
    if (volumes) for (const name of named) await unlessGone(engine.delete(`/volumes/${name}`))
    for (const network of networks) {
      for (const { Id } of await api.listNetworks(engine, labelled(networkLabel, network))) {
        await unlessGone(engine.delete(`/networks/${Id}`))
      }
    }
  } catch (error) {
    cli.err(`failed to remove all containers from ${state.engine}: ${messageOf(error)}\n`)
  }
}

const nodeLabel = "com.docker.swarm.node.id"
const networkLabel = "com.docker.swarm.network.id"

/** Deletes the tasks' secrets and configs. Daemons of earlier releases kept them on a tmpfs in the data directory. */
async function removeTaskFiles(folder: StateFolder, { machines }: State): Promise<void> {
  for (const { name } of machines) {
    await removeFolder(taskFilesFolder(folder.dataDir(name)))
    await removeFolder(join(folder.dataDir(name), "files"))
  }
}

const labelled = (label: string, value: string): RequestOptions => ({
  query: { all: true },
  filters: [["label", `${label}=${value}`]],
})
