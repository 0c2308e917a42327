// Reads a project and its cluster, and finds every refusal before anything is built.

import * as Result from "effect/Result"
import * as api from "../../client/api/index.ts"
import { readProject } from "../../client/compose/read-project.ts"
import { projectContainers } from "../../client/compose/state.ts"
import { ownPathFinder } from "../../client/deploy/absolute-paths.ts"
import type { Shipments } from "../../client/deploy/adapt.ts"
import type { ClusterRanges } from "../../client/deploy/bridge-ranges.ts"
import { singleFile } from "../../client/deploy/contents.ts"
import { type ConvertedProject, convertProject, imageOf, type ProjectOptions } from "../../client/deploy/convert.ts"
import { type DeployableProject, withOwnPaths } from "../../client/deploy/load.ts"
import type { ShippedFiles } from "../../client/deploy/mounts.ts"
import { ownerLabels } from "../../client/deploy/mounts.ts"
import { invalidNames } from "../../client/deploy/names.ts"
import type { PathRefusal } from "../../client/deploy/path-error.ts"
import type { Answers, ProjectPath } from "../../client/deploy/paths.ts"
import { mayHaveRun, type PresentService, presentService } from "../../client/deploy/present.ts"
import { separatedGroups } from "../../client/deploy/proxies.ts"
import { withKeptReplicas } from "../../client/deploy/replicas.ts"
import { type Umasks, umaskLabels, umasksOf } from "../../client/deploy/umask.ts"
import { CliError } from "../../client/errors.ts"
import { readFile } from "../../client/files/read.ts"
import { nameHint } from "../../client/name-hint.ts"
import { checkShipping } from "../../client/shipping/ship.ts"
import { stackTarget } from "../../client/stack-target.ts"
import type { Node } from "../../client/types.ts"
import type { StackSpecs } from "../../compose/convert.ts"
import { renderErrors } from "../../compose/render.ts"
import { mountsOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import { scope } from "../../core/model/stack.ts"
import * as worked from "../../core/model/worked.ts"
import { versionOfLabel } from "../../nodes/protocol/release.ts"
import { takesData } from "../../scheduler/data/finding.ts"
import { dataFindings } from "../../scheduler/data/findings.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import type { Cli } from "../cli.ts"
import { checkFormerName } from "../compose/former-name.ts"
import { type ChoiceFlags, choiceOf } from "../compose/project.ts"
import { failWith } from "../compose/report.ts"
import { checkNotInDockerSwarm } from "../stack/convert.ts"
import { Deadline } from "../stack/deadline.ts"
import { stackFilter } from "../stack/namespace.ts"
import { unbuiltImage } from "../stack/plan/changes.ts"
import { foldUnsetVariables } from "../stack/plan/fold.ts"
import { type SubmitOptions, submitStack } from "../stack/submit.ts"
import { volumesIfKnown } from "../volume/cluster.ts"
import { dataQuestions } from "./data-questions.ts"
import { sortOutEmptyVolumes } from "./empty-volumes.ts"
import { type HeldTags, heldTags } from "./held-tags.ts"
import { type ImageSources, planImages } from "./images.ts"
import { withoutOwnImages } from "./moved-tags.ts"
import { explainNoProject } from "./no-project.ts"
import { answersIn, type PlannedPaths, planPaths } from "./paths.ts"
import { type BuildChoices, chooseBuilds, withoutSkippedBuilds } from "./published.ts"
import { Unanswered, withAnswers } from "./questions.ts"
import { readRanges } from "./ranges.ts"
import { loadWith, selectedSpecs, selectionRefusals } from "./selection.ts"

export interface Request extends ChoiceFlags {
  readonly "build-on": string
  readonly "no-build": boolean
  readonly "no-trunc": boolean
  readonly path: ReadonlyArray<string>
  readonly prune: boolean
  readonly pull: boolean
  /** None means all. */
  readonly services: ReadonlyArray<string>
  readonly timeout_ms: number
}

export interface Deployment extends Omit<ProjectOptions, "shipped">, PlannedPaths {
  readonly volumes: ReadonlyArray<ShownVolume>
  /** The anonymous volumes that it drops without a question. */
  readonly empty: ReadonlyArray<ShownVolume>
  /** The answers of --path, and those from the terminal. */
  readonly flagged: Answers
  readonly loaded: DeployableProject
  readonly nodes: ReadonlyArray<Node>
  readonly deployed: ReadonlyArray<ServiceSpec>
  /** The stack's last release when the command began. */
  readonly after: number
  /** One of its releases has been good. */
  readonly hasWorked: boolean
  readonly images: ImageSources
  readonly builds: BuildChoices
  readonly ranges: ClusterRanges
  /** Its output shortens long lists and repeated lines. */
  readonly isFolded: boolean
  /** The services to deploy. */
  readonly selected: ReadonlyArray<string>
  readonly umasks: Umasks
  readonly held: HeldTags
  /** Secrets that only builds use, and that release 0.5.0 has stored in the cluster. */
  readonly leakedSecrets: ReadonlyArray<string>
  /** With placeholders for what is not built yet. */
  readonly draft: StackSpecs
  readonly ignored: ConvertedProject["ignored"]
}

export async function prepareDeployment(caller: Cli, request: Request): Promise<Deployment> {
  const read = await readProject(caller, choiceOf(request), { forSwarm: true, isBrief: true }, (input) =>
    Result.map(caller.project ? Result.succeed(caller.project) : loadWith(request.services, input), (loaded) => ({
      ...loaded,
      input,
      warnings: request["no-trunc"] ? loaded.warnings : foldUnsetVariables(loaded.warnings),
    })),
  ).catch((error: unknown) => explainNoProject(caller, request.services, error))
  const { input, ...loaded } = Result.getOrElse(read, (errors) => failWith(caller, errors, "config", false))
  if (loaded.project.services.size === 0) throw new CliError("no service selected")
  const keys = [...loaded.project.services.keys(), ...loaded.disabled.keys()]
  const unknown = request.services.find((key) => !loaded.project.services.has(key))
  if (unknown !== undefined) throw new CliError(`no such service: ${unknown}${nameHint(unknown, keys)}`)

  // The time that the user takes to answer does not count.
  const deployment = await withAnswers(caller, answersIn(request.path, loaded.directory), (flagged) =>
    Deadline.within(caller, request.timeout_ms, async (deadline) => {
      await checkFormerName(deadline.cli, input, loaded.project.name)
      return prepare(deadline, loaded, request, flagged)
    }),
  )
  return { ...deployment, held: await withoutOwnImages(caller, deployment) }
}

async function prepare(
  deadline: Deadline,
  given: DeployableProject,
  request: Request,
  flagged: Answers,
): Promise<Deployment> {
  const { cli } = deadline
  const namespace = given.project.name
  const info = await api.getInfo(cli.engine)
  checkNotInDockerSwarm(info)
  if (!info.Swarm?.ControlAvailable)
    throw new CliError(
      `${cli.host} is not a swarm manager. Name one with -H or DOCKER_HOST, such as ssh://root@HOST/run/drydock.sock`,
    )
  await checkShipping(cli.engine)

  // An older leader would accept the specs, but neither keep their data nor undo a failure.
  const { Releases, IsSupervised, PathAnswers: lastAnswers = {} } = await api.listReleases(cli.engine, namespace)
  if (!IsSupervised)
    throw new CliError(
      "drydock deploy needs Drydock 0.6.0 on all nodes. Upgrade them, or deploy with the version that they run. Nothing was built or changed.",
    )

  const after = Releases.at(-1)?.Number ?? 0
  const nodes = await api.listNodes(cli.engine)
  const present = await presentServices(cli, namespace)
  const deployed = present.map(({ spec }) => spec)
  const { Volumes: volumes = [], Unrecorded: unrecorded = [] } = (await volumesIfKnown(cli, namespace)) ?? {}

  // A volume that has worked keeps its device, which may hold data on its node.
  const inUse = present.filter(mayHaveRun).flatMap(({ spec }) => mountsOf(spec).flatMap(({ Source }) => Source ?? []))
  const withPaths = withOwnPaths(
    given,
    inUse,
    ownPathFinder(given, { present, volumes: volumes.map(({ Name }) => Name) }),
  )
  const selected = [...new Set(request.services.length > 0 ? request.services : given.project.services.keys())]
  const refusals: Array<PathRefusal> = []
  const noBuild = request["no-build"]
  const builds = await chooseBuilds(deadline, { loaded: withPaths, nodes, deployed, selected, noBuild }, refusals)
  const loaded = withoutSkippedBuilds(withPaths, builds)

  const umasks = umasksOf(loaded.directory, deployed)
  const facts = { loaded, namespace, nodes, present, deployed, selected, builds, umasks }
  const planned = await planPaths(cli, { ...facts, volumes, flagged, lastAnswers }, refusals)
  const images = await planImages(cli, { ...facts, buildOn: request["build-on"] }, refusals)

  const target = stackTarget(nodes, deployed)
  const options = {
    ...facts,
    ...planned,
    readFile,
    target,
    platforms: images.platforms,
    labels: { ...umaskLabels(facts.umasks), ...ownerLabels(loaded.directory, deployed) },
  }
  const uploads = planned.paths.filter(({ name }) => planned.contents.has(name))
  const {
    ignored,
    specs,
    refusals: more,
  } = convertSelected(options, {
    images: new Map([...images.platforms.keys()].map((key) => [key, { name: unbuiltImage }])),
    files: new Map([
      ...planned.seeds,
      ...uploads.map((path) => [path.name, shippedFiles(path, unbuiltImage)] as const),
    ]),
  })

  // The managers would refuse these too, but without a line or advice.
  const misnamed = specs ? invalidNames(loaded, specs, deployed.length > 0) : []
  if (misnamed.length > 0) throw new CliError(`${renderErrors(misnamed, "deploy")}\n\nNothing was built or changed.`)

  const staying = deployed.filter(({ Name }) => !request.prune || specs?.services.some((spec) => spec.Name === Name))
  const neverRan = present.filter((service) => !mayHaveRun(service)).map(({ spec }) => spec.Name)
  const findings = specs ? dataFindings(specs.services, staying, { volumes, unrecorded, nodes, neverRan }) : []
  const { atStake, empty } = await sortOutEmptyVolumes(cli, findings, volumes)
  // A path that is refused is missing from the specs.
  if (refusals.length === 0) refusals.push(...dataQuestions(atStake, { ...facts, volumes, unrecorded, flagged }))
  const messages = [renderErrors([...refusals, ...more], "deploy")].filter((text) => text !== "")
  if (specs)
    messages.push(
      ...separatedGroups(specs.services, nodes),
      ...findings.flatMap((finding) => (takesData(finding) ? [] : finding.Message)),
      ...selectionRefusals(loaded, specs, planned.paths, deployed),
      ...(await clusterRefusals(deadline, specs, request.prune)),
    )
  if (specs === undefined || messages.length > 0) {
    const text = [...messages, "Nothing was built or changed."].join("\n\n")
    const first = refusals.find(({ question }) => question)
    throw first && more.length === 0 ? new Unanswered(text, first) : new CliError(text)
  }

  const held = heldTags(loaded.project, specs, request.pull ? [] : present, volumes)
  const leakedSecrets = await storedBuildSecrets(cli, loaded)
  const ranges = await readRanges(cli, specs)
  deadline.checkInterrupt()
  const hasWorked = Releases.some((Release) => worked.hasWorked({ Release }))
  return {
    ...options,
    after,
    hasWorked,
    volumes,
    empty,
    flagged,
    images,
    held,
    leakedSecrets,
    ranges,
    draft: specs,
    ignored,
    isFolded: !request["no-trunc"],
  }
}

async function presentServices({ engine, now }: Cli, stack: string): Promise<ReadonlyArray<PresentService>> {
  const filters = [stackFilter(stack)]
  const services = await api.listServices(engine, { filters })
  const tasks = await api.listTasks(engine, { filters })
  return services.map((service) => presentService(service, tasks, now()))
}

async function storedBuildSecrets(
  { engine }: Cli,
  { project, whole }: DeployableProject,
): Promise<ReadonlyArray<string>> {
  const mounted = [...whole.services.values()].flatMap(({ secrets = [] }) => secrets.map(({ source }) => source))
  const names = [...project.secrets].flatMap(([key, { name }]) => (!mounted.includes(key) && name) || [])
  if (names.length === 0) return []
  const stored = await api.listData(engine, "secret", { filters: [stackFilter(project.name)] })
  return names.filter((name) => stored.some(({ Spec }) => Spec.Labels?.[versionOfLabel] === name))
}

type Conversion = Omit<ProjectOptions, "shipped"> & Pick<Deployment, "loaded" | "selected" | "deployed" | "otherPaths">

/** The other services get what they run now, since a job's spec has a hash of those that wait for it. */
function convertSelected(options: Conversion, shipped: Shipments): ConvertedProject {
  const { loaded, namespace, selected, deployed, paths, otherPaths } = options
  const images = new Map(shipped.images)
  for (const [key, { build }] of loaded.project.services) {
    if (selected.includes(key)) continue
    const spec = deployed.find(({ Name }) => Name === scope(namespace, key))
    if (spec && isShipped(imageOf(spec))) images.set(key, { name: imageOf(spec) })
    else if (build && !spec) images.set(key, { name: unbuiltImage })
  }
  const files = new Map(shipped.files)
  for (const path of otherPaths) if (path.earlier?.image) files.set(path.name, shippedFiles(path, path.earlier.image))

  const converted = convertProject(withKeptReplicas(loaded, deployed, selected), {
    ...options,
    paths: [...paths, ...otherPaths],
    shipped: { images, files },
  })
  return { ...converted, specs: converted.specs && selectedSpecs(converted.specs, selected) }
}

export function specsOf(deployment: Deployment, shipped: Shipments): StackSpecs {
  const { specs, refusals } = convertSelected(deployment, shipped)
  if (specs === undefined || refusals.length > 0) throw new CliError(renderErrors(refusals, "deploy"))
  return specs
}

export const shippedFiles = ({ kind }: ProjectPath, image: string): ShippedFiles => ({
  image,
  subpath: kind === "file" ? singleFile : undefined,
})

async function clusterRefusals(deadline: Deadline, specs: StackSpecs, prune: boolean): Promise<ReadonlyArray<string>> {
  const plan = await submitStack(deadline, specs, {
    prune,
    rotate: true,
    resolveImage: "never",
    preview: "steps",
    isManagerChecked: true,
  })
  const refusals = plan.Refusals.map(({ Message }) => Message)
  // Its volumes have the same names, so two databases could write to one folder.
  const own = await projectContainers(deadline.cli, specs.namespace)
  if (!own.some(({ State }) => State === "running")) return refusals
  const advice =
    "Stop it with 'docker compose down', move it with 'drydock migrate', or deploy under another name with -p"
  return [...refusals, `docker compose runs the project ${specs.namespace} on the manager's engine. ${advice}`]
}

export const submitOptions = ({ held, after }: Deployment): SubmitOptions => ({
  rotate: true,
  resolveImage: "always",
  isManagerChecked: true,
  held,
  registryAuth: true,
  // A slow build must not replace a release that was committed meanwhile.
  after,
})
