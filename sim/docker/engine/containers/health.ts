import { bytesOf, textOf } from "../../../../core/files/bytes.ts"
import { type Instant, type Millis, nanosToMillis, toRfc3339 } from "../../../../core/instant.ts"
import { defaultRetries } from "../../../../core/model/health.ts"
import type { Health } from "../../../../nodes/engine/engine.ts"
import { Console } from "../../kernel/console.ts"
import type { Kernel } from "../../kernel/kernel.ts"
import type { Process } from "../../kernel/process.ts"
import type { SimulatedContainer } from "./container.ts"
import { startProcess } from "./container-kernel.ts"
import { placeholderLabel } from "./policy.ts"
import { standInCheck } from "./stand-in.ts"

const defaultInterval_ms = 30_000
const defaultStartInterval_ms = 5_000
const defaultTimeout_ms = 30_000

/** How many results of a health check are kept. */
const results_max = 5
const output_max = 4_096

interface ProbeResult {
  readonly Start: string
  readonly End: string
  readonly ExitCode: number
  readonly Output: string
}

/** The health check of a running container: it repeats the command, and judges the results. */
export class HealthProbe {
  readonly argv: ReadonlyArray<string>
  readonly #interval_ms: Millis
  readonly #startInterval_ms: Millis
  readonly timeout_ms: Millis
  readonly retries: number
  readonly #startPeriod_ms: Millis
  readonly log: Array<ProbeResult> = []
  process: Process | undefined
  ended: number | undefined
  #begun: Instant | undefined
  #output = ""
  /** How many checks in a row have failed. */
  failures = 0

  constructor({ Healthcheck = {}, Defect, Request }: SimulatedContainer) {
    const { Test = [], Interval, StartInterval, Timeout, Retries, StartPeriod } = Healthcheck
    const [kind, ...words] = placeholderLabel in Request.labels ? ["CMD", standInCheck] : Test
    // Every health check fails on a release that hangs.
    this.argv = Defect === "hangs" ? ["false"] : kind === "CMD-SHELL" ? ["/bin/sh", "-c", words.join(" ")] : words
    this.#interval_ms = orDefault(Interval, defaultInterval_ms)
    this.#startInterval_ms = orDefault(StartInterval, defaultStartInterval_ms)
    this.timeout_ms = orDefault(Timeout, defaultTimeout_ms)
    this.retries = Retries || defaultRetries
    this.#startPeriod_ms = nanosToMillis(StartPeriod ?? 0)
  }

  /** The time until the next round, for a container of this age. */
  interval(age: Millis, isStarting: boolean): Millis {
    return isStarting && age < this.#startPeriod_ms ? this.#startInterval_ms : this.#interval_ms
  }

  begin(now: Instant): void {
    this.#begun = now
    this.#output = ""
    this.ended = undefined
    this.process = undefined
  }

  /** Runs the command of the present round. `onEnd` is not called for one that cannot be started. */
  start(kernel: Kernel, container: SimulatedContainer, onEnd: () => void): void {
    const console = new Console({ tty: false, stdin: false, write: (_, data) => this.#write(data), signal: () => {} })
    const process = startProcess(kernel, container, { argv: this.argv, console, tty: false })
    if (typeof process === "string") {
      this.#write(bytesOf(`OCI runtime exec failed: exec failed: ${process}`))
      this.ended = -1
      return
    }
    this.process = process
    process.onEnd = (exitCode) => {
      this.ended = exitCode
      onEnd()
    }
  }

  #write(data: string): void {
    this.#output = (this.#output + data).slice(0, output_max)
  }

  /** The result of the current round. Undefined if it is not over yet, or no longer counts. */
  result(
    now: Instant,
    { State, StartupMillis = 0 }: SimulatedContainer,
    failed?: number,
  ): { readonly health?: Health } | undefined {
    const begun = this.#begun
    const exitCode = failed ?? this.ended
    const isOver = exitCode !== undefined || (begun !== undefined && now >= begun + this.timeout_ms)
    if (begun === undefined || !isOver) return undefined
    this.#begun = undefined
    const age = now - Date.parse(State.StartedAt)
    const isHealthy = exitCode === 0 && age >= StartupMillis
    const Output =
      exitCode === undefined ? `Health check exceeded timeout (${this.timeout_ms / 1_000}s)` : textOf(this.#output)
    this.log.push({ Start: toRfc3339(begun), End: toRfc3339(now), ExitCode: exitCode ?? -1, Output })
    if (this.log.length > results_max) this.log.shift()
    const isStarting = State.Health === "starting" && age < this.#startPeriod_ms
    this.failures = isHealthy || isStarting ? 0 : this.failures + 1
    if (isHealthy) return { health: "healthy" }
    return this.failures >= this.retries ? { health: "unhealthy" } : {}
  }
}

/** A container's probe, or undefined if it has no health check. */
export const probeOf = (container: SimulatedContainer): HealthProbe | undefined =>
  container.Healthcheck && new HealthProbe(container)

const orDefault = (nanos: number | undefined, otherwise: Millis): Millis =>
  nanos === undefined || nanos === 0 ? otherwise : nanosToMillis(nanos)
