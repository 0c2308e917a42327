import * as Result from "effect/Result"
import { deadlineExceeded } from "../../../../core/errors.ts"
import { type Instant, seconds } from "../../../../core/instant.ts"
import { quorumProblem } from "../../../cluster/convergence/hosts.ts"
import { goodConditions } from "../../../network/conditions.ts"
import type { Host } from "../../../world/host.ts"
import type { World } from "../../../world/world.ts"
import type { Checker, ObservedEngines, Reply } from "../observation.ts"

/** How long a manager must have had a working leader: enough to forward a request several times. */
const steady_ms_min = seconds(10)

/** Checks that no request times out at a manager that has long been in touch with one working leader. */
export class RequestsAnswered implements Checker {
  readonly name = "requests are answered"
  readonly #world: World
  /** By host: since when a working leader has been able to commit its requests. */
  #steadySince = new Map<string, Instant>()
  /** The leader's log at the last sample. */
  #log = { term: 0, lastIndex: 0 }

  constructor(world: World) {
    this.#world = world
  }

  engines({ at }: ObservedEngines): undefined {
    const leader = this.#world.leader()
    const { term = 0, lastIndex = 0, commit = 0 } = leader?.manager?.status() ?? {}
    // A write to a slow disk can outlast the fault.
    const keepsUp = term === this.#log.term && commit >= this.#log.lastIndex
    this.#log = { term, lastIndex }

    const served = leader && keepsUp ? servedBy(this.#world, leader) : []
    this.#steadySince = new Map(served.map(({ name }) => [name, this.#steadySince.get(name) ?? at]))
  }

  replied({ at, host, answer }: Reply): string | undefined {
    if (Result.isSuccess(answer) || answer.failure.message !== deadlineExceeded.message) return undefined
    const steady_ms = at - (this.#steadySince.get(host) ?? at)
    if (steady_ms < steady_ms_min) return undefined
    return `a request to ${host} has timed out, although it has had a working leader for ${Math.floor(steady_ms / 1_000)} s`
  }
}

/** The managers whose requests this leader can answer now. While any manager or link between them is slow, there is none. */
function servedBy(world: World, leader: Host): ReadonlyArray<Host> {
  const { network } = world
  const managers = world.managers.filter(({ running }) => running)
  const isSlow = ({ name, conditions }: Host): boolean =>
    conditions.work_us > 0 || conditions.diskReport !== undefined || !managers.every((to) => isGoodLink(name, to.name))

  function isGoodLink(from: string, to: string): boolean {
    const { loss, delay, latency_ms_max } = network.linkConditions(from, to)
    return loss === 0 && delay === 0 && latency_ms_max <= goodConditions.latency_ms_max
  }

  if (!network.messageFaults.isEmpty || managers.some(isSlow) || quorumProblem(world) !== undefined) return []
  return managers.filter(
    ({ name, manager, conditions }) =>
      manager?.softState.leader === leader.manager?.raftId &&
      !conditions.isFrozen &&
      (name === leader.name || (network.connected(name, leader.name) && network.connected(leader.name, name))),
  )
}
