import { isCheck } from "../../core/model/check.ts"
import { complete } from "../../core/work.ts"
import { conditionInDeploy, type Look } from "../../nodes/manager/stacks/judge.ts"
import { supervisedRelease } from "../../nodes/manager/stacks/verdicts.ts"
import type { Deployed, ShownRelease } from "../../nodes/protocol/release.ts"
import { blamedTask, type ServiceCondition } from "../../scheduler/condition/condition.ts"
import * as api from "../api/index.ts"
import { type CliError, isCliError } from "../errors.ts"
import { poll } from "../poll.ts"
import type { Task } from "../types.ts"
import { CauseFeed } from "./causes.ts"
import type { Deadline, ReleaseCaller } from "./deadline.ts"
import type { OnReleaseEvent } from "./events.ts"
import { type DeployVerdict, exitCodes } from "./exit-codes.ts"
import { FallbackJudge } from "./fallback-judge.ts"
import { StackView, type ViewedService } from "./stack-view.ts"
import { WaitCauses } from "./wait-causes.ts"

/** How a wait has ended for one service. */
interface Outcome {
  readonly verdict: DeployVerdict
  readonly reason?: string | undefined
}

export interface Followed extends Outcome {
  readonly id: string
  readonly name: string
  /** The last failure that the cluster's history has of this deployment. */
  readonly cause: string | undefined
  readonly condition: ServiceCondition<Task> | undefined
  readonly isCheck: boolean
}

/**
 * How long to wait for the leader's verdict after the timeout. The leader has the same timeout, but started it later.
 */
const verdict_ms_max = 3_000

interface Watched {
  readonly id: string
  readonly name: string
  readonly causes: CauseFeed
  /** The service's condition, used only to show its progress and to explain its verdict. */
  condition?: ServiceCondition<Task>
  isCheck?: boolean
  isRetryShown?: boolean
  /** The verdict at the last poll. */
  verdict?: DeployVerdict | undefined
  reason?: string | undefined
}

const removed = { Verdict: "superseded", Reason: "it was removed" } as const

/** Asks the leader for its verdicts on a release, and reports the progress of the services. */
class StackWatch {
  readonly services: ReadonlyArray<Watched>
  /** The release at the last poll, if its outcome counts. */
  release: ShownRelease | undefined
  readonly #caller: ReleaseCaller
  readonly #deployed: Deployed
  readonly #options: FollowOptions
  readonly #emit: OnReleaseEvent
  readonly #view: StackView
  readonly #waiter: number
  readonly #waitCauses: WaitCauses
  #fallback: FallbackJudge | undefined

  constructor(caller: ReleaseCaller, deployed: Deployed, options: FollowOptions) {
    this.#caller = caller
    this.#deployed = deployed
    this.#options = options
    this.#emit = options.onEvent ?? (() => {})
    this.#view = new StackView(caller, options.stack)
    this.#waitCauses = new WaitCauses(caller, options.stack)
    this.#waiter = 1 + (Math.floor(caller.now()) % 1e8)
    this.services = deployed.Services.map(({ ID: id, Name: name }) => ({
      id,
      name,
      causes: new CauseFeed(caller.engine),
    }))
  }

  get isOver(): boolean {
    const { Outcome, WaitsFor = [] } = this.release ?? {}
    const verdicts = this.services.map(({ verdict }) => verdict)
    if (Outcome?.State !== "deploying") return Outcome?.Undo !== undefined || !verdicts.includes(undefined)
    // A command waits only for its own services.
    return WaitsFor.length > 0 && verdicts.every((verdict) => verdict && exitCodes[verdict] === 0)
  }

  /** Polls once. Each poll may revoke a verdict. */
  async look(): Promise<void> {
    const { Release: number = 0, Services } = this.#deployed
    const { stack, failsFast = false } = this.#options
    const query = { from: number, verdicts: number, waiter: this.#waiter, failsFast }
    const history = number > 0 ? await api.listReleases(this.#caller.engine, stack, { query }) : undefined
    const look = await this.#view.refresh(Services, history?.Index)
    this.release = history && supervisedRelease(history, number)

    // During an upgrade, any election can bring a leader of the other version.
    this.#fallback = history?.Verdicts ? undefined : (this.#fallback ?? new FallbackJudge(this.#caller, failsFast))
    const verdicts = history?.Verdicts ?? (await this.#fallback?.verdicts(this.#view, this.release, look))
    const byId = new Map(verdicts?.map((verdict) => [verdict.ID, verdict]))

    for (const watched of this.services) {
      const { Verdict, Reason } = byId.get(watched.id) ?? removed
      const viewed = this.#view.services.get(watched.id)
      if (viewed && Verdict !== "superseded") {
        watched.condition = complete(conditionInDeploy(viewed.service, viewed.tasks, look))
        watched.isCheck = isCheck(viewed.service.Spec)
        // A check shows no progress of tasks, because they may still be those of its last run.
        if (watched.isCheck && !Verdict) this.#reportWait(watched, Reason ?? "checking", true)
        if (!watched.isCheck && (!Verdict || Verdict !== watched.verdict))
          await this.#reportProgress(watched, viewed, look)
      }
      watched.verdict = Verdict
      watched.reason = Reason
    }
    for (const watched of this.services)
      if (watched.verdict) this.#emit({ type: "service-verdict", service: watched, verdict: watched.verdict })
    if (!this.isOver) await this.#reportCauses()
  }

  async #reportCauses(): Promise<void> {
    const awaited = this.services.flatMap(({ name, verdict }) => (verdict && exitCodes[verdict] === 0 ? [] : name))
    const report = await this.#waitCauses.read(({ Services }) => Services.some((name) => awaited.includes(name)))
    if (report !== "") this.#emit({ type: "wait-causes", report })
  }

  async #reportProgress(watched: Watched, { service, tasks }: ViewedService, { now }: Look): Promise<void> {
    const { name, condition, causes } = watched
    const [reason] = condition?.reasons ?? []
    if (reason?.type === "dependency") {
      const isRoutine = service.Hold?.For.every(
        ({ Condition, Problem }) => !Problem && Condition !== "earlier_run_stopped",
      )
      return this.#reportWait(watched, reason.message, isRoutine ?? false)
    }
    const wait = this.release?.WaitsFor?.find(({ Name }) => Name === name)
    if (wait?.Kind === "one-shot") return this.#reportWait(watched, wait.Reason, false)

    // A starting task has an error if its node holds the container back, or keeps it running although its health check
    // fails.
    const held = condition?.slots.find(({ next }) => next?.Status.State === "starting" && next.Status.Err)?.next
    if (held?.Status.Err) return this.#reportWait(watched, held.Status.Err, false)

    const events = await causes.read(service, reason ? tasks : [])
    if (events.length > 0) this.#emit({ type: "causes", causes: events })
    // Announce a retry only for a degraded service outside an update. A failed update is paused or rolled back, and a
    // task without a restart policy stays down.
    const isRetried = condition?.state === "degraded" && service.UpdateStatus === undefined
    if (isRetried && !watched.isRetryShown && events.some(({ Cause }) => Cause?.Type === "pull-failed")) {
      watched.isRetryShown = true
      this.#emit({ type: "pull-retried", name })
    }
    this.#emit({ type: "service-progress", service: watched, seen: { service, tasks, nodes: this.#view.nodes, now } })
  }

  #reportWait(service: Watched, reason: string, isRoutine: boolean): void {
    this.#emit({ type: "service-waits", service, reason, isRoutine })
  }
}

export interface FollowOptions {
  readonly stack: string
  readonly onEvent?: OnReleaseEvent | undefined
  /** Whether a service that is unlikely to recover fails before the timeout. */
  readonly failsFast?: boolean
}

export interface FollowedRelease {
  readonly followed: ReadonlyArray<Followed>
  readonly release: ShownRelease | undefined
}

/** Reports the progress of several services until all have an outcome at once. SIGINT stops waiting; the cluster continues. */
export async function follow(deadline: Deadline, deployed: Deployed, options: FollowOptions): Promise<FollowedRelease> {
  const { caller } = deadline
  const stack = new StackWatch(caller, deployed, options)
  /** Builds the result. `rest` is the outcome of the services that have none. */
  const end = (rest: Outcome): FollowedRelease => ({
    release: stack.release,
    followed: stack.services.map(({ id, name, verdict, reason, causes, condition, isCheck = false }) => ({
      id,
      name,
      isCheck,
      condition,
      cause: verdict || (condition && blamedTask(condition)) ? causes.latest : undefined,
      reason,
      ...(verdict ? { verdict } : rest),
    })),
  })

  let lateSince: number | undefined
  const look = async (): Promise<FollowedRelease | undefined> => {
    if (deadline.isInterrupted) return end({ verdict: "interrupted" })
    await stack.look()
    const now = caller.now()
    if (deadline.isOver && !deadline.isInterrupted) lateSince ??= now
    const grace_ms = stack.release?.Outcome?.State === "deploying" ? verdict_ms_max : 0
    const isLate = lateSince !== undefined && now - lateSince >= grace_ms
    return stack.isOver || isLate ? end({ verdict: "timed out" }) : undefined
  }

  // The release continues without its client, so every error is retried: there may be an election, or another manager.
  const isLost = (error: unknown): error is CliError => isCliError(error) && !deadline.isOver
  return poll(caller, look, { isLost }).catch((error: unknown) => {
    if (!isCliError(error)) throw error
    if (deadline.isInterrupted) return end({ verdict: "interrupted" })
    for (const watched of stack.services) if (watched.verdict === "converged") watched.verdict = undefined
    return end({ verdict: "unknown", reason: error.message })
  })
}
