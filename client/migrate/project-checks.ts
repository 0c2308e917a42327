import { basename } from "node:path"
import { type LoadedStack, namespaceLabel, type StackSpecs } from "../../compose/index.ts"
import { isRunOnce } from "../../core/model/labels/values/dependencies.ts"
import { hasTriggers, triggersOf } from "../../core/model/labels/values/triggers.ts"
import { mountsOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { HostReport } from "../../nodes/daemon/api/migration.ts"
import type { InspectedContainer } from "../api/index.ts"
import type { WithoutNulls } from "../without-nulls.ts"
import { isAnonymous } from "./checks.ts"
import type { Inventory } from "./inventory.ts"
import type { Objections, ProjectMigration } from "./plan.ts"

export const projectLabel = "com.docker.compose.project"

export type ProjectContainer = WithoutNulls<InspectedContainer>

/** The name that a container's service has in the stack. */
export const serviceOf = ({ Config: { Labels } }: ProjectContainer): string =>
  `${Labels[projectLabel]}_${Labels["com.docker.compose.service"]}`

interface ProjectCheckInput {
  readonly source: ProjectMigration["source"]
  readonly stack: { readonly specs: StackSpecs; readonly ignored: LoadedStack["ignored"] }
  readonly containers: ReadonlyArray<ProjectContainer>
  /** The engine's networks that have the same names as the stack's. */
  readonly networks: ReadonlyArray<{ readonly Name: string; readonly Containers?: object }>
  readonly swarm: Inventory | undefined
  readonly report: HostReport
  readonly discardAnonymousVolumes: boolean
}

/** Keys that a swarm ignores, but that are no reason to refuse the migration. */
const harmless = [
  "attach",
  "build",
  "container_name",
  "develop",
  "platform",
  "ports.app_protocol",
  "ports.name",
  "pull_policy",
  "restart",
]

export function checkProject(input: ProjectCheckInput): Objections {
  const { specs } = input.stack
  const running = input.containers.filter(({ State }) => State.Running)
  const resting = specs.services.filter(({ Name }) => !running.some((one) => serviceOf(one) === Name))
  return {
    refusals: [
      ...new Set([
        ...projectRefusals(input),
        ...running.flatMap((container) => [...containerRefusals(container, input)]),
      ]),
    ],
    warnings: [
      "containers get new names, and files written outside of volumes are not copied",
      ...running.flatMap((container) => {
        const name = lostName(container, specs.services)
        return name === undefined || /[-_]\d+$/.test(name)
          ? []
          : `the name ${name} will not resolve any more. If a file of yours uses it, make it an alias of ${serviceOf(container)} on their network`
      }),
      "'restart' has no effect in a swarm: tasks always restart, unless deploy.restart_policy says otherwise",
      ...resting
        .filter((spec) => triggersOf(spec).Cron)
        .map(({ Name }) => `the schedule of ${Name} is paused until you deploy again`),
      ...resting
        .filter((spec) => !hasTriggers(spec))
        .map(
          (spec) =>
            `${spec.Name} does not run, and is kept from running until you deploy again${isRunOnce(spec) ? "" : ". If it is a job, give it deploy.mode: replicated-job first"}`,
        ),
    ],
  }
}

function* projectRefusals({
  stack: { specs, ignored },
  swarm,
  report,
  networks,
  containers,
}: ProjectCheckInput): Generator<string> {
  yield* report.problems
  if (!report.canManage) yield "a manager needs SQLite: see 'drydock daemon --check'"
  if (swarm && swarm.nodes.length > 1)
    yield "the daemon's swarm has other nodes, where tasks would not find the volumes"
  if (swarm?.services.some(({ Spec }) => Spec.Labels?.[namespaceLabel] === specs.namespace))
    yield `there is a stack ${specs.namespace} already`
  for (const key of ignored.unsupported.filter((key) => !harmless.includes(key))) yield `a swarm has no ${key}`
  for (const { service, key, reason } of specs.dropped ?? [])
    if (!harmless.includes(key) && key !== "depends_on") yield `${service} would lose ${key}: ${reason}`
  for (const { name, body } of specs.networks)
    if ((body.Driver || "overlay") !== "overlay")
      yield `network ${name}: remove "driver: ${body.Driver}", since services need an overlay`
  for (const name of specs.externalNetworks)
    if (!swarm?.networks.some(({ Name }) => Name === name)) yield `the external network ${name} is not a swarm network`
  for (const { Name, Containers = {} } of networks)
    if (Object.keys(Containers).some((id) => !containers.some(({ Id }) => Id === id)))
      yield `containers of other projects are on the network ${Name}, and would lose it`
}

/**
 * Refuses a container that differs from the files: another .env or a forgotten override would start it on empty
 * volumes.
 */
function* containerRefusals(container: ProjectContainer, input: ProjectCheckInput): Generator<string> {
  const { services } = input.stack.specs
  const { Config, Mounts = [] } = container
  const name = container.Name.slice(1)
  const spec = services.find(({ Name }) => Name === serviceOf(container))
  if (spec === undefined || hasTriggers(spec) || Config.Labels["com.docker.compose.oneoff"] === "True") {
    yield `${name} is running, but is not a service in these files: stop it, or name its --profile`
    return
  }
  const files = Config.Labels[`${projectLabel}.config_files`]?.split(",") ?? []
  if (files.some((file) => !input.source.files.some((given) => basename(given) === basename(file))))
    yield `the project was started from ${files.join(" and ")}: name all of them`
  const count = input.containers.filter((one) => one.State.Running && serviceOf(one) === spec.Name).length
  if (count !== (spec.Mode?.Replicated?.Replicas ?? 1))
    yield `${spec.Name} has ${count} containers: set deploy.replicas to match`
  const changed = (spec.TaskTemplate.ContainerSpec?.Env ?? []).filter(
    (pair) => pair.includes("=") && !Config.Env?.includes(pair),
  )
  if (changed.length > 0)
    yield `${name} runs with another ${changed.map((pair) => pair.split("=")[0]).join(", ")} than the files say: see --env-file`
  for (const { Type, Name, Source, Destination } of Mounts) {
    if (Type === "tmpfs" || isMounted(spec, Name || Source, Destination)) continue
    if (!isAnonymous(Name ?? "")) yield `${name} has ${Name || Source} at ${Destination}, and the files do not say so`
    else if (!input.discardAnonymousVolumes)
      yield `${name} has an anonymous volume at ${Destination}. Mount it as the external volume ${Name}, or if nothing there matters: --discard-anonymous-volumes`
  }
  const caller = services.find((other) => other !== spec && wordsOf(other).includes(name))
  if (caller && lostName(container, services))
    yield `${caller.Name} names the container ${name}: make that an alias of its service on their network`
}

/** A container's name if it will no longer resolve, because it is neither its service's name nor an alias. */
function lostName(container: ProjectContainer, services: ReadonlyArray<ServiceSpec>): string | undefined {
  const name = container.Name.slice(1)
  const spec = services.find(({ Name }) => Name === serviceOf(container))
  const isKept = spec?.Name === name || spec?.TaskTemplate.Networks?.some(({ Aliases }) => Aliases?.includes(name))
  return isKept ? undefined : name
}

function isMounted(spec: ServiceSpec, source: string, target: string): boolean {
  const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec ?? {}
  const isSame = (a = "", b = ""): boolean => a.replace(/\/+$/, "") === b.replace(/\/+$/, "")
  return (
    mountsOf(spec).some(({ Source, Target }) => isSame(Source, source) && isSame(Target, target)) ||
    [...Secrets, ...Configs].some(({ File }) => File && target.endsWith(File.Name))
  )
}

const wordsOf = ({
  TaskTemplate: { ContainerSpec: { Env = [], Command = [], Args = [] } = {} },
}: ServiceSpec): ReadonlyArray<string> => [...Env, ...Command, ...Args].flatMap((text) => text.split(/[^\w.-]+/))
