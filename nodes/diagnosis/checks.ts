import { type CheckResult, checkKindOf, type FailureRate } from "../../core/model/check.ts"
import { isStopped } from "../../core/model/lifecycle.ts"
import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { Task } from "../../core/model/task.ts"
import type { Work } from "../../core/work.ts"
import { checkStateOf } from "../../scheduler/condition/check.ts"
import { conditionIn } from "../../scheduler/condition/in-store.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"
import { releasesOf } from "../manager/stacks/records.ts"
import type { Problem } from "../protocol/problem.ts"
import { callsOf } from "./calls.ts"
import { about, type ClusterFacts, ofService } from "./facts.ts"
import { weaknessOf } from "./health-check.ts"
import { describeEnd, incidentOf } from "./task-end.ts"
import { lastPassOf, witnessesOf } from "./witnesses.ts"

/** The user's checks that fail. They show that something is wrong, but not what, so they come with no command. */
export function* checkProblems(facts: ClusterFacts): Work<ReadonlyArray<Problem>> {
  const { reader, now } = facts
  const problems: Array<Problem> = []
  for (const service of reader.all("services")) {
    yield
    const kind = checkKindOf(service.Spec)
    if (kind === undefined || isStopped(service.Spec)) continue

    const check = checkStateOf(service, yield* conditionIn(reader, service, now))
    if (check.state === "failing") problems.push(failingCheck(facts, service, check.task, check.result))
    if (check.state === "passed" && check.rate) problems.push(unsteadyCheck(facts, service, check.rate))
    // A watching check that crashes is a failing service like any other.
    if (check.state === "failed" && kind === "script" && check.task)
      problems.push(failedScript(facts, service, check.task))
  }
  return problems
}

function failingCheck(
  facts: ClusterFacts,
  service: Service,
  task: Task,
  { Reason, Output = [] }: CheckResult,
): Problem {
  // A single line of output is already part of the cause.
  const output = Output.length > 1 ? Output.map((line) => `output: ${line}`) : []
  return {
    ...about("check", ofService(service)),
    Cause: `the check ${service.Spec.Name} fails${Reason ? `: ${Reason}` : ""}`,
    Evidence: [...output, ...weakHealthChecks(facts, service), `it runs on ${hostOf(facts.reader, task.NodeID)}`],
    Witnesses: witnessesOf(facts.reader, service, lastPassOf(service, task)),
    Advice: adviceFor(facts, service),
  }
}

/** The evidence about the services that a check calls, and that count as healthy even if they answer with errors. */
function weakHealthChecks({ reader }: ClusterFacts, check: Service): ReadonlyArray<string> {
  return [...new Set(callsOf(reader, check).map(({ service }) => service))].flatMap(({ Spec }) => {
    const weakness = weaknessOf(Spec.TaskTemplate)
    return weakness ? `it calls ${Spec.Name}: ${weakness}` : []
  })
}

function unsteadyCheck(facts: ClusterFacts, service: Service, { Failed, Runs, Reason, Since }: FailureRate): Problem {
  return {
    ...about("check", ofService(service), "unsteady"),
    Level: "warning",
    Cause: `the check ${service.Spec.Name} often fails (${Failed} of ${Runs} runs): ${Reason}`,
    Witnesses: witnessesOf(facts.reader, service, Since),
    Advice: "look for a single broken replica or an overloaded service",
  }
}

function failedScript(facts: ClusterFacts, service: Service, task: Task): Problem {
  const incident = incidentOf(facts.reader, task)
  const end = describeEnd(facts.reader, service, incident, task)
  return {
    ...about("check", ofService(service)),
    ...end,
    Cause: `the check ${service.Spec.Name} has failed: ${end.Cause}`,
    // Only a script that has exited gets the advice for checks. After any other end, it says nothing of the other
    // services.
    ...(incident.Type === "exit" && { Advice: adviceFor(facts, service) }),
  }
}

function adviceFor({ reader }: ClusterFacts, { Spec }: Service): string {
  const last = releasesOf(reader, stackNameOf(Spec) ?? "").at(-1)?.Release
  const advice = "repair what it tests. If the check itself is wrong, correct it and deploy again"
  const failsAfterRollback = last?.Restores && last.Outcome?.Failures?.some(({ Name }) => Name === Spec.Name)
  return failsAfterRollback ? `it fails after a rollback too, so the release may not be the cause: ${advice}` : advice
}
