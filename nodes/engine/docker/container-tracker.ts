import { type Instant, seconds } from "../../../core/instant.ts"
import type { ContainerSummary, EngineEvent, Health } from "../engine.ts"

/** The signals that stop a container: INT, QUIT and TERM. Others, such as HUP, usually make a program reload. */
const stopSignals = [2, 3, 15]
const killSignal = 9

/** What the agent knows of a container. */
interface TrackedContainer {
  /** Whether the container's start was reported to the agent, and no exit yet. */
  running: boolean
  starting: boolean
  /** The number of stop commands in progress. */
  stops: number
  health: Health | undefined
  /** A health status that arrived before the reply to its start. */
  early: Health | undefined
  /** When the kernel's OOM killer last killed one of the container's processes, not necessarily the main one. */
  outOfMemoryAt: Instant
  wasSignalled: boolean
  wasStopped: boolean
  gotKillSignal: boolean
  /**
   * The container's exit, while it cannot be reported yet. `runsAgain` means that somebody has started the container
   * since.
   */
  ended: { readonly exitCode: number; readonly runsAgain?: true } | undefined
}

/** The causes of an exit, at the start of each run. */
const unharmed = {
  outOfMemoryAt: Number.NEGATIVE_INFINITY,
  wasSignalled: false,
  wasStopped: false,
  gotKillSignal: false,
}

const untracked: Readonly<TrackedContainer> = {
  running: false,
  starting: false,
  stops: 0,
  health: undefined,
  early: undefined,
  ...unharmed,
  ended: undefined,
}

/** How long after an out-of-memory kill a container's exit is still attributed to it. */
const dying_ms_max = seconds(30)

/** The state of a container as an inspection found it. */
export type ContainerObservation = Pick<ContainerSummary, "containerId" | "state" | "exitCode" | "health">

/**
 * Orders the engine's container events as engine.ts requires. An exit follows the reply to the start, and an exit
 * caused by a stop is reported only in its reply. Nothing is reported twice, even if events and inspections repeat it.
 */
export class ContainerTracker {
  readonly #containers = new Map<string, TrackedContainer>()
  /** Exit codes of untracked containers, kept while a list is in progress. */
  readonly #unknown = new Map<string, number>()
  #lists = 0
  readonly #now: () => Instant

  constructor(now: () => Instant = () => performance.now()) {
    this.#now = now
  }

  /** The containers that the agent believes to be running, which an inspection has to check. */
  running(): ReadonlyArray<string> {
    return [...this.#containers].filter(([, container]) => container.running).map(([id]) => id)
  }

  /** Whether the agent believes that the container neither runs nor starts. */
  isIdle(containerId: string): boolean {
    const container = this.#containers.get(containerId)
    return container !== undefined && !container.running && !container.starting
  }

  knows(containerId: string): boolean {
    return this.#containers.has(containerId)
  }

  created(containerId: string): void {
    this.#containers.set(containerId, { ...untracked })
  }

  starting(containerId: string): void {
    this.#container(containerId).starting = true
  }

  /**
   * Records that the start succeeded. `health` is set if the container has a health check. Returns the events that were
   * held back.
   */
  started(containerId: string, health?: Health): ReadonlyArray<EngineEvent> {
    const container = this.#container(containerId)
    container.starting = false
    container.running = true
    container.health = health && "starting"
    const early = container.early ?? health
    container.early = undefined
    const events = early === undefined ? [] : this.becomes(containerId, early)
    return [...events, ...this.#settle(containerId, container)]
  }

  notStarted(containerId: string): void {
    const container = this.#container(containerId)
    container.starting = false
    container.ended = undefined
  }

  stopping(containerId: string): void {
    this.#container(containerId).stops += 1
  }

  /** Records that a stop is about to get its reply. Returns the events that follow the reply. */
  stopped(containerId: string): ReadonlyArray<EngineEvent> {
    const container = this.#container(containerId)
    const runsAgain = container.ended?.runsAgain
    container.stops -= 1
    container.running = false
    container.ended = undefined
    return runsAgain ? this.runs(containerId) : []
  }

  /** Records that a stop failed. If the container exited anyway, that exit is reported now. */
  notStopped(containerId: string): ReadonlyArray<EngineEvent> {
    const container = this.#container(containerId)
    container.stops -= 1
    return this.#settle(containerId, container)
  }

  ranOutOfMemory(containerId: string): void {
    const container = this.#containers.get(containerId)
    if (container) container.outOfMemoryAt = this.#now()
  }

  signalled(containerId: string, signal: number): void {
    const container = this.#containers.get(containerId)
    if (container === undefined) return
    container.wasSignalled = true
    container.wasStopped ||= stopSignals.includes(signal)
    container.gotKillSignal ||= signal === killSignal
  }

  /**
   * Records that the engine has started a container. Returns a "revived" event unless the agent has asked for the
   * start.
   */
  runs(containerId: string): ReadonlyArray<EngineEvent> {
    const container = this.#containers.get(containerId)
    if (container?.ended) container.ended = { ...container.ended, runsAgain: true }
    if (container === undefined || !this.isIdle(containerId)) return []
    container.running = true
    return [{ type: "revived", containerId }]
  }

  died(containerId: string, exitCode: number): ReadonlyArray<EngineEvent> {
    const container = this.#containers.get(containerId)
    if (container === undefined) {
      if (this.#lists > 0) this.#unknown.set(containerId, exitCode)
      return []
    }
    if (!container.running && !container.starting) return []
    container.ended = { exitCode }
    return this.#settle(containerId, container)
  }

  becomes(containerId: string, health: Health): ReadonlyArray<EngineEvent> {
    const container = this.#containers.get(containerId)
    if (container === undefined || !(container.running || container.starting)) return []
    if (container.starting) {
      container.early = health
      return []
    }
    if (container.health === health) return []
    container.health = health
    return [{ type: "health", containerId, health }]
  }

  /** Records an inspection of the containers `asked`. Those that were not found have been removed. */
  seen(asked: ReadonlyArray<string>, found: ReadonlyArray<ContainerObservation>): ReadonlyArray<EngineEvent> {
    const byId = new Map(found.map((observation) => [observation.containerId, observation]))
    return asked.flatMap((id): ReadonlyArray<EngineEvent> => {
      const observation = byId.get(id)
      if (observation === undefined) return this.died(id, 137)
      if (observation.state === "exited") return this.died(id, observation.exitCode ?? 0)
      return observation.health === undefined ? [] : this.becomes(id, observation.health)
    })
  }

  /** Records that a list is being made. From now on, the exits of unknown containers are kept. */
  listing(): void {
    this.#lists += 1
  }

  /** Corrects a list for containers that exited while it was being made. */
  listed(containers: ReadonlyArray<ContainerSummary>): ReadonlyArray<ContainerSummary> {
    const told = containers.map((container): ContainerSummary => {
      const { containerId, state, health } = container
      if (this.#containers.has(containerId)) return container
      const exitCode = this.#unknown.get(containerId)
      const ended = state === "running" && exitCode !== undefined
      this.#containers.set(containerId, { ...untracked, running: state === "running" && !ended, health })
      if (!ended) return container
      const { pid: _, ...rest } = container
      return { ...rest, state: "exited", exitCode }
    })
    this.listingOver()
    return told
  }

  listingOver(): void {
    this.#lists -= 1
    if (this.#lists === 0) this.#unknown.clear()
  }

  forget(containerId: string): void {
    this.#containers.delete(containerId)
  }

  #container(containerId: string): TrackedContainer {
    const known = this.#containers.get(containerId)
    if (known !== undefined) return known
    const container: TrackedContainer = { ...untracked }
    this.#containers.set(containerId, container)
    return container
  }

  #settle(containerId: string, container: TrackedContainer): ReadonlyArray<EngineEvent> {
    if (container.ended === undefined || container.starting || container.stops > 0) return []
    const { exitCode, runsAgain } = container.ended
    const wasKilled = this.#now() - container.outOfMemoryAt <= dying_ms_max
    const { wasSignalled, wasStopped, gotKillSignal } = container
    Object.assign(container, { ...unharmed, ended: undefined, running: false })
    return [
      {
        type: "exited",
        containerId,
        exitCode,
        ...(wasKilled && exitCode !== 0 && { outOfMemory: true }),
        ...(wasSignalled && exitCode === 0 && { wasSignalled: true }),
        ...(wasStopped && { wasStopped: true }),
        ...(gotKillSignal && !wasStopped && { wasKilled: true }),
      },
      ...(runsAgain ? this.runs(containerId) : []),
    ]
  }
}
