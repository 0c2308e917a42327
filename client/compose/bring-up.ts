import { labels } from "../../compose/engine/labels.ts"
import { leftOut } from "../../compose/engine/left-out.ts"
import type { PlannedOperation } from "../../compose/engine/operation.ts"
import { planStart } from "../../compose/engine/plan.ts"
import { planUp, type RecreatePolicy, upError } from "../../compose/engine/plan-up.ts"
import {
  type EngineProject,
  mapServices,
  type Selection,
  selectedServices,
  withDependents,
  withOnly,
} from "../../compose/engine/project.ts"
import { orphansOf, type ProjectContainer, type ProjectState } from "../../compose/engine/state.ts"
import { triggeredJobs } from "../../compose/spec/jobs.ts"
import type { Project } from "../../compose/spec/types.ts"
import { shellWord } from "../../core/shell-word.ts"
import * as api from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { CliError } from "../errors.ts"
import { isTrue } from "./environment.ts"
import { execute } from "./execute.ts"
import { withPlatform } from "./images/build.ts"
import { ensureImages } from "./images/ensure.ts"
import { chosenContainers, hashesOf, networkHashesOf, type OpenProject, volumeHashOf } from "./open.ts"
import { warn } from "./report.ts"
import { readState } from "./state.ts"

/** The options that `up` and `create` share, by their names on the command line. */
interface UpFlags {
  readonly build?: boolean
  readonly "force-recreate"?: boolean
  readonly "no-build"?: boolean
  readonly "no-recreate"?: boolean
  readonly pull?: string
  readonly "quiet-pull"?: boolean
  readonly "remove-orphans"?: boolean
  /** The values of `--scale`, each as SERVICE=NUM. */
  readonly scale?: ReadonlyArray<string>
  /** Whether to recreate a volume that differs from the file without asking the user. */
  readonly yes?: boolean
}

export interface BringUpOptions extends Partial<Selection> {
  /** When to recreate the containers of services that the named ones depend on. */
  readonly recreateDependencies?: RecreatePolicy | undefined
  /** Services whose containers are replaced in any case. */
  readonly forced?: ReadonlyArray<string>
  readonly renewVolumes?: boolean
  readonly quietBuild?: boolean
  readonly timeout?: number | undefined
  /** A service whose containers are left as they are, though it gets its image, networks and volumes. */
  readonly without?: string
}

/** A project whose containers exist. */
export interface CreatedProject extends OpenProject {
  readonly images: ProjectState["images"]
  /** The operations that are left to start the project. */
  readonly starts: ReadonlyArray<PlannedOperation>
}

/** Creates and starts a project as its file describes it, with the changes that the options ask for. */
export async function bringUp(
  caller: Caller,
  opened: OpenProject,
  flags: UpFlags,
  options: BringUpOptions,
): Promise<CreatedProject> {
  const created = await createProject(caller, opened, flags, options)
  await execute(caller, created, created.starts)
  return created
}

/**
 * The first half of `bringUp`: gets the images, then creates networks, volumes and containers. Nothing starts unless
 * all can be created.
 */
export async function createProject(
  caller: Caller,
  given: OpenProject,
  flags: UpFlags,
  options: BringUpOptions,
): Promise<CreatedProject> {
  const { services = [], renewVolumes = false, recreateDependencies = "changed" } = options
  const keys = withoutIdleJobs(caller, given.project, options)
  const opened = { ...given, project: withOnly(withFlags(given, flags), keys) }
  warn(caller, leftOut(opened.project))
  const build = flags["no-build"] ? undefined : { quiet: flags["quiet-pull"] || options.quietBuild === true }
  const images = await ensureImages(caller, opened, build)
  const project = withOnly(
    opened.project,
    keys.filter((key) => key !== options.without),
  )
  const state = await readState(caller, project, images)
  const error = upError(project, state)
  if (error !== undefined) throw new CliError(error)
  await checkNetworks(caller, project, state)
  const recreate = (key: string): RecreatePolicy => {
    if (flags["no-recreate"]) return "never"
    if (services.length > 0 && !services.includes(key)) return recreateDependencies
    return flags["force-recreate"] || renewVolumes || options.forced?.includes(key) ? "always" : "changed"
  }
  const plan = planUp(project, state, {
    hashesOf,
    networkHashesOf,
    renewVolumes,
    recreate,
    orphans: orphansToRemove(caller, opened, state, flags["remove-orphans"] ?? false),
    replacedVolumes: await volumesToReplace(caller, project, state, flags.yes ?? false),
  })
  const isStart = ({ operation: { op } }: PlannedOperation) => op === "start" || op === "wait" || op === "pre_start"
  await execute(
    caller,
    opened,
    plan.filter((one) => !isStart(one)),
    { timeout: options.timeout, images },
  )
  return { ...opened, images, starts: plan.filter(isStart) }
}

export const notAService = (job: string): CliError =>
  new CliError(`${job} is a job: use 'drydock compose run ${shellWord(job)}'`)

/**
 * The selected services, without jobs that have triggers. Such a job runs only for `compose run`, or for a service that
 * waits for it.
 */
function withoutIdleJobs(caller: Caller, project: Project, options: BringUpOptions): ReadonlyArray<string> {
  const keys = selectedServices(project, options)
  const jobs = triggeredJobs(project).filter((key) => keys.includes(key))
  if (options.without !== undefined) {
    const barred = jobs.find((key) => project.services.get(key)?.triggers?.manual === false)
    if (barred !== undefined) throw new CliError(`job ${barred} cannot be run by hand: it has triggers.manual: false`)
    return keys
  }

  const named = jobs.find((key) => options.services?.includes(key))
  if (named !== undefined) throw notAService(named)
  for (const key of jobs)
    if (project.services.get(key)?.triggers?.schedule)
      warn(caller, [`job ${key} will not run on its schedule on a plain engine. That needs 'drydock deploy'`])
  return keys.filter((key) => !jobs.includes(key))
}

/** Restarts services, and those that depend on them with `restart: true`. */
export async function restartServices(
  caller: Caller,
  opened: OpenProject,
  { services, noDependencies }: Selection,
  timeout?: number,
): Promise<void> {
  const { whole, disabled } = opened
  const named = services.length > 0 ? services : [...opened.project.services.keys()]
  const all = noDependencies ? named : withDependents(whole, named, ({ restart }) => restart === true)
  const profiles = named.flatMap((key) => disabled.get(key)?.profiles ?? [])
  const project = withOnly(
    whole,
    all.filter((key) => disabled.get(key)?.profiles?.some((profile) => profiles.includes(profile)) ?? true),
  )
  const containers = await chosenContainers(caller, { ...opened, project }, [])
  const existing = withOnly(
    project,
    containers.map(({ service }) => service),
  )
  await execute(caller, opened, planStart(existing, containers, "restart"), { timeout })
}

/** The project as if its file said what `--scale`, `--pull` and `--build` do. */
function withFlags({ project, env }: OpenProject, { scale = [], pull, build }: UpFlags): EngineProject {
  checkPullFlag(pull)
  const counts = new Map(scale.map((pair) => readScale(project, pair)))
  return mapServices(project, (service, key) => ({
    ...withPlatform(service, key, env),
    ...(counts.has(key) && { scale: counts.get(key) ?? 1 }),
    ...(pull && pull !== "policy" && { pull_policy: pull }),
    ...(build && service.build && { pull_policy: "build" }),
  }))
}

/** Parses a value of `--scale`, such as "web=3". */
function readScale(project: Project, pair: string): readonly [string, number] {
  const [name = "", count] = pair.split("=")
  if (count === undefined) throw new CliError(`invalid --scale option ${JSON.stringify(pair)}. Should be SERVICE=NUM`)
  if (!/^\d+$/.test(count)) throw new CliError(`strconv.Atoi: parsing ${JSON.stringify(count)}: invalid syntax`)
  if (!project.services.has(name)) throw new CliError(`no such service: ${name}: not found`)
  return [name, Number(count)]
}

function orphansToRemove(
  caller: Caller,
  { whole, env }: OpenProject,
  state: ProjectState,
  remove: boolean,
): ReadonlyArray<ProjectContainer> {
  const orphans = isTrue(env.COMPOSE_IGNORE_ORPHANS) ? [] : orphansOf(whole, state)
  if (remove || orphans.length === 0) return orphans
  warn(caller, [
    `Found orphan containers ([${orphans.map(({ name }) => name).join(" ")}]) for this project. If you removed or renamed this service in your compose file, you can run this command with the --remove-orphans flag to clean it up.`,
  ])
  return []
}

/** Checks that external networks exist, and that the project's own do not belong to another project. */
async function checkNetworks(caller: Caller, project: Project, { networks }: ProjectState): Promise<void> {
  for (const [key, { name = key, external }] of project.networks) {
    const found = networks.get(name) ?? [...networks.values()].find(({ id }) => id === name)
    if (external && found === undefined) {
      // A worker learns of an overlay network only when a container attaches to it.
      const { Swarm } = await api.getInfo(caller.engine)
      if (Swarm?.LocalNodeState !== "active" || Swarm.ControlAvailable)
        throw new CliError(`network ${name} declared as external, but could not be found`)
    }
    if (external || found === undefined) continue
    const { [labels.project]: owner, [labels.network]: label = "" } = found.labels
    const by = owner === undefined ? "by compose" : `for project "${project.name}"`
    if (owner !== project.name)
      warn(caller, [
        `a network with name ${name} exists but was not created ${by}.\nSet \`external: true\` to use an existing network`,
      ])
    if (label !== key)
      throw new CliError(
        `network ${name} was found but has incorrect label ${labels.network} set to "${label}" (expected: "${key}")`,
      )
  }
}

/** Checks the project's volumes, and asks whether those that differ from the file may lose their data. */
async function volumesToReplace(
  caller: Caller,
  project: Project,
  state: ProjectState,
  yes: boolean,
): Promise<ReadonlyArray<string>> {
  const replaced: Array<string> = []
  for (const [key, volume] of project.volumes) {
    const { name = key, external } = volume
    const found = state.volumes.get(name)
    if (external && found === undefined) throw new CliError(`external volume "${name}" not found`)
    if (external || found === undefined) continue
    const { [labels.project]: owner, [labels.configHash]: hash } = found.labels
    const how =
      owner === undefined
        ? "not created by Docker Compose"
        : `created for project "${owner}" (expected "${project.name}")`
    if (owner !== project.name)
      warn(caller, [`volume "${name}" already exists but was ${how}. Use \`external: true\` to use an existing volume`])
    if (hash === undefined || hash === volumeHashOf(volume)) continue
    if (
      !yes &&
      !(await caller.confirm(
        `Volume "${name}" exists but doesn't match configuration in compose file. Recreate (data will be lost)?`,
      ))
    )
      continue
    const other = state.containers.find(
      ({ service, isOneOff, mounts }) =>
        (isOneOff || !project.services.has(service)) && mounts.some(({ Name }) => Name === name),
    )
    if (other)
      throw new CliError(
        `cannot recreate volume "${name}": it is in use by ${other.name}, which this command does not recreate`,
      )
    replaced.push(name)
  }
  return replaced
}

export function checkPullFlag(pull: string | undefined): void {
  if (pull && !["policy", "always", "never", "build", "missing", "if_not_present"].includes(pull))
    throw new CliError(`invalid --pull option ${JSON.stringify(pull)}`)
}
