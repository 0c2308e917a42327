import type { Millis } from "../../core/instant.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { ansiLines, type ColourDepth, colourDepth, showsUnicode } from "./ansi.ts"
import { HistoryReader } from "./app/history-reader.ts"
import { measurableTasks } from "./app/lists.ts"
import { Performer } from "./app/perform.ts"
import { reduce, type ScreenEvent } from "./app/reduce.ts"
import { render } from "./app/render.ts"
import { ResourceReader } from "./app/resource-reader.ts"
import { opening, type State } from "./app/state.ts"
import { UsageReader } from "./app/usage-reader.ts"
import { isResourceView } from "./app/views.ts"
import { readKeys } from "./keys.ts"
import type { ScreenIo, ScreenOptionsWithSource, StartOptions } from "./options.ts"
import { runShell, type ShellTarget } from "./shell.ts"
import { openScreen, type Terminal } from "./terminal.ts"

const interval_ms_min = 100
/** The shortest time between frames: twenty a second. */
const frame_ms = 50
/** The share of a core that the screen aims for. It polls a large cluster less often, to stay below a tenth. */
const workShare_max = 0.09
/** Keys and garbage collection slow the polling down by at most this factor, so that the picture never stands still. */
const slowdown_max = 3
/** The longest pause between polls. Beyond it, a fresh picture matters more than the share of a core. */
const pause_ms_max = 10_000
/** The age above which the picture shows how old it is. */
const fresh_ms_max = 3_000
const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const

/** Full-screen display of the cluster, until the user quits. Rejects if the first status fails. */
export async function liveScreen(options: StartOptions, io: ScreenIo): Promise<ScreenOptionsWithSource> {
  return new LiveView(options, io, await options.status()).start()
}

/** Holds the screen's state. Every event goes through the reducer, and this class executes the resulting effects. */
class LiveView {
  readonly #options: StartOptions
  readonly #io: ScreenIo
  readonly #depth: ColourDepth
  readonly #performer: Performer | undefined
  readonly #resources: ResourceReader | undefined
  readonly #usage: UsageReader | undefined
  readonly #lookBack: HistoryReader | undefined
  #state: State
  /** The present, also while the screen shows the past. */
  #latest: ClusterStatus
  #answered_ms = performance.now()
  #terminal: Terminal | undefined
  #stopReading: () => void = () => {}
  #turnTimer: NodeJS.Timeout | undefined
  #ageTimer: NodeJS.Timeout | undefined
  #frameTimer: NodeJS.Timeout | undefined
  #turned_ms = performance.now()
  /** The process's CPU time at the end of the last poll. */
  #polledCpu = process.cpuUsage()
  #drawn_ms = Number.NEGATIVE_INFINITY
  /** The time that the last frame took. */
  #drawing_ms = 0
  #settle: () => void = () => {}
  readonly #stopped = new AbortController()

  constructor(options: StartOptions, io: ScreenIo, first: ClusterStatus) {
    this.#options = options
    this.#io = io
    this.#depth = colourDepth(io.env, true)
    const { engine, hint = [], view, readHistory, replay, isDemo = false, isReadOnly = false } = options
    this.#latest = first
    const client = engine && (() => engine.client(this.#latest))
    this.#performer = client && new Performer(client, (happening) => this.#dispatch(happening))
    this.#resources = client && new ResourceReader(client, (happening) => this.#dispatch(happening))
    this.#usage = client && new UsageReader(client, (happening) => this.#dispatch(happening))
    const unicode = showsUnicode(io.env)
    this.#lookBack = readHistory && new HistoryReader(readHistory, (happening) => this.#dispatch(happening))
    const size = { columns: 80, rows: 24 }
    this.#state = opening({
      size,
      unicode,
      status: first,
      hint,
      isDemo,
      isReadOnly,
      ...(view && { view }),
      ...(replay && { replay }),
    })
  }

  start(): ScreenOptionsWithSource {
    const done = new Promise<void>((resolve) => {
      this.#settle = resolve
    })
    this.#enter()
    for (const signal of signals) process.on(signal, this.#quit)
    // An error of stdout means that the terminal is gone.
    this.#io.stdout.on("error", this.#quit)
    this.#readInput()
    this.#polledCpu = process.cpuUsage()
    this.#turnTimer = setTimeout(this.#turn, this.#pause(0))
    this.#showAge()
    return { done, stop: this.#stop }
  }

  #readInput(): void {
    this.#stopReading = readKeys(
      this.#io.stdin,
      (key) => this.#dispatch({ type: "key", key }),
      (column, row) => this.#dispatch({ type: "click", column, row }),
    )
  }

  #enter(): void {
    const terminal = openScreen(this.#io.stdout, () => this.#dispatch({ type: "resized", size: terminal.size() }))
    this.#terminal = terminal
    terminal.useMouse(this.#state.usesMouse)
    this.#state = { ...this.#state, size: terminal.size() }
    this.#draw()
  }

  #dispatch(happening: ScreenEvent): void {
    if (this.#terminal === undefined) return
    const { state, effects } = reduce(this.#state, happening)
    const before = this.#state
    this.#state = state
    for (const effect of effects) {
      if (effect.type === "quit") this.#quit()
      else if (effect.type === "suspend") this.#suspend()
      else if (effect.type === "shell") void this.#openShell(effect)
      else if (effect.type === "mouse") this.#terminal?.useMouse(effect.isOn)
      else if (effect.type === "look back") this.#lookBack?.ask(effect.ask)
      else void this.#performer?.perform(effect)
    }
    if (isResourceView(state.view) && state.past === undefined) void this.#resources?.refresh(state.view)
    if (happening.type === "status") this.#usage?.refresh(measurableTasks(state))
    // A resize invalidates the whole screen, so redraw at once.
    if (happening.type === "resized") this.#draw()
    else if (state !== before) this.#drawSoon()
  }

  readonly #turn = async (): Promise<void> => {
    const begun = { cpu: process.cpuUsage(), at_ms: performance.now() }
    await this.#ask()
    if (this.#terminal === undefined) return
    const passed_ms = performance.now() - this.#turned_ms
    this.#turned_ms += passed_ms
    this.#dispatch({ type: "passed", passed_ms })
    // Waiting for another process costs nothing. In a simulation's own process, the CPU time is not all the screen's.
    const work_ms = this.#options.engine?.remote
      ? Math.min(cpuSince(this.#polledCpu), slowdown_max * (cpuSince(begun.cpu) + this.#drawing_ms))
      : Math.min(performance.now() - begun.at_ms, cpuSince(begun.cpu)) + this.#drawing_ms
    this.#polledCpu = process.cpuUsage()
    this.#turnTimer = setTimeout(this.#turn, this.#pause(work_ms))
  }

  #pause(work_ms: Millis): Millis {
    return Math.max(interval_ms_min, this.#options.interval_ms ?? 0, Math.min(pause_ms_max, work_ms / workShare_max))
  }

  readonly #showAge = (): void => {
    clearTimeout(this.#ageTimer)
    if (this.#terminal === undefined) return
    const age_ms = performance.now() - this.#answered_ms
    this.#dispatch({ type: "aged", age_ms: age_ms > fresh_ms_max ? age_ms : undefined })
    this.#ageTimer = setTimeout(this.#showAge, 1_000)
  }

  async #ask(): Promise<void> {
    try {
      const status = await this.#options.status()
      this.#answered_ms = performance.now()
      this.#latest = status
      this.#dispatch({ type: "status", status })
      this.#showAge()
    } catch (error) {
      const silent_s = Math.round((performance.now() - this.#answered_ms) / 1000)
      const reason = error instanceof Error ? error.message : String(error)
      this.#dispatch({ type: "silent", notice: `no answer for ${silent_s}s: ${reason}` })
    }
  }

  #drawSoon(): void {
    if (this.#frameTimer !== undefined) return
    const wait_ms = this.#drawn_ms + frame_ms - performance.now()
    if (wait_ms <= 0) this.#draw()
    else this.#frameTimer = setTimeout(() => this.#draw(), wait_ms)
  }

  #draw(): void {
    clearTimeout(this.#frameTimer)
    this.#frameTimer = undefined
    if (this.#terminal === undefined) return
    const begun = performance.now()
    this.#terminal.show(ansiLines(render(this.#state), this.#depth))
    this.#drawn_ms = performance.now()
    this.#drawing_ms = this.#drawn_ms - begun
  }

  #suspend(): void {
    const terminal = this.#terminal
    if (terminal === undefined) return
    terminal.leave()
    const suspend = this.#io.suspend ?? (() => suspendProcess(this.#io.stdin))
    void suspend().then(() => {
      if (this.#terminal === terminal) this.#enter()
    })
  }

  async #openShell(target: ShellTarget): Promise<void> {
    const terminal = this.#terminal
    const engine = this.#options.engine?.client(this.#latest)
    if (terminal === undefined || engine === undefined) return
    this.#stopReading()
    terminal.leave()
    const message = await runShell(engine, target, this.#io, this.#stopped.signal)
    if (this.#terminal !== terminal) return
    this.#enter()
    this.#readInput()
    this.#dispatch({ type: "told", message })
  }

  readonly #stop = (): void => {
    const terminal = this.#terminal
    if (terminal === undefined) return
    this.#terminal = undefined
    clearTimeout(this.#turnTimer)
    clearTimeout(this.#ageTimer)
    clearTimeout(this.#frameTimer)
    this.#performer?.stop()
    this.#stopped.abort()
    for (const signal of signals) process.off(signal, this.#quit)
    this.#stopReading()
    terminal.leave()
    this.#settle()
  }

  readonly #quit = (): void => {
    if (this.#terminal === undefined) return
    this.#stop()
    this.#options.onQuit?.()
  }
}

function cpuSince(before: NodeJS.CpuUsage): Millis {
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1_000
}

/** Long enough for the signal to stop this process. The timer then fires as soon as the process continues. */
const stopping_ms = 100

/**
 * Suspends the process group, as ctrl-Z does, until the shell continues it. Without job control, it continues by
 * itself.
 */
async function suspendProcess(stdin: NodeJS.ReadStream): Promise<void> {
  if (stdin.isTTY) stdin.setRawMode(false)
  process.kill(0, "SIGTSTP")
  await new Promise((resolve) => setTimeout(resolve, stopping_ms))
  if (stdin.isTTY) stdin.setRawMode(true)
}
