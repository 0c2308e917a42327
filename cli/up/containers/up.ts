import { fileURLToPath } from "node:url"
import * as api from "../../../client/api/index.ts"
import { ensureNodeImage } from "../../../client/container-nodes/image.ts"
import { ContainerMachines } from "../../../client/container-nodes/machines.ts"
import { containerNameOf, createNodes, newClusterId } from "../../../client/container-nodes/objects.ts"
import { checkOuterEngine, findOuterEngine } from "../../../client/container-nodes/outer-engine.ts"
import { relayIn } from "../../../client/container-nodes/relay-client.ts"
import { inheritFrom } from "../../../client/container-nodes/surroundings.ts"
import { at } from "../../../client/engine-client.ts"
import { CliError, ifAnswered } from "../../../client/errors.ts"
import { messageOf } from "../../../core/thrown.ts"
import type { Cli } from "../../cli.ts"
import { withInterrupts } from "../interrupts.ts"
import { containerTable } from "../node-table.ts"
import { checkFolder } from "../preconditions.ts"
import { isAlive, lastLinesOf, startInBackground } from "../process.ts"
import type { StateFolder } from "../state.ts"
import { checkSame, machinesOf, showCluster, type UpOptions } from "../up.ts"
import { checkPlatform, formCluster, passedOn } from "./boot.ts"
import { removeCluster } from "./down.ts"
import { type ContainerState, clusterOf, readContainerState, writeContainerState } from "./state.ts"

const relayProgram = fileURLToPath(new URL("./relay-main.js", import.meta.url))

/** The options of `up --containers`. `engine` and `baseImage` are "" unless the user has named them. */
interface Options extends UpOptions {
  readonly baseImage: string
}

/** Starts a cluster of containers, or the stopped nodes of an existing one. */
export async function upInContainers(cli: Cli, options: Options): Promise<void> {
  checkPlatform()
  const { folder, where } = options
  if (folder.read())
    throw new CliError(
      `a cluster without containers already exists (${folder.path}): remove it with drydock down${where}, or choose another --state-dir`,
    )
  const before = readContainerState(folder)
  if (before) await restart(cli, before, options)
  const state = before ?? (await create(cli, options))
  showCluster(cli, state, options)
  const containerOf = (name: string): string => containerNameOf(clusterOf(state), name)
  if (!state.isTemporary) cli.err(await containerTable(folder, state.machines, containerOf))
}

async function create(caller: Cli, options: Options): Promise<ContainerState> {
  const { folder, baseImage } = options
  const outer = await findOuterEngine(options.engine, caller.env)
  const cluster = newClusterId("up")
  const state: ContainerState = {
    format: 1,
    id: cluster.id,
    engine: outer.name,
    machines: machinesOf(options),
    ...(options.isTemporary && { isTemporary: true }),
    ...(baseImage && { baseImage }),
  }
  const names = state.machines.map(({ name }) => name)
  checkFolder(folder, state)
  await checkOuterEngine(outer, names.length, caller.env)
  const inherited = inheritFrom(outer, caller)
  const image = await ensureNodeImage(caller, outer, baseImage)

  // The folder is checked again, because another command may have taken it while the image was built.
  checkFolder(folder, state)
  const made = folder.make()
  writeContainerState(folder, state)
  await withInterrupts(caller, async (cli) => {
    try {
      cli.err(`Starting ${names.join(", ")}\n`)
      const env = passedOn(cli, ["DRYDOCK_ALLOW", "DRYDOCK_ELECTION_TIMEOUT", "DRYDOCK_LOG_LEVEL"])
      await createNodes(outer.engine, cluster, { names, image, isClosed: false, env: [...inherited, ...env] })
      await start(cli, folder, state, new ContainerMachines(outer.engine, cluster))
      // The sleep throws if the user has interrupted the last step.
      await cli.sleep(0)
    } catch (error) {
      await removeCluster(outer.engine, folder, state, []).catch((failed: unknown) =>
        cli.err(`cleanup failed, run 'drydock down${options.where}' to try again: ${messageOf(failed)}\n`),
      )
      folder.removeFolders(made)
      throw error
    }
  })
  return state
}

async function restart(cli: Cli, state: ContainerState, options: Options): Promise<void> {
  if (options.sized) checkSame(state, { ...options, engine: options.engine || state.engine })
  if (options.baseImage && options.baseImage !== state.baseImage)
    throw new CliError(
      `a cluster on ${state.baseImage ?? "the default base image"} already exists (${options.folder.path}): leave out --base-image, or remove it with drydock down${options.where}`,
    )
  const { engine } = await findOuterEngine(state.engine, cli.env)
  const containers = new ContainerMachines(engine, clusterOf(state))
  const present = (await containers.list()).map(({ name }) => name)
  const lost = state.machines.find(({ name }) => !present.includes(name))
  if (lost)
    throw new CliError(`the container of ${lost.name} is missing. Run 'drydock down${options.where}', and start again`)

  const started = await start(cli, options.folder, state, containers)
  cli.out(started.length === 0 ? "The cluster is already running.\n" : `Restarted: ${started.join(", ")}.\n`)
}

/** Starts the relay and the stopped nodes, and returns the names of those nodes. */
async function start(
  cli: Cli,
  folder: StateFolder,
  { machines }: ContainerState,
  containers: ContainerMachines,
): Promise<ReadonlyArray<string>> {
  await startRelay(cli, folder)
  const relay = relayIn(folder.path)
  // Cuts in the network are healed first, because a node that is cut off would never become ready.
  await relay.post("/drydock/network/heal")
  const stopped = (await containers.list()).flatMap(({ name, isRunning }) => (isRunning ? [] : name))
  for (const name of stopped) await relay.post(at("drydock/machines", name, "/start"), { body: { Detach: true } })
  await formCluster(cli, folder, containers, machines)
  return stopped
}

async function startRelay(cli: Cli, folder: StateFolder): Promise<void> {
  const answers = () => ifAnswered(api.getUnknown(relayIn(folder.path), "/_ping"))
  if (await answers()) return
  const log = folder.logFile("relay")
  const pid = startInBackground([relayProgram, folder.path], log)
  while (!(await answers())) {
    if (!isAlive(pid)) throw new CliError(`the relay to the nodes did not start:\n  ${lastLinesOf(log)}`)
    await cli.sleep(50)
  }
}
