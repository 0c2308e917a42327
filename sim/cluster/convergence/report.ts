import type { Service } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import { shownLine } from "../../../core/shown-text.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { stateOf } from "../../../nodes/manager/history/why-task.ts"
import { sentence } from "../../../nodes/protocol/history.ts"
import { adviceLines, evidenceOf } from "../../../nodes/protocol/problem.ts"
import { hasEndedByItself } from "../../../scheduler/condition/slot.ts"
import { runsOnce } from "../../../scheduler/dependencies/run-once.ts"
import { isDesiredRunning, latestOf } from "../../../scheduler/tasks.ts"
import type { World } from "../../world/world.ts"
import { placeholdersOf, serviceNameOf } from "../placeholders.ts"
import { problemsOf } from "../problems.ts"
import type { Problem } from "./problem.ts"
import { lastFailedCheck, taskLabel } from "./tasks.ts"

/** One entry for each thing that a wait has missed, with the diagnosis of it, and then the cluster's other problems. */
export function reportOf(world: World, missed: ReadonlyArray<Problem>): ReadonlyArray<string> {
  const store = world.bestStore()
  const diagnosis = problemsOf(world, store)
  const untold = new Set(diagnosis)

  // A test has no shell, so commands are left out.
  const entry = (line: string, problem: (typeof diagnosis)[number]): string => {
    const details = untold.delete(problem) ? [...evidenceOf(problem), ...adviceLines({ Advice: problem.Advice })] : []
    return [line, ...details].map(shownLine).join("\n  ")
  }

  const entries = missed.map(({ text, service }) => {
    const problem = diagnosis.find(({ Services, Cause }) =>
      service ? Services.includes(service.Spec.Name) : Cause === text,
    )
    if (problem) return entry(service ? `${text}; ${problem.Cause}` : text, problem)
    const task = service && store && (endlessJob(world, store, service) ?? awaitedTask(world, store, service))
    return task ? `${text}; ${shownLine(task)}` : text
  })
  const others = [...untold].map((problem) => entry(problem.Cause, problem))
  return [...entries, ...others, ...Array.from(world.leftData.values(), shownLine)]
}

/** Explains a job that never ends because it runs a placeholder. That never exits, although the real program may. */
function endlessJob(world: World, store: Reader, service: Service): string | undefined {
  if (!service.JobStatus && !runsOnce(store, service)) return undefined
  const found = placeholdersOf(world, (container) => serviceNameOf(container) === service.Spec.Name).find(
    ({ kind }) => kind === "program",
  )
  return found && `the simulation cannot judge this job (${found.reason}). In the test, give it the entrypoint "true"`
}

/**
 * Describes the task that a service waits for, if the diagnosis has found nothing: the one that is not up, or the last
 * one that has ended.
 */
function awaitedTask(world: World, store: Reader, { ID }: Service): string | undefined {
  const tasks = store.find("tasks", "service", ID)
  const isAwaited = (task: Task): boolean =>
    isDesiredRunning(task) && task.Status.State !== "running" && !hasEndedByItself(task)
  const task = tasks.find(isAwaited) ?? latestOf(tasks.filter(hasEndedByItself))
  if (task === undefined) return undefined

  // Managers learn of a failing check only after its last retry.
  const host = world.host(task.NodeID ?? "")
  const check = host && lastFailedCheck(host, task)
  return check ? `${taskLabel(store, task)} on ${host.name} ${check}` : sentence(stateOf(store, task))
}
