import { type Millis, seconds } from "../../../core/instant.ts"
import type { Orchestrator } from "../../../core/model/differences.ts"
import type { Random } from "../../../core/random.ts"
import type { FaultKind } from "../../actions/row.ts"
import type { Draft } from "./player.ts"
import type { ClusterAction, ClusterSettings } from "./schedule.ts"
import { settling_ms_max } from "./settling.ts"

/** The steps after which a host is `Down`, by their kind of fault. The hardest comes first. */
const losses = [
  ["crash", "crash"],
  ["partition", "isolate"],
  ["freeze", "freeze"],
] as const

/** How long a silent host takes to be `Down`. If Docker's leader is lost, an election of up to 20 s comes first. */
const timeToDown = (orchestrator: Orchestrator | undefined, host: string): Millis =>
  seconds(orchestrator === "swarm" && host.startsWith("manager") ? 60 : 20)

/**
 * How many drafts try to lose one host before the next has its turn. A user's filter may refuse long faults, so the
 * second half are short. It may also refuse them all, to spare the host.
 */
const draftsPerHost = 40

/** How many drafts of one run begin with a loss. */
const drafts_max = 5 * draftsPerHost

/** How many hosts are lost with the same settings. The other runs of a large cluster vary them. */
const surveyed_max = 10

/** What runs where after the setup. */
export interface Placement {
  readonly leader: string | undefined
  /** For each service, the host of each running replica. */
  readonly services: ReadonlyArray<ReadonlyArray<string>>
}

export interface TourOptions {
  readonly orchestrator?: Orchestrator | undefined
  /** The longest time that a check lets a problem last. */
  readonly limit_ms?: Millis
  /** Sets up a cluster with these settings, without any step. */
  readonly survey: (settings: ClusterSettings) => Placement
}

/** The losses that remain for clusters of one size. */
interface Route {
  /** The settings of the survey. Other settings would place the tasks differently. */
  readonly settings: ClusterSettings
  /** The hosts that are lost with those settings. */
  readonly surveyed: ReadonlyArray<string>
  readonly left: Array<string>
}

/**
 * The first runs of a property, each of which loses another host until the cluster has settled without it. Random
 * faults alone seldom keep one particular host away for so long.
 */
export class HostTour {
  readonly #options: TourOptions
  readonly #routes = new Map<string, Route>()
  /** The route of the latest draft. A filter draws until it accepts, so the latest draft is the one that runs. */
  #latest: Route | undefined
  #drafts = 0

  constructor(options: TourOptions) {
    this.#options = options
  }

  beginRun(): void {
    this.#latest?.left.shift()
    this.#latest = undefined
    this.#drafts = 0
  }

  /**
   * Puts the loss of the next host before a draft's steps, of which at most `room` are kept. The draft stays as it is
   * if no host is left, or these faults cannot lose one.
   */
  addLoss(
    random: Random,
    draft: Draft<ClusterSettings, ClusterAction>,
    { faults, maxWait_ms, room }: { faults: ReadonlyArray<FaultKind>; maxWait_ms: Millis; room: number },
  ): Draft<ClusterSettings, ClusterAction> {
    const allowed = losses.filter(([kind]) => faults.includes(kind))
    const refusals = this.#drafts++
    this.#latest = undefined
    const loss = refusals > 0 ? random.pick(allowed) : allowed[0]
    if (loss === undefined || refusals >= drafts_max) return draft

    const route = this.#routeFor(random, draft.settings)
    const attempt = refusals % draftsPerHost
    if (refusals > 0 && attempt === 0) route.left.push(...route.left.splice(0, 1))
    const [host] = route.left
    if (host === undefined) return draft
    this.#latest = route

    const { orchestrator, limit_ms = 0 } = this.#options
    const settleAfter_ms = Math.min(maxWait_ms, timeToDown(orchestrator, host))
    const span_ms = attempt < draftsPerHost / 2 ? Math.min(maxWait_ms, settling_ms_max + limit_ms) : settleAfter_ms
    const step = { action: { do: loss[1], host }, for_ms: span_ms, settleAfter_ms, wait_ms: span_ms }

    // A user's filter may count the steps of a kind, so a refused draft is followed by shorter ones.
    const shorter = attempt % 4 === 3 ? 0 : random.int(room + 1)
    const { atRest } = draft.settings
    return {
      settings: route.surveyed.includes(host)
        ? { ...route.settings, ...(atRest !== undefined && { atRest }) }
        : draft.settings,
      steps: [step, ...draft.steps.slice(0, refusals === 0 ? room : shorter)],
    }
  }

  /** The order of the losses: the hosts of single replicas, the leader, the other hosts with tasks, and the rest. */
  #routeFor(random: Random, settings: ClusterSettings): Route {
    const size = `${settings.managers} ${settings.workers} ${settings.writeEvery_ms}`
    const known = this.#routes.get(size)
    if (known) return known

    const { leader, services } = this.#options.survey(settings)
    const hosts = [...named("manager", settings.managers), ...named("worker", settings.workers)]
    const singles = services.filter((replicas) => new Set(replicas).size === 1).flat()
    const important = new Set([...singles, leader, ...random.shuffled(services.flat())])
    const surveyed = [...important].flatMap((name) => hosts.find((host) => host === name) ?? [])
    const left = [...new Set([...surveyed, ...random.shuffled(hosts)])]
    const route = { settings, surveyed: surveyed.slice(0, Math.max(surveyed_max, new Set(singles).size + 1)), left }
    this.#routes.set(size, route)
    return route
  }
}

/** The names of the hosts with this role. */
export const named = (role: string, length: number): Array<string> =>
  Array.from({ length }, (_, i) => `${role}${i + 1}`)

const names_max = 10

/** A list such as "worker1, worker2 or worker3". */
export function listHosts(hosts: ReadonlyArray<string>): string {
  const shown = hosts.length > names_max ? [...hosts.slice(0, names_max), `${hosts.length - names_max} more`] : hosts
  return new Intl.ListFormat("en-GB", { type: "disjunction" }).format(shown)
}

/** A sentence that names the hosts which no fault has hit, if there are any. */
export function describeSpared(hosts: ReadonlySet<string>, hit: ReadonlySet<string>): ReadonlyArray<string> {
  const spared = [...hosts].filter((host) => !hit.has(host))
  return spared.length > 0 ? [`No fault has hit ${listHosts(spared)}.`] : []
}
