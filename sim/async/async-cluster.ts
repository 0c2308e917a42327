import { types } from "node:util"
import type { Millis } from "../../core/instant.ts"
import { createHash } from "../../core/platform/crypto.ts"
import {
  checkOptionNames,
  type Duration,
  finiteSpan,
  isMet,
  refuseMore,
  shown,
  toMillis,
} from "../cluster/arguments.ts"
import { Cluster } from "../cluster/cluster.ts"
import { TimeoutError } from "../cluster/errors.ts"
import {
  type ClusterOptions,
  type ConvergeOptions,
  defaultWithin,
  type HostName,
  type WaitOptions,
} from "../cluster/options.ts"
import { digestOf } from "../session/digest.ts"
import type { Input, InputCallbacks } from "../world/input.ts"
import { sinceStart } from "../world/world.ts"
import { Command, type CommandOptions, type CommandResult, dockerVariables } from "./command.ts"
import { InvariantError, type Unrepeatable, unrepeatables } from "./errors.ts"
import { unwatchResources, watchResources } from "./resources.ts"
import { type Goal, Timeline } from "./timeline.ts"
import { VirtualTimer } from "./timers.ts"
import { ToolNetwork, type ToolRequest, urlOf } from "./tool-network.ts"
import { currentZone, outside } from "./zone.ts"

/** The options of `Cluster`, and `allow`. */
export interface AsyncClusterOptions extends ClusterOptions {
  /** The kinds of unrepeatable behaviour to accept. They are listed in `doubts` instead of failing the run. */
  readonly allow?: ReadonlyArray<Unrepeatable>
}

/** How `until` waits. */
export interface UntilOptions extends WaitOptions {
  /** What is waited for, for the error message. */
  readonly what?: string
}

/** The longest time for which a synchronous method may delay a tool. */
const delay_max: Millis = 1_000

/** How many of the latest requests an error lists. */
const requests_max = 8

/** How many characters of a request's path an error shows. */
const path_max = 100

/**
 * A simulated cluster against which your own code runs in virtual time. It has every method of `Cluster`. Tools run
 * only while you await `run`, `skip`, `until`, `untilConverged`, `call` or `command`. Call `close` when the test ends.
 */
export class AsyncCluster extends Cluster {
  readonly #timeline: Timeline
  readonly #network: ToolNetwork
  readonly #invariants: Array<{ readonly name: string; readonly holds: () => boolean }> = []
  /** The name of the method that is letting time pass now, if any. */
  #waiting: string | undefined
  #command: Command | undefined
  #isClosed = false

  constructor(options: AsyncClusterOptions) {
    const { allow = [], ...rest } = checkedOptions(options)
    // Start cold, because the methods that form the cluster need this class's fields.
    super({ ...rest, cold: true })
    this.#timeline = new Timeline(this.world, [...allow], (what) => this.explain(what))
    this.#network = new ToolNetwork(this.world, this.journal, this.#timeline, (input, callbacks) =>
      this.#apply(input, callbacks),
    )
    if (!rest.cold && rest.managers !== 0) this.form()
    watchResources(this.#timeline)
  }

  /** Why this run may not repeat: what the tools did of the kinds that `allow` lists. */
  get doubts(): ReadonlyArray<string> {
    return [...this.#timeline.doubts]
  }

  /** Every request of a tool that has reached a host, oldest first. */
  get requests(): ReadonlyArray<ToolRequest> {
    return this.#network.requests.map((request) => ({ ...request }))
  }

  /**
   * The address of a host's Engine API as DOCKER_HOST takes it: "tcp://manager1.drydock.invalid:2375". For `fetch`,
   * replace "tcp" with "http". It works only inside `launch`, `load` and `call`.
   */
  url(name: HostName): string {
    return urlOf(this.host(name))
  }

  /**
   * Starts a tool. `main` and everything that it starts get virtual timers and clocks, seeded randomness, and the
   * simulated hosts as their network. If it throws or its promise rejects, the next wait fails with a `ToolError`.
   */
  launch(main: () => unknown): void {
    this.#start("launch", main).catch((error: unknown) => this.#timeline.fail(error))
  }

  /**
   * Starts a script that runs when it is imported: `await cluster.load(() => import("./tool.js"))`. No time passes, so
   * its top level must not await a timer or a request. Node runs a module only at its first import.
   */
  load<A>(importer: () => Promise<A>): Promise<A> {
    return this.#wait("load", async () => {
      this.#timeline.isLoading = true
      try {
        const result = this.#start("load", importer)
        const waitsFor = "an import: the top level of a script must not await a timer or a request"
        const { now } = this
        await this.#advance({ end: Number.POSITIVE_INFINITY, isMet: watchSettled(result), limit: () => now, waitsFor })
        return await result
      } finally {
        this.#timeline.isLoading = false
      }
    })
  }

  /** Runs `main` as `launch` does, lets time pass until it has finished, and returns its result or throws its error. */
  call<A>(main: () => A | PromiseLike<A>, options: WaitOptions = {}): Promise<A> {
    return this.#wait("call", async () => {
      checkOptionNames("call", options, ["within"])
      const within = toMillis("within", options.within ?? defaultWithin)
      const result = this.#start("call", main)
      await this.#reach("the result of call", within, { isMet: watchSettled(result) })
      return result
    })
  }

  /** Lets virtual time pass, for the cluster and the tools. */
  override run(span: Duration): Promise<void> {
    return this.#wait("run", () => this.#pass(finiteSpan("run", span)))
  }

  /** As in `Cluster`. The tools run meanwhile, and each of their timers fires. */
  override skip(span: Duration, ...more: []): Promise<void> {
    return this.#wait("skip", async () => {
      refuseMore("skip takes one duration", more)
      const span_ms = finiteSpan("skip", span)
      this.#apply({ type: "skip", span_ms })
      try {
        await this.#pass(span_ms)
      } catch (error) {
        // A test that expects this error goes on in exact time.
        this.#apply({ type: "skip", span_ms: 0 })
        throw error
      }
    })
  }

  /**
   * The awaited form of `runUntil`: lets time pass until the condition holds. Returns the milliseconds that it took.
   *
   * @throws TimeoutError
   */
  until(condition: () => boolean, options: UntilOptions = {}): Promise<Millis> {
    return this.#wait("until", async () => {
      checkFunction("until", condition)
      checkOptionNames("until", options, ["within", "what"])
      const started = this.now
      const within = toMillis("within", options.within ?? defaultWithin)
      await this.#reach(options.what ?? "the condition", within, { isMet: () => isMet(condition(), "until") })
      return this.now - started
    })
  }

  /** The awaited form of `converge`, with the same result and errors. The tools run meanwhile. */
  untilConverged(options: ConvergeOptions = {}): Promise<Millis> {
    return this.#wait("untilConverged", async () => {
      const steps = this.convergeSteps("untilConverged", options)
      // A tool that was just launched gets its first turn.
      await this.#pass(0)
      for (let step = steps.next(); ; step = steps.next()) {
        if (step.done) return step.value
        await this.#pass(step.value)
      }
    })
  }

  /**
   * Runs a real program, such as the docker CLI, with DOCKER_HOST set to a port on loopback that forwards to a
   * simulated host. Returns when it has exited. A process has its own clock, so the cluster needs `allow: ["process"]`.
   */
  command(file: string, args: ReadonlyArray<string> = [], options: CommandOptions = {}): Promise<CommandResult> {
    return this.#wait("command", async () => {
      checkCommand(file, args, options)
      const within = toMillis("within", options.within ?? defaultWithin)
      const host = "host" in options ? this.host(options.host) : this.world.managers.find(({ running }) => running)
      if (host === undefined) throw new Error("no manager is up: name a host in the options of command")
      this.#timeline.report("process", `runs as a child process (${file}), on the wall clock`)
      this.#timeline.throwFailure()
      const command = new Command(this.#timeline, this.#network, host)
      this.#command = command
      try {
        await command.start(file, args, options)
        await this.#reach(`the exit of ${file}`, within, {
          isMet: () => command.result !== undefined || command.error !== undefined,
          limit: () => command.limit(),
          waitsFor: `${file}, which neither exits nor sends a request`,
        })
        if (command.error || !command.result) throw command.error
        return command.result
      } finally {
        command.close()
      }
    })
  }

  /** From now on, checks a condition after every event of an awaited method, which fails with an `InvariantError`. */
  always(name: string, holds: () => boolean): void {
    if (typeof name !== "string") throw new TypeError(`always takes a name first, not ${shown(name)}`)
    checkFunction("always", holds)
    this.#invariants.push({ name, holds })
  }

  /**
   * The next request whose "METHOD /path?query" matches is carried out, but its connection is reset instead of
   * answered. Each call loses one answer. `requests` shows whether it has happened.
   */
  loseNextAnswer(pattern: RegExp): void {
    if (!types.isRegExp(pattern)) {
      throw new TypeError(`loseNextAnswer takes a regular expression such as /POST .*update/, not ${shown(pattern)}`)
    }
    this.#checkMayAct()
    this.#network.loseNextAnswer(pattern)
  }

  /** As in `Cluster`, and cancels each `loseNextAnswer` that has not happened yet. */
  override recover(): void {
    super.recover()
    this.#network.loseNoAnswer()
  }

  /**
   * A hash of the cluster's state and of every byte that tools sent or received, with its time. Two runs with the same
   * seed have the same digest. With the option `trace`, it also covers every message between the hosts.
   */
  digest(): string {
    this.#checkNotWaiting()
    const parts = [digestOf(this), this.world.trace?.digest(), this.#network.digest()]
    return createHash("sha256").update(parts.join(" ")).digest("hex")
  }

  /** Ends the simulation. Tools need no stopping, because their timers never fire again. The state can still be read. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#timeline.stop()
    this.#command?.close()
    this.#network.close()
    unwatchResources(this.#timeline)
    this.#checkNotWaiting()
    // What a tool did after the last wait must not go unnoticed.
    this.#timeline.throwFailure()
  }

  /** As in `Cluster`, but tools stand still, and it throws if that delays one by over a second. Prefer `until`. */
  override runUntil(condition: () => boolean, options: UntilOptions = {}): Millis {
    return this.#withoutTools("until()", () => super.runUntil(condition, options))
  }

  /** As in `Cluster`, but tools stand still, and it throws if that delays one by over a second. Prefer `untilConverged`. */
  override converge(options: ConvergeOptions = {}): Millis {
    return this.#withoutTools("untilConverged()", () => super.converge(options))
  }

  /** As in `Cluster`. While time passes, only code inside `launch` or `call` may change the cluster. */
  override apply(input: Input, callbacks?: InputCallbacks): boolean {
    this.#checkMayAct()
    return this.#apply(input, callbacks)
  }

  /** As in `Cluster`, with the last requests of the tools. */
  override explain(what: string): string {
    const lines = this.#network.requests.slice(-requests_max).map(({ at, host, method, path, answerLost }) => {
      // dockerode repeats a request's whole body in its query.
      const short = path.length > path_max ? `${path.slice(0, path_max)}...` : path
      return `\n  ${sinceStart(this.world, at)} ${host}: ${method} ${short}${answerLost ? " (answer lost)" : ""}`
    })
    return outside(() => super.explain(lines.length > 0 ? `${what}\n\nlast requests:${lines.join("")}` : what))
  }

  #apply(input: Input, callbacks?: InputCallbacks): boolean {
    return outside(() => {
      const isDone = super.apply(input, callbacks)
      if (input.type === "stop" || input.type === "shut-down") this.#network.closeAtExit(this.host(input.host))
      return isDone
    })
  }

  #start<A>(method: string, main: () => A | PromiseLike<A>): Promise<A> {
    checkFunction(method, main)
    if (method === "launch") this.#checkMayAct()
    return this.#network.newZone().run(() => {
      checkTimers()
      return new Promise<A>((resolve) => resolve(main()))
    })
  }

  /** Runs a method that lets time pass. Only one may run at a time. */
  async #wait<A>(method: string, act: () => Promise<A>): Promise<A> {
    this.#checkMayWait()
    this.#waiting = method
    try {
      return await act()
    } finally {
      this.#waiting = undefined
    }
  }

  #withoutTools(awaited: string, act: () => Millis): Millis {
    this.#checkMayWait()
    const took = act()
    const { overdue } = this.#timeline
    if (overdue <= delay_max) return took
    const what = `a synchronous method kept a tool waiting for ${overdue} ms: wait with await cluster.${awaited}`
    throw new Error(this.explain(what))
  }

  #pass(span: Millis): Promise<void> {
    return this.#advance({ end: this.now + span, isMet: () => false })
  }

  async #reach(what: string, within: Millis, goal: Omit<Goal, "end">): Promise<void> {
    await this.#advance({ ...goal, end: this.now + within })
    if (goal.isMet()) return
    throw new TimeoutError(this.explain(`${what} did not happen within ${within} ms; seed ${this.world.seed}`))
  }

  #advance(goal: Goal): Promise<void> {
    return this.#timeline.advance({
      ...goal,
      isMet: () => {
        const broken = this.#invariants.find(({ holds }) => !isMet(holds(), "always"))
        if (broken) throw new InvariantError(this.explain(`"${broken.name}" does not hold\n(${this.#timeline.moment})`))
        return goal.isMet()
      },
    })
  }

  #checkMayAct(): void {
    if (this.#isClosed) throw new Error("the cluster is closed: is an await missing before close()?")
    if (currentZone()?.clock !== this.#timeline) this.#checkNotWaiting()
  }

  #checkMayWait(): void {
    if (currentZone()?.clock === this.#timeline) {
      throw new Error("code inside launch() or call() cannot make time pass: use its timers and the Engine API")
    }
    this.#checkMayAct()
  }

  #checkNotWaiting(): void {
    if (this.#waiting !== undefined)
      throw new Error(`cluster.${this.#waiting}() has not finished: is an await missing?`)
  }
}

function checkedOptions(options: AsyncClusterOptions): AsyncClusterOptions {
  if (typeof options !== "object" || options === null) {
    throw new TypeError(`AsyncCluster takes options such as { seed: 1 }, not ${shown(options)}`)
  }
  const { allow = [] } = options
  if (Array.isArray(allow) && allow.every((kind) => unrepeatables.includes(kind))) return options
  throw new TypeError(`allow takes a list of ${unrepeatables.join(", ")}, not ${shown(allow)}`)
}

function checkFunction(method: string, given: unknown): void {
  if (typeof given !== "function") throw new TypeError(`${method} takes a function, not ${shown(given)}`)
}

function checkCommand(file: string, args: ReadonlyArray<string>, options: CommandOptions): void {
  if (typeof file !== "string" || !Array.isArray(args) || args.some((arg) => typeof arg !== "string")) {
    throw new TypeError(`command takes a program and a list of strings, such as command("docker", ["ps"])`)
  }
  checkOptionNames("command", options, ["host", "within", "env", "cwd"])
  const reserved = dockerVariables.find((name) => name in (options.env ?? {}))
  if (reserved) throw new TypeError(`the env of command cannot set ${reserved}: choose the host with the option host`)
}

/** Throws if a test runner's fake timers have replaced ours, since they would never fire. Call it in a zone. */
function checkTimers(): void {
  const timer: unknown = setTimeout(() => {}, 1)
  clearTimeout(timer as NodeJS.Timeout)
  if (timer instanceof VirtualTimer) return
  throw new Error("setTimeout was replaced: turn off the test runner's fake timers, AsyncCluster has its own")
}

/** Returns a function that says whether the promise has settled. */
function watchSettled(promise: Promise<unknown>): () => boolean {
  let isSettled = false
  const settle = (): void => {
    isSettled = true
  }
  promise.then(settle, settle)
  return () => isSettled
}
