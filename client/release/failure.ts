import { shownLine } from "../../core/shown-text.ts"
import { sentence, type Why } from "../../nodes/protocol/history.ts"
import { detailsOf, type Problem } from "../../nodes/protocol/problem.ts"
import { blamedTask } from "../../scheduler/condition/condition.ts"
import * as api from "../api/index.ts"
import { ifAnswered } from "../errors.ts"
import type { ReleaseCaller } from "./deadline.ts"
import type { Followed } from "./follow.ts"
import { bodyOf, indented, logOf } from "./problem-report.ts"

/** Explains why a service failed: its problems, each with its evidence, its last log lines and what to do. */
export async function explain(caller: ReleaseCaller, followed: Followed): Promise<string> {
  const { id, name, verdict, condition } = followed
  const head = (reason: string | undefined): string =>
    `${name}: ${verdict}${reason === undefined ? "" : `: ${shownLine(reason)}`}\n`
  // A service that waits for another has no failure of its own.
  const [reason] = condition?.reasons ?? []
  if (reason?.type === "dependency") return head(reason.message)

  const why = await ifAnswered(api.explainState(caller.engine, id))
  const [first, ...others] = why?.Problems ?? (await diagnoseHere(caller, followed))
  if (first === undefined) {
    // The service is only slow, has recovered, or was removed by the rollback.
    // A check that has run out of time has not ended, but its log shows how far it has got.
    const task = condition && (blamedTask(condition) ?? (followed.isCheck ? condition.slots[0]?.task : undefined))
    const cause = followed.cause ?? (verdict === "timed out" ? slowTask(why) : undefined)
    return head(cause ?? followed.reason) + (await logOf(caller, task?.NodeID ? task.ID : undefined))
  }

  // The problem of a check already states the reason.
  let text = head(first.Kind === "check" ? undefined : followed.reason)
  // The rollbacks of the service and of its release describe the same crash.
  for (const problem of [first, ...others.filter(({ Kind }) => Kind !== "release")])
    text += `${shownLine(problem.Cause)}\n${await bodyOf(caller, problem)}`
  return text
}

/** Describes the skipped jobs that may be why a rollback has not repaired its stack. */
export async function explainSkippedJobs(caller: ReleaseCaller, stack: string): Promise<string> {
  const problems = (await ifAnswered(api.explainState(caller.engine, stack)))?.Problems ?? []
  return problems
    .filter(({ SkippedJob }) => SkippedJob !== undefined)
    .map((problem) => `${shownLine(problem.Cause)}\n${indented(detailsOf(problem))}`)
    .join("")
}

/** Diagnoses a service in the client, for Docker's swarm. */
async function diagnoseHere(caller: ReleaseCaller, { id, name }: Followed): Promise<ReadonlyArray<Problem>> {
  const { engine } = caller
  const { problemsInLists } = await import("../problems/listed.ts")
  const service = await ifAnswered(api.inspectService(engine, id))
  if (service === undefined) return []

  // The tasks of other services matter too, because they hold ports and memory.
  const [nodes, all, tasks, current] = await Promise.all([
    api.listNodes(engine),
    api.listServices(engine),
    api.listTasks(engine),
    api.listTasks(engine, {
      filters: [
        ["_up-to-date", "true"],
        ["service", id],
      ],
    }),
  ])
  const ids = new Set(current.map(({ ID }) => ID))
  const services = [service, ...all.filter(({ ID }) => ID !== id)]
  // The client's clock may differ from the cluster's, and what counts is the time of this change.
  const problems = problemsInLists({ nodes, services, tasks }, Date.parse(service.UpdatedAt), ({ ID }) => ids.has(ID))
  return problems.filter(({ Services }) => Services.includes(name))
}

function slowTask(why: Why | undefined): string | undefined {
  const state = why?.Statements.find(({ Depth, At }) => Depth === 1 && At === undefined)
  return state && sentence(state)
}
