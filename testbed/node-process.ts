import { type ChildProcess, spawn } from "node:child_process"
import { closeSync, mkdirSync, openSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { fileURLToPath } from "node:url"
import { type Answer, type CallOptions, call } from "./api.ts"
import { atExit } from "./clean-up.ts"
import { FakeClock } from "./fake-clock.ts"
import { type Machine, within } from "./lan.ts"
import { watchDaemon } from "./watchdog.ts"

/** The drydock command as it was built: this module is run from dist/ or by vitest. */
export const main = fileURLToPath(new URL("../dist/cli/main.js", import.meta.url).href.replace("/dist/dist/", "/dist/"))

export interface NodeOptions {
  readonly name: string
  /** Of the node alone, for its data, socket and log. */
  readonly folder: string
  /** "sim:" or "unix:///path". */
  readonly engine: string
  /** Its address, and its network namespace when it has one of its own. */
  readonly address: string
  readonly machine?: Machine
  /** The API of an engine that is a node of Docker's own swarm, in place of a daemon. */
  readonly swarm?: string
  /** More options of the daemon. */
  readonly flags?: ReadonlyArray<string>
  /** More of its environment. */
  readonly env?: Readonly<Record<string, string>>
  /** The command of another build. */
  readonly program?: string
  /** A command that replaces itself by the daemon. */
  readonly wrapper?: ReadonlyArray<string>
  /** The daemon gets a wall clock of its own. */
  readonly fakeClock?: boolean
}

/** A `drydock daemon` process, or, to compare with, an engine in swarm mode. */
export class NodeProcess {
  readonly name: string
  readonly address: string
  readonly machine: Machine | undefined
  readonly socketPath: string
  readonly logFile: string
  readonly dataDir: string
  /** A manager's. */
  readonly databasePath: string
  readonly clock: FakeClock | undefined
  readonly #options: NodeOptions
  #process: ChildProcess | undefined
  #paused = false
  #retired = false

  constructor(options: NodeOptions) {
    this.name = options.name
    this.address = options.address
    this.machine = options.machine
    this.socketPath = options.swarm ?? join(options.folder, "drydock.sock")
    this.dataDir = join(options.folder, "data")
    this.logFile = join(options.folder, "log")
    this.databasePath = join(options.folder, "data", "manager.db")
    this.#options = options
    mkdirSync(options.folder, { recursive: true })
    this.clock = options.fakeClock ? new FakeClock(join(options.folder, "clock")) : undefined
  }

  get pid(): number | undefined {
    return this.runs ? this.#process?.pid : undefined
  }

  get runs(): boolean {
    if (this.#options.swarm !== undefined) return !this.#retired
    return this.#process !== undefined && this.#process.exitCode === null && this.#process.signalCode === null
  }

  get paused(): boolean {
    return this.#paused
  }

  /** The status it ended with by itself; undefined while it runs or when a signal ended it. */
  get exitCode(): number | undefined {
    return this.#process?.exitCode ?? undefined
  }

  start(): void {
    if (this.runs || this.#retired) return
    const { engine, address, machine, name, flags = [], program = main, wrapper = [] } = this.#options
    const args = [program, "daemon", "--data-dir", this.dataDir, "--host", `unix://${this.socketPath}`]
    args.push("--engine", engine, "--listen-addr", `${address}:2377`, "--advertise-addr", address)
    args.push("--publish-addr", address, "--node-name", name, ...flags)
    const log = openSync(this.logFile, "a")
    const [first = "", ...rest] = [...wrapper, process.execPath, ...args]
    const [command, all] = machine
      ? within(machine.namespace, "setpriv", ["--pdeathsig", "KILL", first, ...rest])
      : ([first, rest] as const)
    const added = [this.#options.env, this.clock?.environment]
    const LD_PRELOAD = added.flatMap((variables) => variables?.LD_PRELOAD ?? []).join(" ")
    const env = Object.assign({}, process.env, ...added, LD_PRELOAD && { LD_PRELOAD })
    // Linux shares CPU time equally among sessions. Each dockerd and each container has its own, so a host's daemon needs one too.
    // Ctrl-C does not reach that session, so the kernel ends the daemon with its parent.
    const started = spawn(command, all, { env, detached: machine !== undefined, stdio: ["ignore", log, log] })
    const cancelKill = atExit(() => started.kill("SIGKILL"))
    started.once("exit", cancelKill)
    watchDaemon(`the daemon of ${name}`, started, this.logFile)
    this.#process = started
    this.#paused = false
    closeSync(log)
  }

  /** Ends it, and for good: whoever else had it in hand cannot start it any more. */
  async retire(): Promise<void> {
    this.#retired = true
    await this.end("SIGKILL")
  }

  /** What it has said. */
  log(): string {
    return readFileSync(this.logFile, "utf8")
  }

  signal(signal: "SIGKILL" | "SIGTERM" | "SIGSTOP" | "SIGCONT"): void {
    if (!this.runs) return
    if (signal === "SIGSTOP") this.#paused = true
    if (signal === "SIGCONT") this.#paused = false
    // `kill` of the child would tell the watchdog that its next exit is expected.
    if ((signal === "SIGSTOP" || signal === "SIGCONT") && this.pid !== undefined) process.kill(this.pid, signal)
    else this.#process?.kill(signal)
  }

  /** Ends it, and waits until it has. The result is how long that took, in milliseconds. */
  async end(signal: "SIGKILL" | "SIGTERM", timeout_ms = 120_000): Promise<number> {
    const began = performance.now()
    if (!this.runs) return 0
    this.signal("SIGCONT")
    this.signal(signal)
    while (this.runs) {
      if (performance.now() - began > timeout_ms) this.signal("SIGKILL")
      await pause(10)
    }
    return performance.now() - began
  }

  call(method: "GET" | "POST" | "DELETE", path: string, options: CallOptions = {}): Promise<Answer> {
    return call(this.socketPath, method, path, options)
  }

  /** The body of a GET that must go well. */
  async get(path: string): Promise<unknown> {
    const { status, error, body } = await this.call("GET", path)
    if (status !== 200) throw new Error(`${this.name}: GET ${path}: ${status} ${error}`)
    return body
  }
}
