import { labels } from "../../compose/engine/labels.ts"
import type { ProjectContainer } from "../../compose/engine/state.ts"
import type { InspectedContainer } from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { at, type Query } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { objectsOf, subscribe } from "../stream.ts"
import type { ContainerSummary } from "../types.ts"
import { inspectContainer, isUp, projectContainers, stateOf, unless } from "./state.ts"

export interface EngineEvent {
  readonly Action: string
  readonly Actor: { readonly ID: string; readonly Attributes?: Readonly<Record<string, string>> }
  readonly timeNano: number
}

export type LogSource = Pick<ProjectContainer, "id" | "name" | "service" | "number">

/** Shows the output of containers. */
export interface LogOutput {
  shortName(source: LogSource): string
  status(source: LogSource, status: string): void
  hookLine(source: LogSource, line: string): void
  /** Shows a container's log until it ends or the signal aborts. */
  log(source: LogSource, isTerminal: boolean, query: Query, signal: AbortSignal): Promise<void>
  /** When the last message in a container's log was written, in milliseconds; 0 if that is not known. */
  endOfLog(source: LogSource, isTerminal: boolean, signal: AbortSignal): Promise<number>
  /** Shows a stream of logs or attach. `isStamped`: each message begins with its time. */
  print(source: LogSource, body: AsyncIterable<Buffer>, isTerminal: boolean, isStamped: boolean): Promise<void>
}

export interface MonitorOptions {
  readonly printer: LogOutput
  /** Whether a container's output is printed. */
  readonly shows: (container: LogSource) => boolean
  /** Whether a container's exit is reported and waited for. */
  readonly follows: (container: LogSource) => boolean
  /** Which part of the existing logs is printed; without it, only what is written from now on. */
  readonly history?: Query
  readonly onExit?: (container: LogSource, exitCode: number) => void
}

interface Tracked {
  source: LogSource
  /** The container's state. "created" means that somebody else has just created it, and is expected to start it. */
  state: "stopped" | "created" | "running" | "restarting"
  hasRun: boolean
  /** The end of the container's last run, in seconds by the engine's clock. */
  since?: string
  /** Resolves when all known output of the container is printed. */
  output: Promise<unknown>
  /** Whether the container's next run is printed by a stream that was attached beforehand. */
  isAttached?: boolean
}

/** How long to wait for a signalled container to start again: until then, `docker restart` looks like a stop. */
const restartGrace_ms = 1000
/** How long to wait for the last lines of a run. Its log does not end if it was opened after the next run had begun. */
const lastLines_ms = 500

/**
 * Follows a project's containers by the engine's events: through restarts and replacements, whoever causes them.
 * Containers of `run` do not count.
 */
export class Monitor {
  readonly #caller: Caller
  readonly #options: MonitorOptions
  readonly #tracked = new Map<string, Tracked>()
  readonly #closed = new AbortController()
  readonly #waiting: Array<() => void> = []
  readonly #attached: Array<{ destroy(): void }> = []
  #failure: unknown
  /** Whether a container was sent a signal since the last check. */
  #wasSignalled = false

  constructor(caller: Caller, options: MonitorOptions) {
    this.#caller = caller
    this.#options = options
  }

  /** Subscribes to the project's events. Resolves once none can be missed. */
  async open(project: string): Promise<void> {
    const filters = [
      ["type", "container"],
      ["label", `${labels.project}=${project}`],
      ["label", `${labels.oneOff}=False`],
    ] as const
    const events = await subscribe(this.#caller.engine, "/events", { filters, signal: this.#closed.signal })
    await Promise.all((await projectContainers(this.#caller, project)).map((one) => this.#begin(one)))
    this.#guard(this.#listen(events))
  }

  close(): void {
    this.#closed.abort()
    for (const stream of this.#attached) stream.destroy()
    this.#wake()
  }

  /** Records that the caller has started a container, whose events may still be on their way. */
  expect(name: string): void {
    for (const one of this.#tracked.values()) if (one.source.name === name && !one.hasRun) one.state = "running"
  }

  /**
   * Resolves when the containers that are followed have ended and their output is printed. `isFinal`: the caller has
   * stopped them, and none is expected back.
   */
  async ended(isFinal = false): Promise<void> {
    const followed = () => [...this.#tracked.values()].filter(({ source }) => this.#options.follows(source))
    const isLive = ({ state }: Tracked) => (isFinal ? state === "running" : state !== "stopped")
    while (!this.#closed.signal.aborted) {
      if (followed().some(isLive)) await new Promise<void>((resolve) => this.#waiting.push(resolve))
      else if (this.#wasSignalled && !isFinal) {
        this.#wasSignalled = false
        await this.#pause(restartGrace_ms)
      } else break
    }
    await Promise.all(followed().map(({ output, isAttached }) => isAttached || output))
    if (this.#failure !== undefined) throw this.#failure
  }

  /** Sleeps in short steps, so that no timer keeps the process alive after `close`. */
  async #pause(time_ms: number): Promise<void> {
    for (let left = time_ms; left > 0 && !this.#closed.signal.aborted; left -= 50) await this.#caller.sleep(50)
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }

  #guard(work: Promise<unknown>): Promise<unknown> {
    return work.catch((error: unknown) => {
      if (!this.#closed.signal.aborted) this.#failure = error
      this.close()
    })
  }

  #track(source: LogSource): Tracked {
    const one = this.#tracked.get(source.id) ?? { source, state: "stopped", hasRun: false, output: Promise.resolve() }
    one.source = source
    this.#tracked.set(source.id, one)
    return one
  }

  #inspect({ source }: Tracked): Promise<InspectedContainer | undefined> {
    return unless([404], inspectContainer(this.#caller, source.id))
  }

  async #begin(container: ContainerSummary): Promise<void> {
    const { history, shows, printer } = this.#options
    const one = this.#track(stateOf(container))
    one.hasRun = isUp(container.State)
    if (one.hasRun) one.state = container.State === "restarting" ? "restarting" : "running"
    const inspected = shows(one.source) ? await this.#inspect(one) : undefined
    if (inspected === undefined) return
    const finished = Date.parse(inspected.State.FinishedAt)
    if (finished > 0) {
      // The last lines of a run may reach its log after its end.
      const logged = one.hasRun
        ? 0
        : await printer.endOfLog(one.source, inspected.Config.Tty === true, this.#closed.signal)
      one.since = ((Math.max(finished, logged) + 1) / 1000).toFixed(3)
    }
    if (history === undefined && keepsNoLog(inspected)) {
      one.isAttached = one.state !== "running"
      one.output = this.#guard(printer.print(one.source, await this.#attach(one), inspected.Config.Tty === true, false))
    } else if (history || one.hasRun) this.#printRun(one, history ?? { tail: 0 })
  }

  async #attach({ source }: Tracked): Promise<AsyncIterable<Buffer>> {
    const stream = await this.#caller.engine.hijack(at("containers", source.id, "/attach"), {
      query: { stream: 1, stdout: 1, stderr: 1 },
    })
    if (this.#closed.signal.aborted) stream.destroy()
    else this.#attached.push(stream)
    return stream
  }

  #printRun(one: Tracked, query: Query): void {
    const { printer, history } = this.#options
    const print = async (): Promise<void> => {
      const inspected = await this.#inspect(one)
      if (inspected === undefined || this.#closed.signal.aborted) return
      const isTerminal = inspected.Config.Tty === true
      if (history || !keepsNoLog(inspected))
        await printer.log(one.source, isTerminal, { until: history?.until, ...query, follow: 1 }, this.#closed.signal)
      // The attached stream is not awaited: if the run has just ended, the stream stays open for the next one.
      else
        this.#guard(
          unless(
            [404, 409],
            this.#attach(one).then((body) => printer.print(one.source, body, isTerminal, false)),
          ),
        )
    }
    one.output = this.#guard(one.output.then(print))
  }

  async #listen(events: AsyncIterable<Buffer>): Promise<void> {
    for await (const event of objectsOf<EngineEvent>(events)) {
      await this.#handle(event)
      this.#wake()
    }
    throw new CliError(`${this.#caller.host} ended the stream of events`)
  }

  async #handle({ Action, Actor: { ID: id, Attributes = {} }, timeNano }: EngineEvent): Promise<void> {
    const { printer, shows, follows } = this.#options
    const {
      name = id,
      [labels.service]: service = "",
      [labels.number]: number,
      [labels.replace]: replaced,
    } = Attributes
    const one = this.#track({ id, name, service, number: Number(number) })
    switch (Action) {
      case "create":
        one.state = "created"
        if (replaced !== undefined && follows(one.source))
          printer.status({ ...one.source, name: replaced }, "has been recreated")
        return
      case "start":
        if (shows(one.source) && !one.isAttached) this.#printRun(one, { since: one.since })
        Object.assign(one, { state: "running", hasRun: true, isAttached: false })
        return
      case "kill":
        this.#wasSignalled = true
        return
      case "die":
        return this.#exited(one, Number(Attributes.exitCode ?? 0), timeNano / 1e6)
      case "stop":
        // The engine sends no further "die" event for a container that is stopped while it waits to restart.
        if (one.state === "restarting" && !isUp((await this.#inspect(one))?.State.Status ?? "")) one.state = "stopped"
        return
      case "destroy":
        one.state = "stopped"
    }
  }

  async #exited(one: Tracked, exitCode: number, at_ms: number): Promise<void> {
    const { printer, follows, onExit } = this.#options
    const { Status = "", StartedAt = "" } = (await this.#inspect(one))?.State ?? {}
    const isBack = isUp(Status) || Date.parse(StartedAt) > at_ms + 1
    const { source, output } = one
    one.state = isBack ? "restarting" : "stopped"
    one.since = (Math.floor(at_ms) / 1000).toFixed(3)
    if (follows(source)) {
      const printed = isBack ? Promise.race([output, this.#pause(lastLines_ms)]) : output
      one.output = Promise.all([
        output,
        printed.then(() => printer.status(source, `exited with code ${exitCode}${isBack ? " (restarting)" : ""}`)),
      ])
    }
    onExit?.(source, exitCode)
  }
}

const keepsNoLog = ({ HostConfig }: InspectedContainer): boolean => HostConfig?.LogConfig?.Type === "none"
