import { type Millis, seconds } from "../../../core/instant.ts"
import type { Orchestrator } from "../../../core/model/differences.ts"
import type { Random } from "../../../core/random.ts"
import type { FaultKind } from "../../actions/row.ts"
import type { Step } from "./player.ts"
import type { ClusterAction } from "./schedule.ts"

/** The steps after which a host is `Down`, by their kind of fault. The hardest comes first. */
const losses = [
  ["crash", "crash"],
  ["partition", "isolate"],
  ["freeze", "freeze"],
] as const

/** How long a silent host takes to be `Down`. If Docker's leader is lost, an election of up to 20 s comes first. */
const timeToDown = (orchestrator: Orchestrator | undefined, host: string): Millis =>
  seconds(orchestrator === "swarm" && host.startsWith("manager") ? 60 : 20)

/** How many drafts of one run begin with a loss. A user's filter may refuse them all, to spare a host. */
const drafts_max = 100

/**
 * The first runs of a property, each of which loses another host until it is `Down`. Random faults alone seldom keep
 * one particular host away for so long.
 */
export class HostTour {
  readonly #orchestrator: Orchestrator | undefined
  readonly #visited = new Set<string>()
  /** The host that the latest draft loses. A filter draws until it accepts, so the latest draft is the one that runs. */
  #latest: string | undefined
  #drafts = 0

  constructor(orchestrator: Orchestrator | undefined) {
    this.#orchestrator = orchestrator
  }

  beginRun(): void {
    if (this.#latest !== undefined) this.#visited.add(this.#latest)
    this.#latest = undefined
    this.#drafts = 0
  }

  /** Whether a user's filter has refused a draft of this run. */
  get wasRefused(): boolean {
    return this.#drafts > 1
  }

  /** The first step of a draft, or undefined if no host is left, or these faults cannot lose one. */
  drawLoss(
    random: Random,
    hosts: ReadonlyArray<string>,
    faults: ReadonlyArray<FaultKind>,
    limit_ms: Millis,
  ): Step<ClusterAction> | undefined {
    const allowed = losses.filter(([kind]) => faults.includes(kind))
    const left = hosts.filter((host) => !this.#visited.has(host))
    this.#drafts++
    this.#latest = allowed.length > 0 && left.length > 0 && this.#drafts <= drafts_max ? random.pick(left) : undefined
    const loss = this.#latest && (this.wasRefused ? random.pick(allowed) : allowed[0])
    if (!this.#latest || !loss) return undefined
    const span_ms = Math.min(limit_ms, timeToDown(this.#orchestrator, this.#latest))
    return { action: { do: loss[1], host: this.#latest }, for_ms: span_ms, wait_ms: span_ms }
  }
}

const names_max = 10

/** A sentence that names the hosts which no fault has hit, if there are any. */
export function describeSpared(hosts: ReadonlySet<string>, hit: ReadonlySet<string>): ReadonlyArray<string> {
  const spared = [...hosts].filter((host) => !hit.has(host))
  const shown =
    spared.length > names_max ? [...spared.slice(0, names_max), `${spared.length - names_max} more`] : spared
  const list = new Intl.ListFormat("en-GB", { type: "disjunction" })
  return spared.length > 0 ? [`No fault has hit ${list.format(shown)}.`] : []
}
