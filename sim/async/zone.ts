import { AsyncLocalStorage } from "node:async_hooks"
import type { Duplex } from "node:stream"
import type { Instant, Millis } from "../../core/instant.ts"
import type { Random } from "../../core/random.ts"
import type { Unrepeatable } from "./errors.ts"

/** Node's own timers and clock, from before they are wrapped. */
export const real = { setTimeout, setImmediate, now: performance.now.bind(performance) }

/** A job in Node's thread pool. Virtual time stands still until it ends. */
export interface Job {
  readonly type: string
  /** Whether the job has ended. This is for jobs that can end without a callback. */
  readonly isOver: () => boolean
}

/** A call that changes what a path contains. Writes at different positions do not disturb each other. */
export interface FileWrite {
  readonly path: string
  readonly position?: number
}

/** A zone's own folder, in which calls of `node:fs` take virtual time. */
export interface ZoneFiles {
  /** The descriptors that are open in the folder, with their paths. */
  readonly descriptors: Map<number, string>
  /** Whether an absolute path or a descriptor is in the folder. */
  owns(target: string | number): boolean
  /** Performs a call when its time has come, and then gives the zone its result. A crash may come before either. */
  later(perform: () => unknown, done: (error: unknown, result?: unknown) => void, write?: FileWrite): void
  noteSynchronousSave(write?: FileWrite): void
  noteWriteElsewhere(path: string): void
  /** Notes that a request has reached the thread pool without passing a wrapper. */
  noteBypass(): void
}

/** The virtual time of a zone. */
export interface ZoneClock {
  readonly now: Instant
  readonly start: Instant
  /** What the wall clock showed at the start. Default: `start`, which moves with a step of that clock. */
  readonly origin?: Instant
  /** How long the host had been running at the start. */
  readonly uptime_ms?: Millis
  /** The thread pool jobs that are under way, by their async IDs. */
  readonly jobs: Map<number, Job>
  /**
   * Schedules `act`, and returns a function that cancels it. `hasRef` returns whether it keeps a process from exiting.
   */
  after(span: Millis, act: () => void, hasRef?: () => boolean): () => void
  /** Reports that the code did something that no seed decides. `what` completes "a tool ...". */
  report(kind: Unrepeatable, what: string): void
  readonly files?: ZoneFiles
  /** Notes that native code other than Node's own has begun asynchronous work of this name. */
  noteAddon?(name: string): void
  /** Notes that the zone has restarted or cleared a timer of another zone. */
  noteTimerOf?(owner: ZoneClock, how: "restarted" | "cleared"): void
  /** Notes what the zone has written to the console, standard output or standard error. */
  notePrinted?(text: string): void
}

/** Where an HTTP client wants to connect. */
export interface Destination {
  readonly host?: string | null | undefined
  readonly port?: number | string | null | undefined
  readonly socketPath?: string | undefined
  readonly timeout?: Millis | undefined
}

const storage = new AsyncLocalStorage<Zone | undefined>()
let zones = 0

/** Some code and everything that it starts. Inside, clocks, timers, randomness and HTTP are simulated. */
export class Zone {
  readonly id = ++zones
  readonly clock: ZoneClock
  readonly random: Random
  readonly connect: (destination: Destination) => Duplex

  constructor(clock: ZoneClock, random: Random, connect: (destination: Destination) => Duplex) {
    this.clock = clock
    this.random = random
    this.connect = connect
  }

  run<A>(act: () => A): A {
    return storage.run(this, act)
  }
}

export const currentZone = (): Zone | undefined => storage.getStore()

/** Runs a function outside any zone, with Node's own clocks and sockets. */
export const outside = <A>(act: () => A): A => storage.run(undefined, act)

/**
 * Replaces a function with one that calls `inZone` inside a zone, and the original elsewhere. `inZone` gets the
 * original too, bound to its receiver.
 */
export function wrap<Args extends Array<unknown>>(
  owner: object,
  name: string,
  inZone: (
    call: { readonly zone: Zone; readonly self: unknown; readonly original: () => unknown },
    ...args: Args
  ) => unknown,
): void {
  const original: (...args: Args) => unknown = Reflect.get(owner, name)
  function wrapper(this: unknown, ...args: Args): unknown {
    const zone = currentZone()
    if (zone === undefined) return original.apply(this, args)
    return inZone({ zone, self: this, original: () => original.apply(this, args) }, ...args)
  }
  const { prototype: _, ...properties } = Object.getOwnPropertyDescriptors(original)
  Object.defineProperties(wrapper, properties)
  Reflect.set(owner, name, wrapper)
}

/** Replaces a property's getter with one that calls `inZone` inside a zone, and the original elsewhere. */
export function wrapGetter(owner: object, name: string, inZone: Parameters<typeof wrap<[]>>[2]): void {
  const descriptor = Object.getOwnPropertyDescriptor(owner, name)
  if (descriptor?.get === undefined) return
  wrap(descriptor, "get", inZone)
  Object.defineProperty(owner, name, descriptor)
}

/** Makes a zone report each call of these functions, by its name. Those that this version of Node lacks are skipped. */
export function refuseCalls(kind: Unrepeatable, ownerName: string, owner: object, names: ReadonlyArray<string>): void {
  const reason = kind === "clock" ? "which uses the real clock" : "whose result the seed does not decide"
  for (const name of names.filter((name) => name in owner)) {
    wrap(owner, name, ({ zone, original }) => {
      zone.clock.report(kind, `called ${ownerName}.${name}(), ${reason}`)
      return original()
    })
  }
}
