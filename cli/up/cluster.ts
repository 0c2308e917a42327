import * as api from "../../client/api/index.ts"
import type { Engine } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import { limitAfter, poll } from "../../client/poll.ts"
import { messageOf } from "../../core/thrown.ts"
import { showHostPort } from "../../nodes/daemon/config.ts"
import type { Cli } from "../cli.ts"
import { addressOf, opensPorts } from "./addresses.ts"
import { joinSwarm } from "./join.ts"
import { isDaemonOf, lastLinesOf, startDaemon } from "./process.ts"
import type { Machine, State, StateFolder } from "./state.ts"

/** How long a daemon may take to answer, and a node to join. */
const timeout_ms = 30_000

/** The daemons of a local cluster. */
export class Cluster {
  readonly #cli: Cli
  readonly #folder: StateFolder
  #state: State
  /** Whether the files are kept for inspection after a failure. Those of a cluster that has never started are not. */
  readonly #keepsFiles: boolean
  #abandoned = false

  constructor(cli: Cli, folder: StateFolder, state: State) {
    this.#cli = cli
    this.#folder = folder
    this.#state = state
    this.#keepsFiles = folder.read() !== undefined
  }

  get state(): State {
    return this.#state
  }

  /** The names of the daemons that do not run. */
  missing(): ReadonlyArray<string> {
    return this.#state.machines
      .filter(({ name, pid }) => pid === undefined || !isDaemonOf(pid, this.#folder.dataDir(name)))
      .map(({ name }) => name)
  }

  /** Starts the daemons that do not run; returns their names once they answer. */
  async start(): Promise<ReadonlyArray<string>> {
    const started = this.missing()
    for (const name of started)
      this.#change(name, { pid: startDaemon(this.#arguments(name), this.#folder.logFile(name)) })
    for (const name of started) await this.#waitUntil(name, "answer", (engine) => api.getUnknown(engine, "/_ping"))
    return started
  }

  /** Stops recording state and waiting for daemons. */
  abandon(): void {
    this.#abandoned = true
  }

  join(): Promise<void> {
    return joinSwarm(this.#folder, this.#state.machines, {
      addressOf: (name) => showHostPort(addressOf(this.#folder, this.#state, name)),
      waitUntil: (name, what, attempt) => this.#waitUntil(name, what, attempt),
      onActive: (name, nodeId) => this.#change(name, { nodeId }),
    })
  }

  #arguments(name: string): ReadonlyArray<string> {
    const address = addressOf(this.#folder, this.#state, name)
    return [
      "--data-dir",
      this.#folder.dataDir(name),
      "--host",
      `unix://${this.#folder.socketPath(name)}`,
      "--engine",
      this.#state.engine,
      "--listen-addr",
      showHostPort(address),
      "--advertise-addr",
      address.host,
      "--publish-addr",
      opensPorts(this.#state, name) ? address.host : "none",
      "--node-name",
      name,
    ]
  }

  #change(name: string, change: Partial<Machine>): void {
    if (this.#abandoned) return
    const machines = this.#state.machines.map((machine) =>
      machine.name === name ? { ...machine, ...change } : machine,
    )
    this.#state = { ...this.#state, machines }
    this.#folder.write(this.#state)
  }

  async #waitUntil(name: string, what: string, attempt: (engine: Engine) => Promise<unknown>): Promise<void> {
    const engine = this.#folder.engine(name)
    const limit = limitAfter(this.#cli, timeout_ms)
    const look = async (): Promise<true | undefined> => {
      try {
        await attempt(engine)
        return true
      } catch (error) {
        if (this.#abandoned) throw error
        const pid = this.#state.machines.find((machine) => machine.name === name)?.pid
        const died = pid !== undefined && !isDaemonOf(pid, this.#folder.dataDir(name))
        if (died || limit.isOver) {
          const late = `not within ${timeout_ms / 1_000} s`
          throw this.#startError(
            name,
            what,
            died ? "it ended" : what === "answer" ? late : `${late} (${messageOf(error)})`,
          )
        }
        return undefined
      }
    }
    await poll(this.#cli, look, { every_ms: 50, silence_ms: 0 })
  }

  #startError(name: string, what: string, error: string): CliError {
    const file = this.#folder.logFile(name)
    const last = lastLinesOf(file)
    if (last === "") return new CliError(`${name} did not ${what}: ${error}. Its log is empty.`)
    return new CliError(
      `${name} did not ${what}: ${error}. Its log${this.#keepsFiles ? ` (${file})` : ""} ends with:\n  ${last}`,
    )
  }
}
