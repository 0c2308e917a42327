// A file's top-level `jobs`. Once the files are merged, a job is one of the project's services that has `triggers`, so that
// it is checked, built and shipped like them. Source: docs.docker.com/reference/compose-file/jobs/.

import type { MappingNode, Node } from "../document.ts"
import { failureAt } from "./load-failure.ts"
import {
  changeField,
  child,
  fieldsOf,
  has,
  itemsOf,
  mapFields,
  mappingNode,
  scalarNode,
  textOf,
  withField,
  withoutField,
} from "./nodes.ts"
import type { Project, Service } from "./types.ts"

const completed = "service_completed_successfully"

export function withJobsAsServices(root: MappingNode): MappingNode {
  const jobs = child(root, "jobs")
  if (jobs?.kind !== "mapping") return withoutField(root, "jobs")
  const services = child(root, "services")
  for (const [name, { node }] of jobs.fields) checkJob(name, node, services)
  for (const [name, { node }] of fieldsOf(services)) checkWaits(name, node, jobs)

  // A dependency between jobs always waits for completion, whatever its condition says.
  const toEnd = (dependency: Node, name: string): Node =>
    has(jobs, name) && dependency.kind === "mapping"
      ? withField(dependency, "condition", scalarNode(dependency.at, completed))
      : dependency
  const ordered = mapFields(jobs, (job) =>
    job.kind === "mapping"
      ? changeField(job, "depends_on", (all) => (all.kind === "mapping" ? mapFields(all, toEnd) : all))
      : job,
  )
  const all = mappingNode((services ?? jobs).at, new Map([...fieldsOf(services), ...ordered.fields]))
  return withField(withoutField(root, "jobs"), "services", all)
}

const isManual = (job: Node | undefined, value: boolean): boolean => {
  const manual = child(child(job, "triggers"), "manual")
  return manual?.kind === "scalar" && manual.value === value
}

const schedulesOf = (job: Node | undefined): ReadonlyArray<Node> => itemsOf(child(child(job, "triggers"), "schedule"))

function checkJob(name: string, job: Node, services: Node | undefined): void {
  const triggers = child(job, "triggers")
  const [schedule, second] = schedulesOf(job)
  const failure = (message: string, at: Node | undefined) => failureAt("consistency", `job ${name}: ${message}`, at)
  if (has(services, name)) throw failure("a service has the same name", job)
  if (second) throw failure("a job can have only one schedule", second)
  if (!schedule && !has(triggers, "manual")) throw failure("triggers must set manual or schedule", triggers)
  if (schedule && isManual(job, true))
    throw failure("remove manual: true. A job with a schedule can be run by hand without it", child(triggers, "manual"))
}

function checkWaits(service: string, node: Node, jobs: MappingNode): void {
  // Iterating over a Map visits entries added meanwhile, so indirect dependencies are checked too.
  const awaited = new Map(fieldsOf(child(node, "depends_on")))
  for (const [name, { node: dependency }] of awaited) {
    const job = child(jobs, name)
    if (job === undefined) continue
    const failure = (message: string) => failureAt("consistency", `service ${service} ${message}`, dependency)
    if (schedulesOf(job).length > 0 || isManual(job, false))
      throw failure(
        `cannot wait for the job ${name}, which runs on its own schedule. Give the service a pre_start step`,
      )
    if (has(child(node, "depends_on"), name) && textOf(child(dependency, "condition")) !== completed)
      throw failure(`can only wait for the job ${name} to end: set the condition ${completed}`)
    for (const [other, field] of fieldsOf(child(job, "depends_on"))) if (!awaited.has(other)) awaited.set(other, field)
  }
}

/** Moves the jobs from the services back to `jobs`, as the user wrote them. */
export function withJobsApart(root: MappingNode): MappingNode {
  const all = child(root, "services")
  if (all?.kind !== "mapping") return root
  const part = (areJobs: boolean) => mapFields(all, (node) => (has(node, "triggers") === areJobs ? node : undefined))
  return part(true).fields.size === 0 ? root : withField(withField(root, "services", part(false)), "jobs", part(true))
}

export const jobsIn = ({ services }: Project): Project["services"] =>
  new Map([...services].filter(([, { triggers }]) => triggers !== undefined))

export const servicesIn = ({ services }: Project): Project["services"] =>
  new Map([...services].filter(([, { triggers }]) => triggers === undefined))

/**
 * The jobs that only their triggers start. A job that a service waits for is left out, because it runs before that
 * service, as a migration does.
 */
export function triggeredJobs(project: Project): ReadonlyArray<string> {
  const needed = new Set(servicesIn(project).keys())
  for (const key of needed) for (const other of project.services.get(key)?.depends_on?.keys() ?? []) needed.add(other)
  return [...project.services.keys()].filter((key) => !needed.has(key))
}

/**
 * Moves Drydock's labels of each job to `deploy.labels`. A job cannot have `deploy` in the file, so the user writes
 * them under `labels`.
 */
export function withOwnLabelsMoved(project: Project): Project {
  const jobs = [...jobsIn(project)].map(([key, job]): [string, Service] => {
    const part = (isOwn: boolean) =>
      new Map([...(job.labels ?? [])].filter(([name]) => name.startsWith("drydock.") === isOwn))
    return [key, { ...job, labels: part(false), deploy: { labels: part(true) } }]
  })
  return { ...project, services: new Map([...project.services, ...jobs]) }
}
