import type { Host, NodeProcess, Surroundings } from "./process.ts"
import { defaultGrace_ms, describeStep, type ElectionStep } from "./steps.ts"

interface StopWorld extends Pick<Surroundings, "timeline" | "note" | "exited"> {
  keepActive(step: ElectionStep, done: () => void): void
}

/** Stops nodes as a deploy does: SIGTERM, SIGKILL after the grace period, and then a new process. */
export class Stops {
  readonly #world: StopWorld
  /** The processes that were sent SIGTERM, and what waits for their end. */
  readonly #stopping = new Map<NodeProcess, Array<() => void>>()

  constructor(world: StopWorld) {
    this.#world = world
  }

  isStopping({ process }: Host): boolean {
    return process !== undefined && this.#stopping.has(process)
  }

  /** Stops a host's process, keeps it down for the step's `for_ms`, and then calls `done`. */
  stop(host: Host, { at_ms, for_ms, grace_ms = defaultGrace_ms }: ElectionStep, done: () => void): void {
    const world = this.#world
    const { process, id } = host
    const stayDown = (): void => world.keepActive({ do: "crash", host: id, at_ms, for_ms }, done)
    if (process === undefined) return void stayDown()

    // An orchestrator sends the signal once. Many programs take a second one as an order to exit at once.
    if (!this.isStopping(host)) process.terminate()
    const cancelKill = world.timeline.after(grace_ms, () =>
      world.exited(host, `is killed ${grace_ms} ms after SIGTERM`),
    )
    this.#stopping.set(process, [...(this.#stopping.get(process) ?? []), cancelKill, stayDown])
  }

  /** Stops one host after the other. Each is down for the step's `for_ms`, and runs as long before the next is stopped. */
  roll([host, ...rest]: ReadonlyArray<Host>, step: ElectionStep, done: () => void): void {
    if (host === undefined) return void done()
    this.#world.note(describeStep({ ...step, do: "stop", host: host.id }))
    this.stop(host, step, () => this.#world.timeline.after(step.for_ms, () => this.roll(rest, step, done)))
  }

  noteDeath(process: NodeProcess): void {
    for (const act of this.#stopping.get(process) ?? []) act()
    this.#stopping.delete(process)
  }
}
