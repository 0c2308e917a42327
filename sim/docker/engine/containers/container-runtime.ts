import { type Instant, type Millis, toRfc3339 } from "../../../../core/instant.ts"
import type { Random } from "../../../../core/random.ts"
import { withFields } from "../../../../core/with-fields.ts"
import { type EngineReply, type Health, healthRunOf } from "../../../../nodes/engine/engine.ts"
import type { Console } from "../../kernel/console.ts"
import type { Kernel } from "../../kernel/kernel.ts"
import { signalNumber, signals } from "../../kernel/signals.ts"
import type { LatencyModel } from "../latency-model.ts"
import type { Outbox } from "../outbox.ts"
import type { ServerProcess } from "./application.ts"
import { type ExitOutcome, restartDelay, type SimulatedContainer, shouldRestart } from "./container.ts"
import { type KernelEnvironment, missingUser } from "./container-kernel.ts"
import type { ContainerLogs } from "./container-logs.ts"
import { ContainerRun, type RunEvent, type RuntimeEvent } from "./container-run.ts"
import type { Containers } from "./containers.ts"
import {
  firstNotice,
  gapLines_max,
  gapOf,
  gapOfAnswers,
  gapOfScript,
  isPlaceholderScript,
  isScriptCheck,
} from "./gaps.ts"
import type { HealthProbe } from "./health.ts"
import { logLimit } from "./log-limit.ts"
import type { LogReaders } from "./log-readers.ts"
import type { Print } from "./program.ts"

/** What the runtime needs from its engine. */
export interface ContainerRuntimeOptions extends KernelEnvironment {
  readonly random: Random
  readonly latency: LatencyModel
  readonly postponeCheck: ((due: Instant) => Instant) | undefined
  readonly containers: Containers
  readonly logs: ContainerLogs
  readonly readers: LogReaders
  readonly outbox: Outbox
  /** The engine passes each item that is added here to `handle` when it is due. */
  readonly timers: { add(at: Instant, item: RuntimeEvent): void }
  /**
   * Like `timers.add`, but also works between the engine's steps, as when another host's container writes to a socket.
   */
  readonly after: (delay_ms: Millis, item: RuntimeEvent) => void
  /** Is called when a standalone container has exited for good. */
  readonly ended: (container: SimulatedContainer) => void
}

/** Runs containers from start to exit: their output, health checks, reactions to signals, and the events about all that. */
export class ContainerRuntime {
  readonly #options: ContainerRuntimeOptions
  readonly #runs = new Map<string, ContainerRun>()
  /**
   * The results of health checks, which outlive a run, as in `docker inspect`. The key is the request, which is the
   * part of a container that never changes.
   */
  readonly #healthLogs = new WeakMap<SimulatedContainer["Request"], HealthProbe["log"]>()
  /** Subscribers to each container's live output. */
  readonly #listeners = new Map<string, Set<(print: Print) => void>>()
  #runNumber = 0
  #pid = 1_000

  constructor(options: ContainerRuntimeOptions) {
    this.#options = options
  }

  run(id: string): ContainerRun | undefined {
    return this.#runs.get(id)
  }

  has(id: string): boolean {
    return this.#runs.has(id)
  }

  /** Starts a container. Returns its process ID, or the runtime's error. */
  start(now: Instant, container: SimulatedContainer): number | string {
    const { random, containers, outbox } = this.#options
    const run = new ContainerRun(++this.#runNumber, now, container)
    const error = run.plain ? missingUser(now, container, this.#options) : this.#boot(now, container, run)
    if (error !== undefined) return error
    if (run.probe) this.#healthLogs.set(container.Request, run.probe.log)
    this.#pid += 1 + random.int(40)
    outbox.emitContainerMessage(now, container, "start")
    containers.set(container, {
      Status: "running",
      Pid: this.#pid,
      ExitCode: 0,
      Error: "",
      StartedAt: toRfc3339(now),
      ...(run.probe && { Health: "starting" }),
    })
    this.#begin(now, container.Id, run)
    // An image's own server listens by the time that its start is answered.
    if (container.Argv.length === 0) run.kernel?.run(now)
    if (isPlaceholderScript(container, run)) this.#schedule(now + 1, container.Id, run, { kind: "exit", exitCode: 0 })
    return this.#pid
  }

  /**
   * Resumes a container after a live restore, by replaying its program up to now. What the replay writes to files is
   * undone.
   */
  resume(now: Instant, container: SimulatedContainer): void {
    const { Id, State } = container
    this.#pid = Math.max(this.#pid, State.Pid)
    const run = new ContainerRun(++this.#runNumber, Date.parse(State.StartedAt), container)
    if (run.plain === undefined) {
      const { disks } = this.#options
      const before = disks.stored()
      if (this.#boot(run.since, container, run) !== undefined) return
      for (let at = run.since, step = 0; at <= now && run.outcome === undefined && step < replayed_max; step++) {
        run.kernel?.run(at)
        at = run.kernel?.next() ?? Number.POSITIVE_INFINITY
      }
      disks.restore(before)
    }
    this.#begin(now, Id, run, State.Health !== "starting")
  }

  /** When the engine starts, restarts a container if its restart policy requires it, regardless of dependencies. */
  recover(now: Instant, container: SimulatedContainer): void {
    const { containers, timers } = this.#options
    if (shouldRestart(container, container.State.ExitCode)) {
      containers.set(container, { Status: "restarting" })
      timers.add(now, { kind: "restart", id: container.Id, run: 0 })
    } else if (container.State.Status === "restarting") {
      // `docker update` has removed its policy while it waited.
      containers.set(container, { Status: "exited" })
    }
  }

  handle(now: Instant, due: RuntimeEvent): void {
    const { id } = due
    const run = this.#runs.get(id)
    if (due.kind === "restart") this.#restart(now, due)
    else if (run?.number !== due.run) return
    else if (run.paused) run.paused.push(due)
    else if (due.kind === "exit") this.end(now, id, due)
    else if (due.kind === "print") this.#print(now, id, due.print)
    else if (due.kind === "signal") this.#deliver(now, id, due.signal)
    else if (due.kind === "call") due.act()
    else if (due.kind === "kernel") this.operate(now, id, () => {})
    else if (due.kind === "probe") this.#probe(now, id, run)
    else this.#probed(now, id, run, undefined)
  }

  /**
   * Whether the container's program accepts connections by now: at this port or, with `true`, at the ports that its
   * image is known for.
   */
  serves(now: Instant, id: string, port: number | true = true): boolean {
    return this.#runs.get(id)?.serves(now, port) === true
  }

  /** Whether a container runs and, if its program is a server, accepts connections by now. */
  works(now: Instant, id: string): boolean {
    return this.#options.containers.get(id)?.Defect === undefined && this.#runs.get(id)?.works(now) === true
  }

  /**
   * Handles a stop command, which is answered when the container exits. Returns false if the container is not running.
   */
  stop(now: Instant, command: number, id: string, signal: string | undefined, grace_ms: Millis): boolean {
    const run = this.#runs.get(id)
    if (run === undefined) return false
    const check = run.probe?.log.at(-1)
    if (run.stops.length === 0 && check !== undefined && check.ExitCode !== 0)
      run.failedCheck = { exitCode: check.ExitCode, output: check.Output }
    run.stops.push(command)
    // A paused process cannot handle the signal.
    if (run.paused) this.unpause(now, id)
    this.#sendSignal(now, id, run, grace_ms, signal)
    return true
  }

  /** Stops a container, or only signals it if there is no grace period. */
  signal(now: Instant, id: string, signal: string | undefined, grace_ms?: Millis): void {
    const run = this.#runs.get(id)
    if (run === undefined) {
      // The container is waiting for a restart, which this cancels.
      const { containers, outbox } = this.#options
      const container = containers.get(id)
      if (container?.State.Status !== "restarting") return
      containers.set(container, { Status: "exited" })
      outbox.emitContainerMessage(now, container, "stop")
      return
    }
    run.manuallyStopped ||= grace_ms !== undefined
    run.isKilled ||= signalNumber(signal ?? "") === signals.KILL
    if (run.paused && (run.isKilled || grace_ms !== undefined)) this.unpause(now, id)
    this.#sendSignal(now, id, run, grace_ms ?? Number.POSITIVE_INFINITY, signal)
  }

  pause(now: Instant, id: string): void {
    const { containers, outbox } = this.#options
    const [container, run] = [containers.get(id), this.#runs.get(id)]
    if (container === undefined || run === undefined || run.paused) return
    run.paused = []
    containers.set(container, { Status: "paused" })
    outbox.emitContainerMessage(now, container, "pause")
  }

  unpause(now: Instant, id: string): void {
    const { containers, outbox, timers } = this.#options
    const [container, run] = [containers.get(id), this.#runs.get(id)]
    if (container === undefined || run?.paused === undefined) return
    for (const due of run.paused) timers.add(now, due)
    run.paused = undefined
    containers.set(container, { Status: "running" })
    outbox.emitContainerMessage(now, container, "unpause")
  }

  /** Ends a running container, whatever its program is doing. */
  end(now: Instant, id: string, how: ExitOutcome): void {
    const { containers, outbox, readers, logs } = this.#options
    const container = containers.get(id)
    const run = this.#runs.get(id)
    if (container === undefined || run === undefined) return

    if (cleanExitCodes.includes(how.exitCode) && !run.isHung) run.process.onShutdown?.()
    this.#runs.delete(id)
    run.kernel?.halt()
    for (const socket of run.server?.sockets ?? []) socket.close()
    outbox.emitAll(readers.append(id, logs.end(id, now)))

    const isStopped = run.stops.length > 0 || run.manuallyStopped
    const restarts = !isStopped && !run.isKilled && shouldRestart(container, how.exitCode)
    const ended = containers.set(container, {
      Status: restarts ? "restarting" : "exited",
      Pid: 0,
      ExitCode: how.exitCode,
      OOMKilled: how.outOfMemory ?? false,
      Error: how.error ?? "",
      FinishedAt: toRfc3339(now),
    })

    outbox.emitAll(readers.ended(id))
    if (how.outOfMemory) outbox.emitContainerMessage(now, container, "oom")
    outbox.emitNetworkMessages(now, container, "disconnect")
    outbox.emitContainerMessage(now, container, "die", { exitCode: String(how.exitCode) })
    const gap = isScriptCheck(container)
      ? (gapOfScript(container, run, logs.read(id, undefined, undefined)) ??
        (how.exitCode === 0 ? undefined : gapOfAnswers(this.#options.sandbox?.(container), run.since)))
      : gapOf(run, () => logs.read(id, undefined, gapLines_max))
    const failed = run.failedCheck !== undefined && { failedCheck: run.failedCheck, ...(gap && { gap }) }
    for (const command of run.stops) {
      outbox.emit({ type: "done", command, reply: { op: "stop", exitCode: how.exitCode, ...failed } })
    }
    if (isStopped) outbox.emitContainerMessage(now, container, "stop")

    if (restarts) {
      const delay_ms = restartDelay(container)
      this.#schedule(now + delay_ms, id, run, { kind: "restart" })
    }
    if (container.Settings !== undefined) {
      if (!restarts && ended) this.#options.ended(ended)
      return
    }
    if (run.stops.length > 0) return
    const error = how.error === undefined ? {} : { error: how.error }
    outbox.emit({
      type: "exited",
      containerId: id,
      exitCode: how.exitCode,
      ...error,
      ...(gap && { gap }),
      ...(how.outOfMemory && { outOfMemory: true }),
      ...(run.manuallyStopped && how.exitCode === 0 && { wasSignalled: true }),
      ...(run.manuallyStopped && { wasStopped: true }),
      ...(run.isKilled && !run.manuallyStopped && { wasKilled: true }),
    })
  }

  /** The processes of the running containers, by their IDs. */
  processes(): ReadonlyMap<string, ServerProcess> {
    return new Map(Array.from(this.#runs, ([id, { process }]) => [id, process]))
  }

  /** Lets each server save its data, as it does when it is stopped. */
  flush(): void {
    for (const run of this.#runs.values()) if (!run.isHung) run.process.onShutdown?.()
  }

  /** Sets whether a container hangs. It then accepts no connections, and its health checks time out. */
  setHung(id: string, isHung: boolean): void {
    const run = this.#runs.get(id)
    if (run) run.isHung = isHung
  }

  /** Changes the health of a running container. */
  setHealth(now: Instant, id: string, health: Health): void {
    const { containers, outbox } = this.#options
    const container = containers.get(id)
    if (container?.Healthcheck === undefined || container.State.Health === health || !this.#runs.has(id)) return
    containers.set(container, { Health: health })
    outbox.emitContainerMessage(now, container, `health_status: ${health}`)
    if (container.Settings === undefined) outbox.emit({ type: "health", containerId: id, health })
  }

  /** The latest results of a container's health check. */
  healthLog(id: string): HealthProbe["log"] {
    const container = this.#options.containers.get(id)
    return this.#runs.get(id)?.probe?.log ?? (container && this.#healthLogs.get(container.Request)) ?? []
  }

  probeOf(id: string): HealthProbe | undefined {
    return this.#runs.get(id)?.probe
  }

  /** The reply to the agent's question about a container's health checks. */
  healthOf(container: SimulatedContainer): Extract<EngineReply, { readonly op: "health" }> {
    const log = this.healthLog(container.Id)
    const last = log.at(-1)
    const failed = log.findLast(({ ExitCode }) => ExitCode !== 0)
    const gap =
      firstNotice(last?.Output ?? "") ??
      (last?.ExitCode ? gapOfAnswers(this.#options.sandbox?.(container), Date.parse(last.Start)) : undefined)
    return {
      op: "health",
      runs: log.map(healthRunOf),
      failedCheck: failed?.Output ?? "",
      ...(failed && { exitCode: failed.ExitCode }),
      ...(gap && { gap }),
    }
  }

  /** Subscribes to a container's output. Returns a function that unsubscribes. */
  listen(id: string, listener: (print: Print) => void): () => void {
    const listeners = this.#listeners.get(id) ?? new Set()
    this.#listeners.set(id, listeners.add(listener))
    return () => {
      listeners.delete(listener)
      if (this.#listeners.get(id)?.size === 0) this.#listeners.delete(id)
    }
  }

  /** Unsubscribes the newest listener. Returns false if there is none. */
  dropListener(id: string): boolean {
    const listeners = this.#listeners.get(id) ?? new Set()
    const newest = [...listeners].at(-1)
    return newest !== undefined && listeners.delete(newest)
  }

  /** Passes the output of a container or an exec to its listeners. */
  tell(id: string, print: Print): void {
    for (const listener of this.#listeners.get(id) ?? []) listener(print)
  }

  /** The console that receives a client's input. */
  console(id: string): Console | undefined {
    return this.#runs.get(id)?.console
  }

  /** A container's kernel, if it has one. This does not boot one. */
  kernel(id: string): Kernel | undefined {
    return this.#runs.get(id)?.kernel
  }

  /** Runs `act` in a running container, then resumes its processes. Boots a kernel if it has none yet. */
  operate<A>(now: Instant, id: string, act: (kernel: Kernel, container: SimulatedContainer) => A): A | undefined {
    const container = this.#options.containers.get(id)
    const run = this.#runs.get(id)
    if (container === undefined || run === undefined) return undefined
    if (run.kernel === undefined) this.#boot(now, container, run)
    const { kernel } = run
    if (kernel === undefined) return undefined
    kernel.now = now
    const result = act(kernel, container)
    kernel.run(now)
    if (run.outcome) this.end(now, id, run.outcome)
    else if (isPlaceholderScript(container, run)) this.end(now, id, { exitCode: 0 })
    else this.#setAlarm(id, run)
    return result
  }

  #schedule(at: Instant, id: string, { number }: ContainerRun, event: RunEvent): void {
    this.#options.timers.add(at, withFields(event, { id, run: number }))
  }

  #begin(now: Instant, id: string, run: ContainerRun, isHealthKnown = false): void {
    this.#runs.set(id, run)
    const { plain, since, probe, kernel } = run
    if (run.outcome) this.#schedule(now, id, run, { kind: "exit", ...run.outcome })
    else if (kernel) {
      // Every process lives for at least a millisecond, so that its start event precedes its exit.
      run.alarm = since === now ? now + 1 : Math.max(kernel.next() ?? Number.POSITIVE_INFINITY, now)
      if (Number.isFinite(run.alarm)) this.#schedule(run.alarm, id, run, { kind: "kernel" })
    }
    if (plain?.banner !== undefined && since === now) {
      this.#schedule(now + 1, id, run, { kind: "print", print: { stream: "stdout", data: `${plain.banner}\n` } })
    }
    if (plain?.ends) {
      const { after_ms, exitCode } = plain.ends
      this.#schedule(Math.max(since + Math.max(after_ms, 1), now), id, run, { kind: "exit", exitCode })
    }
    if (probe === undefined) return
    const due = isHealthKnown ? now + probe.interval(now - since, false) : since + probe.interval(0, true)
    this.#schedule(Math.max(due, now), id, run, { kind: "probe" })
  }

  /** Boots a container's kernel. Returns the error if its program cannot start. */
  #boot(now: Instant, container: SimulatedContainer, run: ContainerRun): string | undefined {
    const woken = () => this.#options.after(packet_ms, { kind: "kernel", id: container.Id, run: run.number })
    return run.boot(now, container, { ...this.#options, woken }, (at, print) => this.#print(at, container.Id, print))
  }

  #setAlarm(id: string, run: ContainerRun): void {
    const next = run.kernel?.next()
    if (next === undefined || (next >= run.alarm && run.alarm > (run.kernel?.now ?? 0))) return
    run.alarm = next
    this.#schedule(next, id, run, { kind: "kernel" })
  }

  #restart(now: Instant, { id }: RuntimeEvent): void {
    const { containers } = this.#options
    const container = containers.get(id)
    if (container?.State.Status !== "restarting") return
    const counted = containers.set(container, { RestartCount: (container.State.RestartCount ?? 0) + 1 })
    if (counted) this.start(now, counted)
  }

  /** One round of a health check: its command runs in the container. */
  #probe(now: Instant, id: string, run: ContainerRun): void {
    const { probe } = run
    if (probe === undefined) return
    probe.begin(now)
    this.#schedule(now + probe.timeout_ms, id, run, { kind: "probe-timeout" })
    if (run.isHung) return
    // The check's end is handled at once, without waiting for the timeout.
    this.operate(now, id, (kernel, container) =>
      probe.start(kernel, container, () => this.#schedule(kernel.now, id, run, { kind: "probe-timeout" })),
    )
    if (probe.ended === -1) this.#probed(now, id, run, -1)
  }

  #probed(now: Instant, id: string, run: ContainerRun, exitCode: number | undefined): void {
    const container = this.#options.containers.get(id)
    const { probe } = run
    if (container === undefined || probe === undefined) return
    const result = probe.result(now, container, exitCode)
    if (result === undefined) return
    const { process } = probe
    if (process && process.exitCode === undefined)
      this.operate(now, id, (kernel) => kernel.deliver(process, signals.KILL))
    const isStarting = (result.health ?? container.State.Health) === "starting"
    const due = now + probe.interval(now - run.since, isStarting)
    const postponed = result.health === "healthy" ? this.#options.postponeCheck?.(due) : undefined
    this.#schedule(postponed ?? due, id, run, { kind: "probe" })
    if (result.health) this.setHealth(now, id, result.health)
  }

  #print(now: Instant, id: string, print: Print): void {
    const { outbox, readers, logs } = this.#options
    this.tell(id, print)
    const added = logs.add(id, now, print, logLimit(this.#options.containers.get(id)))
    if (added.length > 0) outbox.emitAll(readers.append(id, added))
  }

  /**
   * Sends a signal now (by default the container's stop signal), and KILL after the grace period, unless that is
   * infinite.
   */
  #sendSignal(now: Instant, id: string, run: ContainerRun, grace_ms: Millis, given?: string): void {
    const { containers, outbox, latency } = this.#options
    const container = containers.get(id)
    if (container === undefined) return
    const signal = signalNumber(given || container.StopSignal) ?? signals.TERM
    outbox.emitContainerMessage(now, container, "kill", { signal: String(signal) })
    const reaction_ms = latency.draw("stop")
    const kill_ms = Math.max(grace_ms, 1)
    const isKill = signal === signals.KILL
    if (run.kernel === undefined) {
      const exitCode = isKill ? 137 : run.plainExitCode(container, signal)
      const inTime = exitCode !== undefined && (isKill || reaction_ms <= grace_ms)
      if (!inTime && !Number.isFinite(grace_ms)) return
      const at = now + (inTime ? reaction_ms : kill_ms)
      this.#schedule(at, id, run, { kind: "exit", exitCode: inTime ? exitCode : 137 })
      return
    }
    if (isKill || reaction_ms <= kill_ms) this.#schedule(now + reaction_ms, id, run, { kind: "signal", signal })
    if (!isKill && Number.isFinite(grace_ms))
      this.#schedule(now + kill_ms, id, run, { kind: "signal", signal: signals.KILL })
  }

  #deliver(now: Instant, id: string, signal: number): void {
    if (signal === signals.KILL) this.end(now, id, { exitCode: 137 })
    else {
      this.operate(now, id, (kernel) => {
        const first = kernel.process(1)
        if (first) kernel.deliver(first, signal)
      })
    }
  }
}

/** The exit codes of a server that has handled SIGINT or SIGTERM. */
const cleanExitCodes = [0, 130, 143]
/** The time from a write to a socket until its reader in another container runs. */
const packet_ms = 1
/** Limit of kernel steps when a container is replayed. */
const replayed_max = 100_000
