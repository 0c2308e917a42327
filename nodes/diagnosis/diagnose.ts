import { naturalCompare } from "../../core/go/natural-order.ts"
import type { Work } from "../../core/work.ts"
import { type Problem, problemKinds, type RepairAction } from "../protocol/problem.ts"
import { assertionProblems } from "./assertions.ts"
import { checkProblems } from "./checks.ts"
import { closedPortProblems } from "./closed-ports.ts"
import { killedProcesses, repeatedCrashes, withKilledProcesses } from "./crashes.ts"
import { crowdedReplicas } from "./crowded.ts"
import { depthOf, withDependencies } from "./dependencies.ts"
import { ExpectedCapacity } from "./expected-capacity.ts"
import { type ClusterFacts, type Consequence, isProblem, type ProblemOrConsequence } from "./facts.ts"
import { dataProblems, secondServers } from "./folders.ts"
import { withLastingOutages } from "./lasting-outages.ts"
import { managersProblem } from "./managers.ts"
import { networkProblems } from "./network.ts"
import { nodeProblems } from "./nodes.ts"
import { isOutage } from "./outages.ts"
import { releaseProblems } from "./releases.ts"
import { examineService, revivedContainers, sparedReplicas } from "./services.ts"
import { afterSkippedJob, skippedJobProblems } from "./skipped-jobs.ts"
import { dataOnLostNodes, splitGroups, volumeProblems } from "./volumes.ts"

/**
 * What is wrong with a cluster, root causes first. Every view of problems shows this list. It is empty while tasks
 * merely start, move or are updated, unless that keeps a service down for long.
 */
export function* diagnose(facts: ClusterFacts): Work<ReadonlyArray<Problem>> {
  const capacity = new ExpectedCapacity(facts.reader)
  const findings: Array<ProblemOrConsequence> = [...dataOnLostNodes(facts)]
  const ofContainers: Array<Problem> = []
  for (const service of facts.reader.all("services")) {
    findings.push(...(yield* examineService(facts, capacity, service)))
    ofContainers.push(...(yield* revivedContainers(facts, service)), ...(yield* sparedReplicas(facts, service)))
    ofContainers.push(...secondServers(facts, service))
    ofContainers.push(...dataProblems(facts, service), ...(yield* killedProcesses(facts, service)))
    yield
  }

  const consequences = findings.filter((finding): finding is Consequence => !isProblem(finding))
  const managers = managersProblem(facts)
  const ofObjects = yield* withDependencies(facts, [
    ...(yield* nodeProblems(facts, consequences, managers?.Nodes ?? [])),
    ...(yield* networkProblems(facts)),
    ...(yield* volumeProblems(facts)),
    ...merged(findings.filter(isProblem)),
    ...(yield* checkProblems(facts)).map((check) => withKilledProcesses(check, ofContainers)),
  ])
  const skipped = yield* skippedJobProblems(facts, ofObjects)
  const explained = [
    ...(managers ? [managers] : []),
    ...ofObjects.map((problem) => afterSkippedJob(problem, skipped)),
    ...skipped,
    ...(yield* releaseProblems(facts, ofObjects)),
    ...(yield* splitGroups(facts)),
    ...(yield* crowdedReplicas(facts)),
    ...ofContainers,
    ...closedPortProblems(facts),
    ...assertionProblems(facts),
    ...(yield* repeatedCrashes(facts, ofObjects)),
  ]
  const problems = (yield* withLastingOutages(facts, explained)).toSorted(worstFirst(facts))

  if (facts.listed) return problems.map(withoutRepair)
  if (managers?.Level !== "failure") return problems
  // Repairs that need a quorum are dropped, because nothing can be written, and the store may be out of date.
  return problems.map((problem) => (needsQuorum(problem.Repair?.Action) ? withoutRepair(problem) : problem))
}

/** Merges problems with the same ID. Several services can wait for one volume, or for one drained node. */
function merged(problems: ReadonlyArray<Problem>): ReadonlyArray<Problem> {
  const byId = new Map<string, Problem>()
  for (const problem of problems) {
    const first = byId.get(problem.ID) ?? problem
    byId.set(problem.ID, { ...first, Services: [...new Set([...first.Services, ...problem.Services])] })
  }
  return [...byId.values()]
}

/**
 * A problem's rank, where lower is more urgent. A lost node whose tasks all run elsewhere causes nothing, so it is less
 * urgent than a service that is down.
 */
function rankOf({ Kind, Level, Services }: Problem): number {
  const rank = Kind === "node" && Services.length === 0 ? problemKinds.length : problemKinds.indexOf(Kind)
  return Level === "warning" ? rank + problemKinds.length + 1 : rank
}

const worstFirst =
  ({ reader }: ClusterFacts) =>
  (a: Problem, b: Problem): number =>
    rankOf(a) - rankOf(b) ||
    Number(isOutage(b)) - Number(isOutage(a)) ||
    (a.Kind === "dependency" ? depthOf(reader, a.Subject.Name) - depthOf(reader, b.Subject.Name) : 0) ||
    b.Services.length - a.Services.length ||
    naturalCompare(a.Subject.Name, b.Subject.Name)

const needsQuorum = (action: RepairAction | undefined): boolean =>
  action !== undefined && !["start-hosts", "start-engine", "reconnect-hosts"].includes(action.Type)

const withoutRepair = ({ Repair: _, ...problem }: Problem): Problem => problem
