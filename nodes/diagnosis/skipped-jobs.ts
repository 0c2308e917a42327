import { isCheck } from "../../core/model/check.ts"
import { rollbackLabel } from "../../core/model/labels/rollback-label.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Work } from "../../core/work.ts"
import { type IsWritten, outputsOf } from "../../scheduler/data/job-outputs.ts"
import { isRunSkipped } from "../../scheduler/dependencies/run-once.ts"
import { dataOfPath } from "../../scheduler/volumes/project-files/mounts.ts"
import { releasesOf } from "../manager/stacks/records.ts"
import { choiceFor } from "../manager/stacks/rollback-jobs.ts"
import type { Problem } from "../protocol/problem.ts"
import { about, type ClusterFacts, ofService } from "./facts.ts"

/**
 * The problems of jobs that a rollback has skipped, and that have no label `drydock.rollback`. A job is reported if a
 * service reads its output, and such a service or a check fails.
 */
export function* skippedJobProblems(
  { reader }: ClusterFacts,
  known: ReadonlyArray<Problem>,
): Work<ReadonlyArray<Problem>> {
  const failing = known
    .filter(({ Kind, Level }) => Level === "failure" && ["task", "dependency", "check"].includes(Kind))
    .map(({ Subject }) => Subject.Name)
  const isWritten: IsWritten = (path) => dataOfPath(reader, path) !== undefined

  const problems: Array<Problem> = []
  for (const job of reader.all("services")) {
    yield
    if (!job.JobStatus || !isRunSkipped(reader, job)) continue
    const stack = stackNameOf(job.Spec) ?? ""
    const releases = releasesOf(reader, stack)
    const rollback = releases.findLastIndex(({ Release }) => Release.Restores !== undefined)
    if (choiceFor(job.Spec, releases[rollback - 1]?.Services ?? []) !== undefined) continue

    const specs = reader.find("services", "stack", stack).map(({ Spec }) => Spec)
    const outputs = outputsOf(job.Spec, specs, isWritten)
    const readers = specs.filter((spec) =>
      outputsOf(job.Spec, [spec], isWritten).some((name) => outputs.includes(name)),
    )
    const victims = specs.filter((spec) => failing.includes(spec.Name) && (readers.includes(spec) || isCheck(spec)))
    if (readers.length > 0 && victims.length > 0)
      problems.push(skippedJob(job, outputs, namesOf(readers), namesOf(victims)))
  }
  return problems
}

/** A crash that points to a skipped job, if there is one. A rolled-back program has worked before, and is not to blame. */
export function afterSkippedJob(problem: Problem, skipped: ReadonlyArray<Problem>): Problem {
  const job = skipped.find(({ Services }) => Services.includes(problem.Subject.Name))?.SkippedJob
  if (job === undefined || problem.Kind !== "task" || problem.CrashedTask === undefined || problem.Repair)
    return problem
  return { ...problem, Advice: `see whether the cause is the job ${job}, which a rollback has skipped` }
}

const namesOf = (specs: ReadonlyArray<ServiceSpec>): ReadonlyArray<string> => specs.map(({ Name }) => Name)

/**
 * The problem of a skipped job. The job may be a dump, which another run would overwrite, so the problem comes with no
 * repair.
 */
function skippedJob(
  job: Service,
  outputs: ReadonlyArray<string>,
  readers: ReadonlyArray<string>,
  victims: ReadonlyArray<string>,
): Problem {
  const { Name } = job.Spec
  const force = (name: string): string => `'drydock service update --force ${shellWord(name)}'`
  return {
    ...about("dependency", ofService(job), "skipped"),
    Services: victims,
    SkippedJob: Name,
    Cause: `a rollback has skipped the job ${Name}, whose output is read by ${readers.join(", ")}`,
    Evidence: [`what the undone release wrote is still in ${outputs.join(", ")}`],
    Advice: `if the job may overwrite that, run only it with ${force(Name)}. If the failure stays, run ${readers.map(force).join(". Then run ")}. Then, for later rollbacks, add "${rollbackLabel}: rerun" to the job's deploy.labels`,
  }
}
