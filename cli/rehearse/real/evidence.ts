// Collects evidence of why a project does not work.

import * as api from "../../../client/api/index.ts"
import { ifAnswered } from "../../../client/errors.ts"
import { quoteLog } from "../../../client/problems/last-lines.ts"
import { stackFilter } from "../../../client/release/namespace.ts"
import type { Service, Task } from "../../../client/types.ts"
import type { Instant } from "../../../core/instant.ts"
import { isCheck } from "../../../core/model/check.ts"
import { descope, scope } from "../../../core/model/stack.ts"
import { isTerminal } from "../../../core/model/task-state.ts"
import { shapeOf } from "../../../nodes/diagnosis/line-shapes.ts"
import { evidenceOf } from "../../../nodes/protocol/problem.ts"
import { askWhy } from "../../history/ask-why.ts"
import { type Cause, causeOf, recentErrorOf, type Testimony } from "./cause.ts"
import { describeRun } from "./memory.ts"
import type { Watched } from "./recovery.ts"

export interface Evidence extends Cause {
  /** What `drydock why` says, without its commands: the cluster is gone when the report is read. */
  readonly diagnosis: ReadonlyArray<string>
  /** By service: the last lines since the scenario began, without secrets. */
  readonly logs: Readonly<Record<string, ReadonlyArray<string>>>
}

const logLines_max = 3

/** The exit code that an engine reports for containers that were running when its host crashed. */
const lostCode = 255

export async function gatherEvidence(watched: Watched, since: Instant): Promise<Evidence> {
  const { stack, checks, stuck, usualErrors } = watched
  const { engine } = watched.cli
  const isNews = (name: string): boolean => !stuck.has(descope(stack, name))
  const { Problems: all = [] } = (await ifAnswered(askWhy(engine, stack))) ?? {}
  const Problems = all.filter(({ Subject }) => Subject.Kind !== "service" || isNews(Subject.Name))
  const diagnosis = Problems.flatMap((problem) => [problem.Cause, ...evidenceOf(problem).map((line) => `  ${line}`)])

  const filters = [stackFilter(stack)]
  const tasks = (await ifAnswered(api.listTasks(engine, { filters }))) ?? []
  const query = { since: onNodes(watched, since) }
  const logOf = async (serviceId: string): Promise<ReadonlyArray<string>> => {
    const check = checks.find(({ service }) => service.ID === serviceId && service.JobStatus)
    if (check) return check.runs.findLast(({ output, endedAt }) => output && endedAt > since)?.output ?? []
    const newestFirst = tasks
      .filter(({ ServiceID, Status }) => ServiceID === serviceId && Status.ContainerStatus?.ContainerID)
      .sort((a, b) => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt))
    // Crashed tasks come first: after a rollback or in a crash loop, the newest task has no useful log.
    const crashed = newestFirst.filter(
      ({ Status }) => Status.State === "failed" && Status.ContainerStatus?.ExitCode !== lostCode,
    )
    for (const { ID } of [...crashed, ...newestFirst]) {
      const { Lines = [], Line = "", IsError } = (await ifAnswered(api.getLastLines(engine, ID, { query }))) ?? {}
      const last = Lines.slice(-logLines_max)
      if (last.length > 0) return IsError && !last.some((line) => line.includes(Line)) ? [Line, ...last] : last
    }
    return []
  }

  const logs = new Map<string, ReadonlyArray<string>>()
  const services = ((await ifAnswered(api.listServices(engine, { filters }))) ?? []).filter(({ Spec }) =>
    isNews(Spec.Name),
  )
  for (const { ID, Spec } of services) {
    const lines = [...new Set(await logOf(ID))]
    if (lines.length > 0) logs.set(descope(stack, Spec.Name), lines)
  }

  // Unless a check fails, the services that run are not at fault, whatever they log.
  const isFailing = checks.some(({ lastFailure }) => lastFailure)
  const testimonies = isFailing ? await readTestimonies(watched, services, tasks, since) : []
  const [script] = checks.flatMap(({ name, lastFailure }) =>
    lastFailure?.output?.length ? `${name} fails: ${describeRun(lastFailure)}` : [],
  )
  const ended = isFailing ? services.find((service) => hasExited(service, tasks, Date.parse(query.since))) : undefined
  const exited = ended && descope(stack, ended.Spec.Name)
  return {
    ...causeOf({ stack, problems: Problems, exited, testimonies, usualErrors, script }),
    diagnosis,
    logs: Object.fromEntries([...logs].sort()),
  }
}

/** Records the errors that services log in normal operation. Call it while the checks pass. */
export async function noteUsualErrors(watched: Watched, since: Instant): Promise<void> {
  const { engine } = watched.cli
  const filters = [stackFilter(watched.stack)]
  const services = (await ifAnswered(api.listServices(engine, { filters }))) ?? []
  const tasks = (await ifAnswered(api.listTasks(engine, { filters }))) ?? []
  for (const testimony of await readTestimonies(watched, services, tasks, since)) {
    const line = recentErrorOf(testimony)
    if (line) watched.usualErrors.add(shapeOf(line))
  }
}

/** Whether a service ran at `since`, has exited with 0, and has no next task. */
export function hasExited({ ID, Spec, JobStatus }: Service, tasks: ReadonlyArray<Task>, since: Instant): boolean {
  const own = tasks.filter(({ ServiceID }) => ServiceID === ID)
  if (JobStatus || isCheck(Spec) || !own.every(({ Status }) => isTerminal(Status.State))) return false
  // In a drain, the task that exits is the replacement of the one that ran.
  const ended = own.filter(({ Status }) => since < Date.parse(Status.Timestamp))
  return (
    ended.some(({ CreatedAt }) => Date.parse(CreatedAt) < since) &&
    ended.some(({ Status }) => Status.State === "complete")
  )
}

/** Converts a time on this computer to the clock of the nodes. */
const onNodes = ({ cli }: Watched, time: Instant): string =>
  new Date(time + (cli.engine.clockOffset_ms ?? 0)).toISOString()

const replicas_max = 5

function readTestimonies(
  watched: Watched,
  services: ReadonlyArray<Service>,
  tasks: ReadonlyArray<Task>,
  since: Instant,
): Promise<ReadonlyArray<Testimony>> {
  const { cli, stack, checks, order } = watched
  const lately = Math.min(cli.now(), ...checks.map(({ runs }) => runs.at(-3)?.startedAt ?? since))
  const read = async (service: string, { ID, CreatedAt }: Task): Promise<Testimony> => ({
    service,
    isSurvivor: Date.parse(CreatedAt) < Date.parse(onNodes(watched, since)),
    whole: await quoteLog(cli.engine, ID, onNodes(watched, since)),
    recent: await quoteLog(cli.engine, ID, onNodes(watched, Math.max(since, lately))),
  })
  return Promise.all(
    order.flatMap((key) => {
      const service = services.find(({ Spec }) => Spec.Name === scope(stack, key) && !isCheck(Spec))
      const running = tasks.filter(({ ServiceID, Status }) => ServiceID === service?.ID && Status.State === "running")
      return running.slice(0, replicas_max).map((task) => read(key, task))
    }),
  )
}
