import * as Effect from "effect/Effect"
import type { Instant } from "../../core/instant.ts"
import { matters, messageOf } from "../../nodes/protocol/said.ts"
import type { PacedCluster } from "../../sim/interactive/paced-cluster.ts"
import type { World } from "../../sim/world/world.ts"
import { type Message, noTraffic, type Traffic } from "../stage/picture.ts"

/** How often `tick` is called. */
export const tick_ms = 50
/** In slow motion, an election timeout takes about three seconds. */
const slowTick_ms = 14
/** So long after a crash, a cut or their end, time slows down for what managers do about it. */
const attention_ms = 3_000
/** In ticks: a message's flight, and how long the arcs stay after the last one. */
const flightTicks = 12
const restTicks = 60
/** After so many messages, the point has been made. */
const flights_max = 24

/** The user's wishes. What is left out stays as it is. */
export interface ClockSettings {
  readonly speed?: number
  readonly isPaused?: boolean
  /** Whether time slows down by itself, at speed 1. */
  readonly slowsDown?: boolean
  /** No time passes, but what takes none still happens: a leader writes down a request. */
  readonly isHeld?: boolean
}

/**
 * The pace of a simulated cluster, and the messages that are shown. An election is over in a few milliseconds, so slow motion is no factor: the clock
 * stops before each message that matters, until that has flown across the stage. The run is the same at any pace.
 */
export class Clock {
  readonly #paced: PacedCluster
  readonly #world: World
  #settings: Required<ClockSettings>
  #attentionUntil: Instant = 0
  /** Ticks since the last flight began. */
  #ticks = 0
  /** Raft's messages that have flown already. */
  readonly #shown = new WeakSet<object>()
  /** At full pace: the last entries that were sent to each manager. */
  readonly #appends = new Map<string, Message>()
  isSlow = false
  traffic: Traffic = noTraffic

  constructor(paced: PacedCluster) {
    const { world, journal } = paced.cluster
    this.#paced = paced
    this.#world = world
    this.#settings = { speed: paced.speed, isPaused: false, slowsDown: false, isHeld: false }
    journal.listen(({ kind, at }) => {
      if (kind !== "machine") return
      this.#attentionUntil = at + attention_ms
      this.#appends.clear()
      this.traffic = noTraffic
      // The next tick may be too late for a log's repair.
      queueMicrotask(() => this.set({}))
    })
    world.observe((from, output) => {
      if (this.isSlow || output.type !== "send" || output.envelope.kind !== "raft") return
      const { message } = output.envelope
      const to = message.type === "append" && message.entries.length > 0 ? world.host(output.to) : undefined
      if (!to?.running) return
      const isLost = !world.network.connected(from.name, to.name)
      this.#appends.set(isLost ? from.name : to.name, { ...messageOf(from.name, to.name, message), isLost })
    })
  }

  /** As the user has set it; 0 while time stands still. */
  get speed(): number {
    const { speed, isPaused, isHeld } = this.#settings
    return isPaused || isHeld ? 0 : speed
  }

  /** As it was before a reload: no time passes. */
  restore(settings: ClockSettings): void {
    this.#settings = { ...this.#settings, ...settings }
    this.set({})
  }

  set(settings: ClockSettings): void {
    const beginsHold = settings.isHeld === true && !this.#settings.isHeld
    this.#settings = { ...this.#settings, ...settings }
    const isAttentive = this.#world.now < this.#attentionUntil && this.traffic.said.length < flights_max
    this.isSlow = this.#settings.slowsDown && this.speed === 1 && isAttentive && isUnsettled(this.#world)
    const pace = this.isSlow ? 0 : this.speed
    if (pace !== this.#paced.speed) Effect.runSync(pace === 0 ? this.#paced.pause : this.#paced.run(pace))
    // A leader takes up no request while an entry is under way.
    for (let left_ms = beginsHold ? 100 : 0; left_ms > 0 && isWriting(this.#world); left_ms--) this.#paced.step(1)
  }

  /** Pauses, and goes on by a span of time, or until the next message that matters has arrived (a second at most). */
  step(span: number | "message"): void {
    this.set({ isPaused: true })
    if (span !== "message") this.#paced.step(span)
    else if (this.#runToMessage(1_000)) {
      this.#paced.step("event")
      this.#appends.clear()
    }
  }

  tick(): void {
    const { said, flying } = this.traffic
    if (++this.#ticks < flightTicks && flying.length > 0) return
    if (flying.length > 0) this.traffic = { ...this.traffic, said: [...said, ...flying], flying: [] }
    this.set({})
    if (this.#settings.isHeld) this.#paced.step(0)
    if (this.isSlow) this.#runToMessage(slowTick_ms)
    else if (this.#appends.size > 0) this.#fly([...this.#appends.values()], [])
    else if (this.#ticks > restTicks && this.speed > 0) this.traffic = noTraffic
    this.#appends.clear()
  }

  #fly(flying: ReadonlyArray<Message>, said: ReadonlyArray<Message>): void {
    this.traffic = { said, flying, flight: this.traffic.flight + 1, flight_ms: flightTicks * tick_ms }
    this.#ticks = 0
  }

  /** Lets time pass, but stops before a message that matters arrives, and lets that fly. False: none came. */
  #runToMessage(span_ms: number): boolean {
    const { queue, network } = this.#world
    const end = queue.now + span_ms
    while (!this.#paced.failure && queue.nextAt !== undefined && queue.nextAt <= end) {
      const [next] = network.inFlight()
      const packet = next?.at === queue.nextAt ? next.message : undefined
      if (next && packet?.kind === "envelope" && packet.envelope.kind === "raft" && !this.#shown.has(packet)) {
        const message = messageOf(next.from, next.to, packet.envelope.message)
        if (
          matters(packet.envelope.message) &&
          this.#world.host(next.to)?.running &&
          network.connected(next.from, next.to)
        ) {
          this.#shown.add(packet)
          this.#fly([message], this.traffic.said)
          return true
        }
      }
      this.#paced.step("event")
    }
    this.#paced.step(end - queue.now)
    return false
  }
}

const isWriting = ({ managers }: World): boolean =>
  managers.flatMap(({ manager }) => manager?.status() ?? []).some(({ delivered, lastIndex }) => delivered < lastIndex)

/** Whether a majority that reaches each other is about to elect a leader, or to bring a log in line with the leader's. */
function isUnsettled({ managers, network }: World): boolean {
  const members = managers.flatMap(({ name, manager }) => (manager ? { name, ...manager.status() } : []))
  return members.some(({ name }) => {
    const side = members.filter((other) => other.name === name || network.connected(name, other.name))
    if (side.length * 2 <= managers.length) return false
    const leader = side.find(({ role }) => role === "leader")
    const isProbing = leader?.progress.some(
      ({ id, state }) => state !== "replicate" && side.some((one) => one.id === id),
    )
    return leader === undefined || isProbing || side.some(({ term }) => term !== leader.term)
  })
}
