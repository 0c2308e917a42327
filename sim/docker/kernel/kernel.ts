import type { Instant, Millis } from "../../../core/instant.ts"
import type { Ulimit } from "../../../core/model/container-spec.ts"
import type { Random } from "../../../core/random.ts"
import { TimerQueue } from "../../../core/timer-queue.ts"
import { isCapable } from "../engine/containers/capabilities.ts"
import type { NetworkSandbox } from "../engine/networks/sandbox.ts"
import { SystemError } from "../files/error.ts"
import type { FileSystem } from "../files/file-system.ts"
import { programHeader } from "../files/image-files.ts"
import type { Quota } from "../files/quota.ts"
import { UnknownFiles } from "../files/unknown-files.ts"
import { Process, type Program } from "./process.ts"
import { defaultAction, signalNumber, signals } from "./signals.ts"
import { PortTable } from "./socket.ts"
import type { HostAccess, LoadedProgram, Policy, ProcessOptions, System } from "./system.ts"

export interface KernelOptions {
  readonly now: Instant
  /** How far the host's wall clock is ahead of `now`. */
  readonly wallOffset?: (() => Millis) | undefined
  readonly random: Random
  readonly files: FileSystem
  readonly hostname: string
  /** The bytes of memory that the container's processes may hold together. */
  readonly memory: number
  /** The memory that the interpreters in all containers of the host may hold together. */
  readonly heap?: Quota
  /** How many CPUs the container's processes may use. */
  readonly cpus: number
  readonly pids: number
  /** The configured limits, for `ulimit`. */
  readonly ulimits?: ReadonlyArray<Ulimit>
  /** Returns the program with a name, even one that is not simulated. */
  readonly program: (name: string) => Program
  /** Returns the container's network, or undefined if none is simulated. */
  readonly network: () => NetworkSandbox | undefined
  /** Returns a substitute for a missing program. By default there is none. */
  readonly missing?: (name: string) => Program | undefined
  /** False if the real container may have files that this one lacks. Default: true. */
  readonly hasAllFiles?: boolean
  /** The mount points below which a real task may have files that the simulated one lacks. See `UnknownFiles`. */
  readonly unknownMounts?: ReadonlyArray<string>
  /** How servers behave. */
  readonly server?: {
    readonly startup_ms: Millis
    readonly stopSignal: string
    readonly stopExitCode: number
    readonly ports?: ReadonlyArray<number>
  }
  readonly policy?: Policy
  readonly isBuildStep?: boolean
  readonly host?: () => HostAccess | undefined
  /** Called when data arrives at a socket between two calls of `run`, which must then be called soon. */
  readonly woken?: () => void
  /** Called when the first process has ended, and with it all others. */
  readonly ended: (exitCode: number, outOfMemory: boolean) => void
}

/** The most real memory that is held for a process. One that wants more is assumed to want all there is. */
const held_max = 32 * 2 ** 20
/** How fast memory is filled. */
const bytesPerMs = 2 ** 20
/** How deeply the interpreter of a script may itself be a script. */
const interpreters_max = 4

/**
 * One container's processes, signals, memory and CPU time. It is deterministic and has no clock: call `run` with the
 * time, and again at `next()`.
 */
export class Kernel implements System<Process> {
  readonly #options: KernelOptions
  readonly #processes = new Map<number, Process>()
  readonly #timers = new TimerQueue<Process>()
  #ready = new Set<Process>()
  #isRunning = false
  readonly ports = new PortTable()
  #lastPid = 0
  #outOfMemory = false
  readonly serverPorts = new Map<number, number | undefined>()
  /** Since when each port accepts connections. */
  readonly #listening = new Map<number | true, Instant>()
  now: Instant
  /** The engine's present time. */
  clock: Instant
  #endedCpu_ms = 0
  cpus: number
  memoryLimit: number
  standsFor: string | undefined
  hasUnknownPorts = false

  constructor(options: KernelOptions) {
    this.#options = options
    this.now = options.now
    this.clock = options.now
    this.cpus = options.cpus
    this.memoryLimit = options.memory
  }

  get wallClock(): Instant {
    return this.now + (this.#options.wallOffset?.() ?? 0)
  }

  get files(): FileSystem {
    return this.#options.files
  }

  get heap(): Quota | undefined {
    return this.#options.heap
  }

  get random(): Random {
    return this.#options.random
  }

  get ulimits(): ReadonlyArray<Ulimit> {
    return this.#options.ulimits ?? []
  }

  get policy(): Policy {
    return this.#options.policy ?? { isExact: true, skipsGaps: false }
  }

  get isBuildStep(): boolean {
    return this.#options.isBuildStep === true
  }

  get startedAt(): Instant {
    return this.#options.now
  }

  get host(): HostAccess | undefined {
    return this.#options.host?.()
  }

  get listeningPorts(): System<Process>["listeningPorts"] {
    const chosen = this.serverPorts.size > 0 ? [...this.serverPorts.values()] : [undefined]
    const known = chosen.flatMap((port) => port ?? this.#options.server?.ports ?? [])
    const ports = new Set(this.listens(this.now, true) ? known : [])
    return [...this.ports.list(), ...[...ports].map((port) => ({ address: "0.0.0.0", port }))]
  }

  get unknownFiles(): UnknownFiles {
    return new UnknownFiles(this.files, this.#options.unknownMounts ?? [])
  }

  get hasAllFiles(): boolean {
    return this.#options.hasAllFiles ?? true
  }

  get unsimulated(): Program {
    return this.#options.program("")
  }

  get hostname(): string {
    return this.#options.hostname
  }

  get network(): NetworkSandbox | undefined {
    return this.#options.network()
  }

  /** The exit code of a server after a signal that it handles. */
  stopExitCode(signal: number): number {
    const { server } = this.#options
    return server && signalNumber(server.stopSignal) === signal ? server.stopExitCode : 128 + signal
  }

  /**
   * Records that a process accepts connections at a port. True means a server, at the ports that its image is known
   * for.
   */
  listen(port: number | true): void {
    this.#listening.set(port, this.now + (port === true ? (this.#options.server?.startup_ms ?? 0) : 0))
  }

  /** Whether all servers in the container accept connections by now. */
  isReady(now: Instant): boolean {
    return [...this.#listening.values()].every((since) => since <= now)
  }

  listens(now: Instant, port: number | true): boolean {
    return (this.#listening.get(port) ?? Number.POSITIVE_INFINITY) <= now
  }

  /** The processes, in the order of their IDs. */
  get processes(): ReadonlyArray<Process> {
    return [...this.#processes.values()]
  }

  process(pid: number): Process | undefined {
    return this.#processes.get(pid)
  }

  /** Lets all processes run until each of them waits. */
  run(now: Instant): void {
    this.now = now
    this.clock = now
    for (let due = this.#timers.take(now); due !== undefined; due = this.#timers.take(now)) due.item.wake()
    this.#isRunning = true
    while (this.#ready.size > 0) {
      const ready = this.#ready
      this.#ready = new Set()
      for (const process of ready) process.resume()
    }
    this.#isRunning = false
  }

  /** When the next process is ready to run. */
  next(): Instant | undefined {
    return this.#processes.size > 0 ? this.#timers.next() : undefined
  }

  ready(process: Process, isRemote = false): void {
    if (isRemote && !this.#isRunning && this.#ready.size === 0) this.#options.woken?.()
    this.#ready.add(process)
  }

  wakeAt(at: Instant, process: Process): void {
    this.#timers.add(at, process)
  }

  get canFork(): boolean {
    return this.#processes.size < this.#options.pids
  }

  /** Creates a process. Errors: EAGAIN if there are too many. */
  create(parent: Process | undefined, options: ProcessOptions): Process {
    if (!this.canFork) throw new SystemError("EAGAIN")
    const process = new Process(this, ++this.#lastPid, parent, options)
    this.#processes.set(process.pid, process)
    return process
  }

  /**
   * Finds the program of a command line: by its path, or in PATH; a script is run by its interpreter. Errors: ENOENT,
   * EACCES, ENOEXEC, and ELOOP for too many nested interpreters.
   */
  load(process: Process, argv: ReadonlyArray<string>): LoadedProgram<Process> {
    let line = argv
    for (let scripts = 0; scripts < interpreters_max; scripts++) {
      const path = this.#find(process, line[0] ?? "")
      if (typeof path !== "string") return { program: path, argv: line }
      const entry = process.files.get(path)
      if (entry.type !== "file" || !process.files.may(path, 1)) throw new SystemError("EACCES")
      if (entry.data.startsWith(programHeader)) {
        const real = process.files.realPath(path)
        const name = real.slice(real.lastIndexOf("/") + 1)
        return {
          program: this.#options.program(name === "busybox" ? path.slice(path.lastIndexOf("/") + 1) : name),
          argv: line,
        }
      }
      const [, interpreter, argument] =
        /^#![ \t]*([^ \t\n]+)[ \t]*([^\n]*?)[ \t]*(?:\n|$)/.exec(entry.data.slice(0, 256)) ?? []
      if (interpreter === undefined) throw new SystemError("ENOEXEC")
      line = [interpreter, ...(argument ? [argument] : []), path, ...line.slice(1)]
    }
    throw new SystemError("ELOOP")
  }

  #find(process: Process, name: string): string | Program {
    try {
      const path = this.which(process, name)
      process.files.get(path)
      return path
    } catch (error) {
      const isNamedMissing = /^(\/no\/|nosuch)|\r$/.test(name) || name === ""
      const substitute = isNamedMissing ? undefined : this.#options.missing?.(name)
      if (error instanceof SystemError && error.code === "ENOENT" && substitute) return substitute
      throw error
    }
  }

  /**
   * Finds a command in PATH. A name with a slash is resolved without any check. Errors: ENOENT; EACCES when what was
   * found cannot be run.
   */
  which(process: Process, name: string): string {
    if (name.includes("/")) return process.path(name)
    let refused = false
    for (const folder of (process.env.get("PATH") ?? "").split(":")) {
      const path = `${process.path(folder || ".")}/${name}`
      const entry = name === "" ? undefined : process.files.find(path)
      if (entry?.type !== "file") continue
      if (process.files.may(path, 1)) return path
      refused = true
    }
    throw new SystemError(refused ? "EACCES" : "ENOENT")
  }

  /** Sends a signal from within the container. PID 1 gets only signals that it handles. Errors: ESRCH, EPERM. */
  kill(sender: Process, pid: number, signal: number): void {
    const targets =
      pid > 0
        ? [this.#processes.get(pid)]
        : this.processes.filter((one) =>
            pid === -1 ? one.pid > 1 && one !== sender : one.group === (-pid || sender.group),
          )
    let found = false
    for (const target of targets) {
      if (target === undefined || target.exitCode !== undefined) continue
      if (sender.user.uid !== target.user.uid && !isCapable(sender.user, "CAP_KILL")) throw new SystemError("EPERM")
      found = true
      if (signal > 0 && !(target.pid === 1 && signal === signals.KILL)) this.deliver(target, signal)
    }
    if (!found) throw new SystemError("ESRCH")
  }

  /** Delivers a signal from any sender. If PID 1 has no handler, only KILL ends it. */
  deliver(process: Process, signal: number): void {
    if (process.exitCode !== undefined) return
    const handler = signal === signals.KILL || signal === signals.STOP ? undefined : process.handlers.get(signal)
    if (handler === "ignore") return
    const action = defaultAction(signal)
    if (action === "continue" && process.stopped) process.stopped = false
    if (handler === "catch") {
      if (!process.pending.includes(signal)) process.pending.push(signal)
      process.wake()
      process.childEnded()
    } else if (action === "continue") process.wake()
    else if (process.pid === 1 && signal !== signals.KILL) return
    else if (action === "stop") process.stopped = true
    else if (action === "end") {
      process.killed = true
      this.exit(process, 128 + signal)
    }
  }

  /** Delivers a signal from a terminal to a process group. */
  deliverTo(group: number, signal: number): void {
    for (const process of this.processes) if (process.group === group) this.deliver(process, signal)
  }

  exit(process: Process, exitCode: number): void {
    if (process.exitCode !== undefined) return
    this.#processes.delete(process.pid)
    this.heap?.hold(process, 0)
    this.#endedCpu_ms += process.cpu_ms
    process.ended(exitCode)
    if (process.pid !== 1) return
    this.halt()
    this.#options.ended(exitCode, this.#outOfMemory)
  }

  /** Ends all processes at once. */
  halt(): void {
    const processes = [...this.#processes.values()]
    this.#processes.clear()
    for (const process of processes) {
      this.heap?.hold(process, 0)
      process.ended(128 + signals.KILL)
    }
    this.#ready.clear()
    this.#listening.clear()
  }

  /** The CPU time that the container's processes have used by now, including those that have ended. */
  cpuTime(now: Instant): Millis {
    // Observers call this outside the recorded inputs, so it must leave no trace.
    const { clock } = this
    this.clock = now
    const used_ms = this.processes.reduce((sum, { cpu_ms }) => sum + cpu_ms, this.#endedCpu_ms)
    this.clock = clock
    return used_ms
  }

  get memory(): number {
    let sum = 0
    for (const process of this.#processes.values()) sum += process.memory
    return sum
  }

  /**
   * The time until the container reaches its memory limit, if a process has asked for more than it may have. Otherwise
   * undefined.
   */
  timeToOverflow(process: Process): Millis | undefined {
    const left = this.memoryLimit - this.memory
    return left > 0 && process.memory <= held_max ? undefined : Math.ceil(Math.max(0, left) / bytesPerMs)
  }

  /** Ends a process that has taken too much memory. */
  outOfMemory(process: Process): void {
    this.#outOfMemory = true
    process.killed = true
    this.exit(process, 128 + signals.KILL)
  }
}
