import { CliError } from "../../client/errors.ts"
import { shellWord } from "../../core/shell-word.ts"
import { messageOf } from "../../core/thrown.ts"
import type { Cli } from "../cli.ts"
import { checkAddresses, sharesAddress, withPortsIfNeeded } from "./addresses.ts"
import { Cluster } from "./cluster.ts"
import { onEnd, untilInterrupted } from "./interrupts.ts"
import { daemonTable } from "./node-table.ts"
import { checkEngine, checkFolder, checkSqlite } from "./preconditions.ts"
import type { Machine, State, StateFolder } from "./state.ts"

export interface UpOptions {
  readonly folder: StateFolder
  readonly managers: number
  readonly workers: number
  readonly engine: string
  /** Whether the user has specified the cluster's size or engine. */
  readonly sized: boolean
  readonly isTemporary?: true
  /** The option that other commands need for this cluster: " --state-dir X", or "". */
  readonly where: string
}

/** Starts a local cluster, or the missing daemons of an existing one. */
export async function up(cli: Cli, options: UpOptions): Promise<void> {
  const { folder } = options
  const before = folder.read()
  if (before && options.sized) checkSame(before, options)
  const state: State = before ?? {
    format: 1,
    engine: options.engine,
    ...(options.isTemporary && { isTemporary: true }),
    machines: await withPortsIfNeeded(folder, machinesOf(options)),
  }

  checkSqlite()
  await checkEngine(state.engine)
  if (!before) checkFolder(folder, state)

  const cluster = new Cluster(cli, folder, state)
  await checkAddresses(folder, state, cluster.missing())
  const made = before ? [] : folder.make()
  const started = await untilInterrupted(cli, async () => {
    const names = await cluster.start()
    await cluster.join()
    return names
  }).catch((error: unknown) => rollBack(cli, options, { before, cluster, made, error }))

  if (before && started.length === 0) cli.out("The cluster is already running.\n")
  else if (before) cli.out(`Restarted: ${started.join(", ")}.\n`)
  showCluster(cli, state, options)
  // Scripts read the socket from standard output, which must not list other sockets.
  if (!state.isTemporary) cli.err(`\n${await daemonTable(folder, cluster.state)}`)
}

export function showCluster(cli: Cli, state: State, { folder, where }: UpOptions): void {
  const first = folder.host(state.machines[0]?.name ?? "")
  const { managers, workers } = countOf(state)
  cli.out(
    `\n${managers} ${managers === 1 ? "manager" : "managers"} and ${workers} ${workers === 1 ? "worker" : "workers"} under ${folder.path}\n\n`,
  )
  cli.out(`  export DOCKER_HOST=${shellWord(first)}\n  docker node ls\n  drydock down${where}\n\n`)
  if (sharesAddress(state) && managers + workers > 1)
    cli.out("The nodes share the address 127.0.0.1, so only manager1 opens published ports.\n")
  if (state.engine.startsWith("sim:") && managers + workers > 1)
    cli.out(
      "Simulated containers cannot reach those of other nodes here. For a stack whose services talk, use 'drydock sim'.\n",
    )
}

interface Failure {
  readonly before: State | undefined
  readonly cluster: Cluster
  /** Folders that were made, the outermost first. */
  readonly made: ReadonlyArray<string>
  readonly error: unknown
}

/** Removes a cluster that failed to start. One that existed before is left for its owner to inspect. */
async function rollBack(cli: Cli, options: UpOptions, { before, cluster, made, error }: Failure): Promise<never> {
  cluster.abandon()
  if (before) {
    const hint = `Run 'drydock up${options.where}' to try again, or 'drydock down${options.where}' to remove the cluster.`
    throw error instanceof CliError ? new CliError(`${error.message}\n\n${hint}`, error.exitCode) : error
  }
  // A second ctrl-C must not leave half of the cluster behind.
  const forget = onEnd(cli, () => {})
  try {
    const { down } = await import("./down.ts")
    await down({ ...cli, out: () => {} }, options.folder, { volumes: false })
    options.folder.removeFolders(made)
  } catch (failed) {
    cli.err(`cleanup failed, run 'drydock down${options.where}' to try again: ${messageOf(failed)}\n`)
  } finally {
    forget()
  }
  throw error
}

export const machinesOf = ({ managers, workers }: Pick<UpOptions, "managers" | "workers">): ReadonlyArray<Machine> => [
  ...Array.from({ length: managers }, (_, i): Machine => ({ name: `manager${i + 1}`, role: "manager" })),
  ...Array.from({ length: workers }, (_, i): Machine => ({ name: `worker${i + 1}`, role: "worker" })),
]

const countOf = ({ machines }: State) => {
  const managers = machines.filter(({ role }) => role === "manager").length
  return { managers, workers: machines.length - managers }
}

export function checkSame(state: State, options: UpOptions): void {
  const { managers, workers } = countOf(state)
  if (managers === options.managers && workers === options.workers && state.engine === options.engine) return
  throw new CliError(
    `a cluster of ${managers} managers and ${workers} workers on ${state.engine} already exists (${options.folder.path}): remove it with drydock down${options.where}, or choose another --state-dir`,
  )
}
