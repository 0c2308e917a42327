import type { Instant, Millis } from "../../../../core/instant.ts"
import type { FailedCheck } from "../../../../nodes/engine/engine.ts"
import { Console } from "../../kernel/console.ts"
import type { Kernel } from "../../kernel/kernel.ts"
import type { Process } from "../../kernel/process.ts"
import { signalNumber } from "../../kernel/signals.ts"
import type { Socket } from "../../kernel/socket.ts"
import { userland } from "../../userland.ts"
import type { Acceptor, ServerProcess } from "./application.ts"
import { bootKernel } from "./boot-kernel.ts"
import type { ExitOutcome, SimulatedContainer } from "./container.ts"
import { shownCommand } from "./container.ts"
import { type KernelEnvironment, startProcess } from "./container-kernel.ts"
import { type HealthProbe, probeOf } from "./health.ts"
import { type PlainProgram, type Print, plainProgram, serverCommand, withEntrypoint } from "./program.ts"
import { forgivingUnknownFiles, server } from "./stand-in.ts"

/** A scheduled event of a running container. It is dropped if the container ends before. */
export type RuntimeEvent = RunEvent & { readonly id: string; readonly run: number }

export type RunEvent =
  | ({ readonly kind: "exit" } & ExitOutcome)
  | { readonly kind: "print"; readonly print: Print }
  | { readonly kind: "signal"; readonly signal: number }
  | { readonly kind: "call"; readonly act: () => void }
  /** `kernel`: a process is ready to run. `probe` and `probe-timeout`: a health check is due, or has timed out. */
  | { readonly kind: "kernel" | "probe" | "probe-timeout" | "restart" }

/** What runs in a container from one start to its end: a plain program, or processes with a kernel. */
export class ContainerRun {
  /** Whether the program has stopped working without exiting, as an injected fault. */
  isHung = false
  /** The run's number. Events that were scheduled for another run are ignored. */
  readonly number: number
  readonly since: Instant
  /** The container's program, if that needs no kernel. */
  readonly plain: PlainProgram | undefined
  readonly probe: HealthProbe | undefined
  /** The stop commands that wait for the end of this run. */
  readonly stops: Array<number> = []
  /** The last health check before the first stop command, if that check failed. */
  failedCheck: FailedCheck | undefined
  /** Whether the container was stopped through the engine's API. */
  manuallyStopped = false
  /** Whether `docker kill` has killed the container, after which no restart policy applies. */
  isKilled = false
  kernel: Kernel | undefined
  console: Console | undefined
  /** The application's server, from the first connection on, and the connections that end with it. */
  server: { readonly accept: Acceptor; readonly sockets: Set<Socket> } | undefined
  process: ServerProcess = {}
  /** When a client outside the container last tried to connect to it. */
  askedAt: Instant = Number.NEGATIVE_INFINITY
  /** When the container's kernel runs next. */
  alarm: Instant = Number.POSITIVE_INFINITY
  /** How the container's first process has ended, once it has. */
  outcome: ExitOutcome | undefined
  /** The events that came due during a pause. Undefined unless the container is paused. */
  paused: Array<RuntimeEvent> | undefined

  constructor(number: number, since: Instant, container: SimulatedContainer) {
    this.number = number
    this.since = since
    this.plain = plainProgram(container)
    this.probe = probeOf(container)
  }

  /** Whether the container's program accepts connections by now. */
  serves(now: Instant, port: number | true = true): boolean {
    if (this.isHung) return false
    if (this.kernel) return this.kernel.listens(now, port)
    return port === true && this.plain?.serves !== undefined && this.since + this.plain.serves.after_ms <= now
  }

  /** Whether the container's program accepts connections by now, or is not a server. False while it hangs. */
  works(now: Instant): boolean {
    if (this.isHung) return false
    return this.kernel ? this.kernel.isReady(now) : this.plain?.serves === undefined || this.serves(now)
  }

  /** The exit code after a signal, for a container without a kernel. Undefined if its program ignores the signal. */
  plainExitCode({ StopExitCode, StopSignal }: SimulatedContainer, signal: number): number | undefined {
    if (this.plain?.ignoresSignals) return undefined
    return signal === signalNumber(StopSignal) ? StopExitCode : 128 + signal
  }

  /** Starts a kernel with the container's program. Returns the error if that cannot start. */
  boot(
    now: Instant,
    container: SimulatedContainer,
    environment: KernelEnvironment,
    print: (at: Instant, print: Print) => void,
  ): string | undefined {
    const { Argv, Banner, Request } = container
    const { TTY: tty = false, OpenStdin: stdin = false, Init } = Request.spec.ContainerSpec ?? {}
    const ended = (exitCode: number, outOfMemory: boolean): void => {
      this.outcome = { exitCode, ...(outOfMemory && { outOfMemory }) }
    }
    const kernel = bootKernel(container, now, environment, ended, now - this.since)
    let lastOutput = ""
    const console = new Console({
      tty,
      stdin,
      write: (stream, data) => {
        lastOutput = data
        print(kernel.now, { stream, data })
      },
      signal: (group, signal) => kernel.deliverTo(group, signal),
    })
    const hasCommand = Argv.length > 0 && !this.plain?.serves
    const command = hasCommand ? withEntrypoint(container) : this.plain ? undefined : serverCommand(container)
    const isServer = command === undefined
    const argv = command ?? shownCommand(container)
    if (isServer && Banner && !this.plain) console.descriptors.get(1)?.write(`${Banner}\n`)
    const program = isServer ? server : this.plain && restOf(this.plain, now - this.since)
    const first = startProcess(kernel, container, {
      argv: Init && program === undefined ? ["/sbin/docker-init", "--", ...argv] : argv,
      console,
      tty,
      around: (own) => forgivingUnknownFiles(own, () => lastOutput),
      ...(program ? { program } : Init ? { program: userland().init } : {}),
    })
    if (typeof first === "string") return first
    this.kernel = kernel
    this.console = console
    return undefined
  }
}

/** A program that sleeps for what is left of a plain program's time. */
const restOf = ({ ends }: PlainProgram, age_ms: Millis) =>
  function* (process: Process) {
    yield* process.sleep(ends ? ends.after_ms - age_ms : Number.POSITIVE_INFINITY)
    return ends?.exitCode ?? 0
  }
