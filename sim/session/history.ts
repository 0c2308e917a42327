import { limits } from "../../core/limits.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { type StatusExtra, statusOf } from "../cluster/status.ts"
import { Replay, type Target } from "./replay.ts"
import { type Entry, type Moment, Session, type SessionOptions } from "./session.ts"

/** The state of a cluster at a past moment. */
export interface PastCluster {
  readonly moment: Moment
  readonly status: ClusterStatus
}

export interface HistoryOptions {
  readonly options: SessionOptions
  /** The session's inputs. The list may grow. */
  readonly entries: ReadonlyArray<Entry>
  /** An existing replay to reuse. It may stand at any moment. */
  readonly first?: Replay
  /** API addresses and speed, which a replay does not know. */
  readonly status: () => Omit<StatusExtra, "events_max">
}

/** How many replays are kept, so that moving back and forth need not start at the beginning each time. */
const worlds_max = 3

/** How many states are kept when stepping back event by event, since the next lookups will be for them. */
const frames_max = 64

/**
 * Past states of a session. None is stored: they are computed by replaying the session's inputs up to that moment. A
 * replay only goes forward, so a moment before all kept replays costs one from the beginning.
 */
export class History {
  readonly #options: HistoryOptions
  /** The kept replays, the most recently used last. */
  #replays: Replay[] = []
  #frames = new Map<number, PastCluster>()
  #lastEvent = Number.POSITIVE_INFINITY

  constructor(options: HistoryOptions) {
    this.#options = options
    if (options.first) this.#replays.push(options.first)
  }

  /** The cluster at a past moment. Yields every few milliseconds, so that other work gets its turn. Throws Diverged. */
  *clusterAt(target: Target): Generator<void, PastCluster> {
    const isEvent = "event" in target && !("at" in target)
    const frame = isEvent ? this.#frames.get(target.event) : undefined
    const cluster =
      frame ?? (yield* this.#seek(target, isEvent && target.event < this.#lastEvent ? target.event : undefined))
    this.#lastEvent = cluster.moment.event
    return cluster
  }

  /** Frees all replays: the next lookup starts at the beginning. */
  clear(): void {
    this.#replays = []
    this.#frames.clear()
  }

  /**
   * Replays up to a target. When stepping back, `backTo` is the target's event, and the states just before it are kept.
   */
  *#seek(target: Target, backTo: number | undefined): Generator<void, PastCluster> {
    const first = backTo === undefined ? target : { event: Math.max(0, backTo - frames_max + 1) }
    const replay = this.#take(first) ?? this.#take(target) ?? this.#begin()
    if (backTo !== undefined) {
      this.#frames.clear()
      if (replay.canReach(first)) yield* advance(replay, first)
      for (let event = replay.moment.event; event < backTo; event++) {
        this.#frames.set(event, this.#snapshot(replay))
        yield
        yield* advance(replay, { event: event + 1 })
      }
    }
    yield* advance(replay, target)
    return this.#snapshot(replay)
  }

  /** The nearest replay that has not passed the target. */
  #take(target: Target): Replay | undefined {
    let nearest: Replay | undefined
    for (const replay of this.#replays) {
      if (replay.canReach(target) && replay.moment.event >= (nearest?.moment.event ?? 0)) nearest = replay
    }
    if (nearest) this.#replays = [...this.#replays.filter((replay) => replay !== nearest), nearest]
    return nearest
  }

  #begin(): Replay {
    const { options, entries } = this.#options
    const replay = new Replay(new Session(options), entries)
    this.#replays = [...this.#replays.slice(1 - worlds_max), replay]
    return replay
  }

  #snapshot({ moment, session }: Replay): PastCluster {
    const { world, journal } = session.cluster
    const events_max = limits.rememberedEvents
    return {
      moment,
      status: statusOf(world, journal, world.mostUpToDateManager(), { ...this.#options.status(), events_max }),
    }
  }
}

/** How many events run between two yields: about 20 ms of work. */
const slice_events = 2_000

function* advance(replay: Replay, target: Target): Generator<void> {
  for (;;) {
    let left = slice_events
    if (replay.advance(target, () => --left > 0)) return
    yield
  }
}
