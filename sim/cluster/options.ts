import { seconds } from "../../core/instant.ts"
import type { HostSize } from "../docker/engine/description.ts"
import type { ImageBehaviour } from "../docker/engine/images/image-behaviour.ts"
import type { Input } from "../world/input.ts"
import type { WorldOptions } from "../world/world.ts"
import { checkSwitches, type Duration, shown } from "./arguments.ts"

/**
 * A host's name or its node's ID. `undefined` is refused when the test runs. The type allows it so that the results
 * of `leader()` and `hostOf()` can be passed on.
 */
export type HostName = string | undefined

export interface WaitOptions {
  /** The limit in virtual time. Default: two minutes. */
  readonly within?: Duration | undefined
}

export interface ConvergeOptions extends WaitOptions {
  /** Accepts an update that failed and was rolled back. */
  readonly allowRollback?: boolean
}

export const defaultWithin = seconds(120)

export interface RequestOptions extends WaitOptions {
  /** The manager that gets the request. */
  readonly at?: string
}

export interface LinkOptions {
  /** The time that each message takes. A good link takes 1 to 5 ms. */
  readonly latency?: Duration
  /** The share of messages that are lost, from 0 to below 1. */
  readonly loss?: number
  /** Bits per second, at least 1,000. It slows only the messages between daemons. A good link has no limit. */
  readonly bandwidth?: number
  /** Whether the conditions apply only from the first host to the second. */
  readonly oneWay?: boolean
}

export interface DiskOptions {
  /** The time that each fsync takes. A good disk takes 1 to 3 ms. */
  readonly fsync?: Duration
  /** Every write fails. */
  readonly full?: boolean
  /** A crash keeps some of the writes in progress, instead of none. */
  readonly torn?: boolean
}

/** The options of a simulated cluster. Only the seed is required. By default there are 3 managers and 3 workers. */
export interface SimulationOptions extends Partial<Omit<WorldOptions, "seed">>, Pick<WorldOptions, "seed"> {
  /**
   * Start before the first election, with no leader and no nodes. By default there is a leader, and every host has
   * joined.
   */
  readonly cold?: boolean
  /** Called before each input is applied. */
  readonly observeInput?: (input: Input) => void
}

/** The options of a test's cluster, also under the names that a rehearsal file has for them. */
export interface ClusterOptions extends Omit<SimulationOptions, "images" | "size" | "sizes"> {
  /** The same as `orchestrator`. */
  readonly as?: WorldOptions["orchestrator"]
  /**
   * How images behave that the engines do not know, or that should differ from their defaults: as a list, or by
   * repository.
   */
  readonly images?: ReadonlyArray<ImageOptions> | Readonly<Record<string, Omit<ImageOptions, "repository">>> | undefined
  /** What each host has. Default: 4 CPUs and 8 GiB. */
  readonly size?: SizeOptions
  /** The sizes of the hosts that differ from `size`, by name. */
  readonly sizes?: Readonly<Record<string, SizeOptions>> | undefined
}

export interface ImageOptions extends Omit<ImageBehaviour, "healthcheck"> {
  /** The same as `startup_ms`, such as "12s". */
  readonly startup?: Duration
  /** The image's health check. `true` gives it one that passes after the startup. */
  readonly healthcheck?: ImageBehaviour["healthcheck"] | boolean
}

export interface SizeOptions extends HostSize {
  readonly cpus?: number
  /** The host's memory, such as "64G". */
  readonly memory?: string
  /** A count or names for each kind, such as `{ gpu: 2 }` or `{ gpu: ["GPU-a", "GPU-b"] }`. */
  readonly genericResources?: Readonly<Record<string, number | ReadonlyArray<string>>>
}

/** All options, so that a misspelt one is not silently ignored. */
const known: Readonly<Record<keyof SimulationOptions, true>> = {
  seed: true,
  managers: true,
  workers: true,
  nodes: true,
  start: true,
  cold: true,
  trace: true,
  size: true,
  sizes: true,
  raftLimits: true,
  raftTiming: true,
  observeRaft: true,
  orchestrator: true,
  images: true,
  strict: true,
  observeInput: true,
}

export const sizeNames: ReadonlyArray<keyof HostSize> = [
  "engineVersion",
  "NanoCPUs",
  "MemoryBytes",
  "GenericResources",
  "labels",
  "plugins",
]

export function checkOptions(options: SimulationOptions): void {
  const unknown = Object.keys(options).find((key) => !(key in known))
  if (unknown !== undefined)
    throw new TypeError(`unknown option ${unknown}; there are ${Object.keys(known).join(", ")}`)
  const { seed, managers = 0, workers = 0 } = options
  checkSwitches(options)
  if (options.start !== undefined && !Number.isFinite(options.start)) {
    throw new TypeError(`start is milliseconds since 1970, as from Date.parse(), not ${shown(options.start)}`)
  }
  if (seed === undefined) throw new TypeError("a cluster needs a seed")
  for (const count of [managers, workers]) {
    if (!Number.isSafeInteger(count) || count < 0) throw new TypeError(`${count} is not a number of machines`)
  }
}
