import { fromRfc3339, type Instant, type Millis, minutes, seconds } from "../../../core/instant.ts"
import type { Service } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import type { SlotCondition } from "../../../scheduler/condition/slot.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { Convergence } from "../../cluster/convergence/convergence.ts"
import { mayElect, outageOf, quorumProblem } from "../../cluster/convergence/hosts.ts"
import { conditionOf } from "../../cluster/convergence/services.ts"
import { containerOf } from "../../cluster/convergence/tasks.ts"

/** The longest that a run waits for its cluster to settle. */
export const settling_ms_max: Millis = minutes(5)

/** The time between two looks. A look reads every node and service, which is too much to do after each event. */
export const settlingPoll_ms: Millis = 500

/** For how long a cluster that has not converged must show no new problem. */
const quiet_ms: Millis = seconds(10)

/**
 * Decides when a cluster has done all that it will do: it has converged, or nothing is under way and its problems stay
 * the same. So a task that waits for its data or for capacity is settled, and so is a crash loop.
 */
export class Settling {
  readonly #cluster: Cluster
  readonly #began: Instant
  /** The problems seen so far. A crash loop goes through the same ones again and again. */
  readonly #seen = new Set<string>()
  #changedAt: Instant

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.#began = cluster.now
    this.#changedAt = cluster.now
  }

  /** Whether the cluster has settled. Call it every `settlingPoll_ms`. */
  look(): boolean {
    const cluster = this.#cluster
    if (cluster.converged({ allowRollback: true })) return true

    const problems = Array.from(new Convergence(cluster.world).problems(), ({ text }) => text)
    const hasNews = problems.some((text) => !this.#seen.has(text))
    for (const text of problems) this.#seen.add(text)
    if (hasNews || this.#isUnderWay()) this.#changedAt = cluster.now
    // Without a problem, new tasks are still being watched.
    return problems.length > 0 && cluster.now - this.#changedAt >= quiet_ms
  }

  #isUnderWay(): boolean {
    const { world } = this.#cluster
    const leader = world.leader()
    // Without a quorum nothing happens, unless the managers that are left can elect a leader.
    if (leader?.manager === undefined || quorumProblem(world)) return mayElect(world)
    const { store } = leader.manager

    const isLossUnnoticed = world.hosts.some(
      (host) => store.get("nodes", host.nodeId)?.Status.State === "ready" && outageOf(world, leader, host),
    )
    return (
      isLossUnnoticed ||
      store.find("volumes", "state", "moving").length > 0 ||
      [...store.all("services")].some((service) => this.#isChanging(store, service))
    )
  }

  #isChanging(store: ClusterStore, service: Service): boolean {
    const { state, slots } = conditionOf(store, service)
    return state === "updating" || state === "rolling-back" || slots.some((slot) => this.#isUndecided(slot))
  }

  /** Whether a replica is starting, or its health check may yet stop it. Two failures in a row make a crash loop. */
  #isUndecided({ state, task, next, failures }: SlotCondition<Task>): boolean {
    if (failures.length >= 2 || next === undefined) return false
    if (state !== "running") return state === "starting" || state === "failing"

    const host = this.#cluster.world.host(task.NodeID ?? "")
    const container = host && containerOf(host, task)
    const last = container?.State.Health === "healthy" ? host?.engine.healthLog(container.Id).at(-1) : undefined
    return last !== undefined && (last.ExitCode !== 0 || fromRfc3339(last.Start) <= this.#began)
  }
}
