import { complete } from "../../core/work.ts"
import { Judge, type Look } from "../../nodes/manager/stacks/judge.ts"
import { verdictsOn } from "../../nodes/manager/stacks/verdicts.ts"
import type { ServiceVerdict, ShownRelease } from "../../nodes/protocol/release.ts"
import * as api from "../api/index.ts"
import type { Task } from "../types.ts"
import type { ReleaseCaller } from "./deadline.ts"
import { type StackView, unlessNotFound } from "./stack-view.ts"

/** Applies the leader's rules where no leader gives verdicts: in Docker's swarm and without a release. */
export class FallbackJudge {
  readonly #caller: ReleaseCaller
  readonly #failsFast: boolean
  readonly #judges = new Map<string, Judge<Task>>()
  readonly #confirmed = new Set<string>()

  constructor(caller: ReleaseCaller, failsFast: boolean) {
    this.#caller = caller
    this.#failsFast = failsFast
  }

  async verdicts(view: StackView, release: ShownRelease | undefined, look: Look): Promise<Array<ServiceVerdict>> {
    const judgeOf = (id: string): Judge<Task> => Judge.of(this.#judges, id, this.#failsFast)
    const verdicts: Array<ServiceVerdict> = []
    for (const verdict of complete(verdictsOn([...view.services.values()], release, judgeOf, look))) {
      const isInDoubt = verdict.Verdict === "completed" && !view.services.get(verdict.ID)?.service.JobStatus
      verdicts.push(isInDoubt && !this.#confirmed.has(verdict.ID) ? await this.#confirm(verdict) : verdict)
    }
    return verdicts
  }

  /**
   * Confirms that a service has completed. The Engine API does not show that a health check or a reboot made a task
   * exit with 0, but Drydock's managers know it.
   */
  async #confirm(completed: ServiceVerdict): Promise<ServiceVerdict> {
    const { ID } = completed
    const why = await api.explainState(this.#caller.engine, ID).catch(unlessNotFound)
    if (why?.Statements[0]?.State === "down")
      return { ID, Verdict: "failed", Reason: "it was stopped and is not restarted" }
    this.#confirmed.add(ID)
    return completed
  }
}
