import type { Instant, Millis } from "../../../core/instant.ts"
import type { Service } from "../../../core/model/service.ts"
import { type ReleaseRecord, stackNameOf } from "../../../core/model/stack.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import { guardedServices } from "../../../nodes/manager/stacks/outcomes.ts"
import { releasesOf } from "../../../nodes/manager/stacks/records.ts"
import { knownCutImport } from "../../../scheduler/data/first-imports.ts"
import { warningText } from "../../../scheduler/folders/advice.ts"
import { showVolume } from "../../../scheduler/volumes/view.ts"
import type { World } from "../../world/world.ts"
import { Aftermath } from "./aftermath.ts"
import { disagreements, quorumProblem } from "./hosts.ts"
import type { Problem } from "./problem.ts"
import { isOneOffAtWork, serviceProblem, verifiedAt, wasRolledBack } from "./services.ts"

/** Virtual time between two checks. A check looks at every node, which is too much to do after each event. */
const poll_ms = 100

export type ConvergenceResult =
  /** The cluster has converged. `reachedAt` is when the state began that then stayed stable. */
  | { readonly outcome: "converged"; readonly reachedAt: Instant }
  | { readonly outcome: "failed" | "timed out"; readonly problems: ReadonlyArray<Problem> }

const updateKey = ({ ID, UpdateStatus }: Service): string => `${ID} ${UpdateStatus?.StartedAt}`

const releaseKey = ({ ID, CreatedAt }: ReleaseRecord): string => `${ID} ${CreatedAt}`

function importProblem(store: ClusterStore, service: Service): Problem | undefined {
  const cut = knownCutImport(store, service)
  return cut && { text: warningText(cut), service, isFinal: true }
}

/** Decides whether a simulated cluster runs what its services ask for. */
export class Convergence {
  readonly aftermath: Aftermath
  readonly #world: World
  /**
   * The keys of the rollbacks that a wait has already reported. Each fails one wait, as it fails one `stack deploy`.
   */
  readonly #reported = new Set<string>()
  #verified: { readonly store: ClusterStore; readonly index: number; readonly at: Instant } | undefined

  constructor(world: World) {
    this.#world = world
    this.aftermath = new Aftermath(world)
  }

  /**
   * Whether the managers agree with the hosts, all tasks have been running for their monitoring period, and no one-off
   * container is at work. Without `allowRollback`, a new rollback makes it false.
   */
  holds(allowRollback: boolean): boolean {
    if (!this.problems().next().done || this.#verifiedAt() > this.#world.now || !this.aftermath.isOver) return false
    if (this.#oneOffs().length > 0) return false
    return allowRollback || this.#newRollbacks().length + this.#newlyUndone().length === 0
  }

  /**
   * Yields the spans of time that the caller must let pass, until the cluster has converged or cannot. `within` does
   * not limit the time for which good tasks are watched.
   */
  *wait(within: Millis, allowRollback: boolean): Generator<Millis, ConvergenceResult> {
    const { queue } = this.#world
    const deadline = queue.now + within
    let reachedAt: Instant | undefined
    let verified: Instant | undefined
    let lastProblems: ReadonlyArray<Problem> = [{ text: "tasks keep being replaced" }]
    for (;;) {
      const isEarly = queue.now + poll_ms < deadline
      const problems = [
        ...(isEarly ? this.#someProblems() : this.problems()),
        ...(queue.now < deadline ? this.#oneOffs() : []),
      ]
      if (problems.length === 0) {
        const at = this.#verifiedAt()
        // A task that was replaced between two checks starts the verification again.
        if (at !== verified) reachedAt = queue.now
        verified = at
        reachedAt ??= queue.now
        if (reachedAt > deadline) return { outcome: "timed out", problems: lastProblems }
        if (at <= queue.now && this.aftermath.isOver) return this.#finish(reachedAt, allowRollback)
        yield at > queue.now ? Math.min(poll_ms, at - queue.now) : poll_ms
        continue
      }
      reachedAt = undefined
      lastProblems = problems
      const final = problems.filter(({ isFinal }) => isFinal)
      if (final.length > 0) return { outcome: "failed", problems: final }
      if (queue.now >= deadline) return { outcome: "timed out", problems }
      yield Math.min(poll_ms, deadline - queue.now)
    }
  }

  #finish(reachedAt: Instant, allowRollback: boolean): ConvergenceResult {
    const problems: Array<Problem> = []
    for (const service of this.#newRollbacks()) {
      this.#reported.add(updateKey(service))
      problems.push({ text: `${service.Spec.Name}: its update failed and was rolled back`, service })
    }
    for (const record of this.#newlyUndone()) {
      const { Stack, Release } = record
      this.#reported.add(releaseKey(record))
      problems.push({ text: `release ${Release.Undoes} of ${Stack} failed and was rolled back` })
    }
    return problems.length === 0 || allowRollback
      ? { outcome: "converged", reachedAt }
      : { outcome: "failed", problems }
  }

  #newRollbacks(): ReadonlyArray<Service> {
    const services = [...(this.#world.bestStore()?.all("services") ?? [])]
    return services.filter((service) => wasRolledBack(service) && !this.#reported.has(updateKey(service)))
  }

  /** The automatic rollbacks that are the latest release of their stack, and were not reported yet. */
  #newlyUndone(): ReadonlyArray<ReleaseRecord> {
    const store = this.#world.bestStore()
    if (store === undefined) return []
    const isLast = ({ ID, Stack }: ReleaseRecord): boolean => releasesOf(store, Stack).at(-1)?.ID === ID
    return [...store.all("releases")].filter(
      (record) => record.Release.Undoes && isLast(record) && !this.#reported.has(releaseKey(record)),
    )
  }

  /** What keeps the cluster from having converged now. */
  *problems(): Generator<Problem> {
    yield* this.#problemsInStore()
    if (quorumProblem(this.#world) === undefined) yield* this.#disagreements()
  }

  /** Enough of the problems to decide whether to go on waiting. No problem of a host is final. */
  #someProblems(): ReadonlyArray<Problem> {
    const problems = [...this.#problemsInStore()]
    if (problems.length > 0) return problems
    const [first] = this.#disagreements()
    return first ? [first] : []
  }

  #disagreements(): Iterable<Problem> {
    const leader = this.#world.leader()
    return leader?.manager ? disagreements(this.#world, leader, leader.manager.store) : []
  }

  *#problemsInStore(): Generator<Problem> {
    const world = this.#world
    const leader = world.leader()
    const noQuorum = quorumProblem(world)
    // Without a quorum the store is out of date, and nothing else can be judged.
    if (noQuorum !== undefined || leader?.manager === undefined) {
      yield noQuorum ?? { text: "no manager leads" }
      return
    }
    const { store } = leader.manager
    if (store.count("nodes") === 0) yield { text: "the swarm has no nodes yet" }
    const checking = new Set<string>()
    for (const { Stack, Release, Trial } of store.all("releases")) {
      if (Release.Outcome?.Undo?.State === "pending") yield { text: `${Stack} is about to be rolled back` }
      const isOpen = Release.Outcome?.State === "deploying" && releasesOf(store, Stack).at(-1)?.Release === Release
      if (!isOpen || Trial.Checks === undefined) continue
      for (const { Name } of Trial.Checks) checking.add(Name)
      yield { text: `release ${Release.Number} of ${Stack} has not passed its checks yet` }
    }
    for (const service of store.all("services")) {
      const problem = serviceProblem(store, service) ?? importProblem(store, service)
      if (problem === undefined) continue
      const mayBeUndone = problem.isFinal && guardedServices(store, stackNameOf(service.Spec) ?? "").length > 0
      // A check may still show the result of its last run.
      yield mayBeUndone || checking.has(service.Spec.Name) ? { ...problem, isFinal: false } : problem
    }
    for (const record of store.find("volumes", "state", "moving"))
      yield { text: `volume ${record.ID}: ${showVolume(store, record).Status}` }
  }

  /**
   * The containers of `compose run -d` that have not ended. A test may go on to check what one has done, so it is
   * awaited. But it may also be a server, so it fails no wait.
   */
  #oneOffs(): ReadonlyArray<Problem> {
    const store = this.#world.bestStore()
    const atWork = store ? [...store.all("services")].filter((service) => isOneOffAtWork(store, service)) : []
    return atWork.map((service) => ({ text: `${service.Spec.Name} has not ended`, service }))
  }

  #verifiedAt(): Instant {
    const store = this.#world.bestStore()
    if (store === undefined) return 0
    if (this.#verified?.store === store && this.#verified.index === store.index) return this.#verified.at
    let latest = 0
    for (const service of store.all("services")) latest = Math.max(latest, verifiedAt(this.#world, store, service))
    this.#verified = { store, index: store.index, at: latest }
    return latest
  }
}
