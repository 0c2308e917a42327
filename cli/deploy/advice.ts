// Says what will differ from docker compose on the user's machine.

import { bridgeVariables, outdatedVariables } from "../../client/deploy/bridge-ranges.ts"
import type { BuiltDeployment } from "../../client/deploy/deployment.ts"
import { hasUnignoredFiles, isIgnoredWhole } from "../../client/deploy/ignored.ts"
import { ignoredKeysOf } from "../../client/deploy/ignored-keys.ts"
import { mayBeWritten } from "../../client/deploy/mounts.ts"
import { pathFlag, some } from "../../client/deploy/path-error.ts"
import type { ProjectPath } from "../../client/deploy/paths.ts"
import { templatedVariables } from "../../client/deploy/variables.ts"
import { cleanPath } from "../../core/go/path.ts"
import { humanSize } from "../../core/go/units.ts"
import { checksOverTcp, initFolder, isWithin } from "../../core/model/data/databases.ts"
import { sharedPathOf } from "../../core/model/data/kept-volumes.ts"
import { pathKey } from "../../core/model/data/project-files.ts"
import { isJobMode, modeOf } from "../../core/model/defaults.ts"
import { describePausedSchedules } from "../../core/model/job-advice.ts"
import { createPathLabel, noRetryLabel, optionalPath } from "../../core/model/labels/project-labels.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { anchorTarget, imageVolume, isMeantToSpread, mountsOf, useOf, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { kindOf } from "../../core/model/service-kind.ts"
import { descope, scope } from "../../core/model/stack.ts"
import { togetherLabel } from "../../core/model/together.ts"
import { copyErrorLabel } from "../../core/model/volume.ts"
import type { Deployed } from "../../nodes/protocol/release.ts"
import { pinningAnchors, pinningMounts } from "../../scheduler/data/awaited.ts"
import { commonFoldersOf } from "../../scheduler/folders/local-folders.ts"
import { mayFinishLabel } from "../../scheduler/orchestrator/restart-policy.ts"
import { constraintsOf, nodeMatches } from "../../scheduler/placement/constraint.ts"
import { claimsOfSpec } from "../../scheduler/volumes/claims.ts"
import { type Row, rowFor } from "../stack/plan/rows.ts"
import { counted } from "../watch/words.ts"
import { checkoutRows } from "./checkout-advice.ts"
import { imageRows } from "./image-advice.ts"
import { type News, newsOf } from "./news.ts"

const aliasesOf = ({ TaskTemplate: { Networks = [] } }: ServiceSpec): ReadonlyArray<string> =>
  [...new Set(Networks.flatMap(({ Aliases }) => Aliases ?? []))].sort()

const mountPointsOf = (spec: ServiceSpec): ReadonlyArray<string> =>
  usesOf(spec)
    .map(({ target }) => target)
    .sort()

export function adviceRows(deployment: BuiltDeployment, plan: Deployed, isComplete: boolean): ReadonlyArray<Row> {
  const news = newsOf(deployment, plan, isComplete)
  return [
    ...imageRows(deployment, news),
    ...deployment.paths
      .filter((path) => isComplete || isNewPath(path) || shipsPartly(deployment, path))
      .flatMap((path) => pathRows(deployment, path, news)),
    ...deployment.paths.flatMap(localFileRows),
    ...writableRows(deployment, news),
    ...checkoutRows(deployment, news),
    ...volumeRows(deployment),
    ...unnamedRows(deployment, news),
    ...hostRows(deployment, news),
    ...splitFolderRows(deployment, plan),
    ...serviceRows(deployment, news),
    ...restartRows(deployment),
    ...rowFor(
      "warning",
      news.where(isHealthyDuringImport),
      "pg_isready passes during the first import. To wait for its end, add -h 127.0.0.1",
    ),
    ...scheduleRows(deployment),
    ...settingRows(deployment, news),
    ...rangeRows(deployment, news),
  ]
}

function isHealthyDuringImport(spec: ServiceSpec): boolean {
  const { ContainerSpec = {} } = spec.TaskTemplate
  const targets = [...mountPointsOf(spec), ...(ContainerSpec.Configs ?? []).flatMap(({ File }) => File?.Name ?? [])]
  const usesSocket =
    /\bpg_isready\b/.test(ContainerSpec.Healthcheck?.Test?.join(" ") ?? "") && !checksOverTcp(ContainerSpec)
  return usesSocket && targets.some((target) => isWithin(target, initFolder))
}

/**
 * Whether a path's treatment has to be reported. A user who asks again for a seeded or empty volume must learn that it
 * keeps its content.
 */
const isNewPath = ({ earlier, treatment, by, withIgnored }: ProjectPath): boolean =>
  earlier?.treatment !== treatment || earlier.withIgnored !== withIgnored || (by === "flag" && treatment !== "ship")

/** Whether a new version of a path lacks files, or has some that not everyone can read. */
function shipsPartly({ contents, shipped }: BuiltDeployment, { name, earlier, treatment }: ProjectPath): boolean {
  const { leftOut = [], restricted = [] } = contents.get(name) ?? {}
  const hasChanged = treatment === "ship" && shipped.files.get(name)?.image !== earlier?.image
  return hasChanged && leftOut.length + restricted.length > 0
}

/**
 * Names the files of a data folder that git neither tracks nor ignores. They may be meant for the cluster, so each
 * deploy names them until the user chooses.
 */
function localFileRows({ name, source, kind, treatment, by }: ProjectPath): ReadonlyArray<Row> {
  if (treatment !== "empty" || by !== "rule" || kind !== "folder" || !hasUnignoredFiles(source)) return []
  const choices = `To ship them: ${pathFlag(name, "ship")}. To end this notice: ${pathFlag(name, "empty")}`
  return [["files", `${name}: stays a volume, and your local files in it are not copied. ${choices}`]]
}

/**
 * Warns that servers restart despite `restart: "no"`. They may rely on the restart, so the behaviour stays. Every
 * deploy warns, because adding `restart: "no"` changes no spec, and so cannot be recognised as new.
 */
function restartRows({ specs, namespace, loaded }: BuiltDeployment): ReadonlyArray<Row> {
  const restarted = specs.services
    .filter((spec) => kindOf(spec) === "service" && !spec.Labels?.[noRetryLabel])
    .map(({ Name }) => descope(namespace, Name))
    .filter((key) => {
      const { restart, deploy } = loaded.project.services.get(key) ?? {}
      return restart === "no" && deploy?.restart_policy?.condition === undefined
    })
  const text =
    'runs again after a failure, despite restart: "no". To run it only once, set deploy.restart_policy.condition: none'
  return rowFor("warning", restarted, text)
}

/** Notes the schedules that stay paused. A deploy resumes only the jobs that it deploys. */
function scheduleRows({ specs, deployed, retired }: BuiltDeployment): ReadonlyArray<Row> {
  const changed = [...specs.services.map(({ Name }) => Name), ...retired]
  const others = deployed.filter(({ Name }) => !changed.includes(Name)).map((Spec) => ({ Spec }))
  return describePausedSchedules(others).map((text) => ["note", text])
}

function settingRows({ draft, namespace, leakedSecrets }: BuiltDeployment, news: News): ReadonlyArray<Row> {
  const key = (name: string): string => descope(namespace, name)
  const templated = news.among((spec) => templatedVariables(spec).map((text) => `${text} of ${key(spec.Name)}`))
  return [
    ...rowFor("variables", templated, "filled in for each task"),
    ...rowFor("skipped", (draft.skipped ?? []).map(key), "not changed"),
    ...rowFor(
      "warning",
      leakedSecrets,
      "only for builds, but stored in the cluster. Revoke it. Then remove it with drydock secret rm",
    ),
  ]
}

function rangeRows({ specs, namespace, ranges, hasWorked }: BuiltDeployment, news: News): ReadonlyArray<Row> {
  const subject = ({ Name }: ServiceSpec, variable: string): string => `${variable} of ${descope(namespace, Name)}`
  const added = news.among((spec) => [...bridgeVariables(spec).keys()].map((name) => subject(spec, name)))
  const outdated = specs.services
    .flatMap((spec) =>
      outdatedVariables(spec, ranges).map(({ name, missing }) => ({ name: subject(spec, name), missing })),
    )
    .filter(({ name }) => !hasWorked || added.includes(name))

  const actual = [...new Set(outdated.flatMap(({ missing }) => missing))].join(", ")
  const text = `names Docker's bridge range, but a proxy or other service now connects from ${actual}`
  return rowFor(
    "variables",
    outdated.map(({ name }) => name),
    text,
  )
}

function hostPaths(spec: ServiceSpec, kind: "created" | "needed"): ReadonlyArray<string> {
  return usesOf(spec).flatMap(({ mount: { Target, VolumeOptions }, hostPath }) => {
    const { o = "", device } = VolumeOptions?.DriverConfig?.Options ?? {}
    if (kind !== (spec.Labels?.[createPathLabel + Target] ? "created" : "needed")) return []
    if (device && o.split(",").includes("bind")) return device
    return hostPath ?? []
  })
}

function hostRows({ loaded, specs, volumes }: BuiltDeployment, { among, where }: News): ReadonlyArray<Row> {
  const isOutsideCheckout = (path: string): boolean =>
    !loaded.binds.some((bind) => bind.inPlaceAs && bind.source === path)
  const created = among((spec) => hostPaths(spec, "created")).filter(isOutsideCheckout)
  const needed = among((spec) => hostPaths(spec, "needed")).filter(isOutsideCheckout)
  const anchored = (areJobs: boolean) =>
    where((spec) => hasTriggers(spec) === areJobs && pinningAnchors(spec, specs.services, volumes).length > 0)
  return [
    ...rowFor(
      "host",
      needed.filter((path) => optionalPath.test(path)),
      "the node's own, and not mounted if it is missing there",
    ),
    ...rowFor(
      "host",
      needed.filter((path) => !optionalPath.test(path)),
      "the node's own, which must exist there, and does not move with a service",
    ),
    ...rowFor("host", created, "the node's own, which is created empty if it is missing there"),
    ...rowFor(
      "host",
      anchored(false),
      "stays on its first node, with that folder. To choose the node, add the constraint node.hostname==NAME before its first start",
    ),
    ...rowFor(
      "host",
      where(
        (spec) =>
          commonFoldersOf(spec).length > 0 &&
          pinningAnchors(spec, specs.services, volumes).length === 0 &&
          constraintsOf(spec.TaskTemplate).every(({ key }) => !/^node\.(hostname|id)$/i.test(key)),
      ),
      `stays on one node with its folder, unless that is on network storage. To let it start with an empty folder on another node, set ${volumeLabel}=per-node`,
    ),
    ...rowFor(
      "host",
      anchored(true),
      "stays on the node of its first run, with that folder. To choose the node, mount a volume of a service there",
    ),
  ]
}

/**
 * Warns that replicas on different nodes do not share a host folder, as they do under compose. Each deploy repeats
 * this until the user chooses.
 */
function splitFolderRows(deployment: BuiltDeployment, plan: Deployed): ReadonlyArray<Row> {
  const { specs, namespace } = deployment
  return specs.services.flatMap((spec) =>
    usesOf(spec).flatMap(({ kind, volume = "", target }) => {
      const hasAnchor = kind === "host" && mountPointsOf(spec).includes(anchorTarget(volume))
      if (!hasAnchor || commonFoldersOf(spec).includes(volume) || runsOnOneNode(spec, deployment, plan)) return []

      const fact = `its replicas spread over the nodes, and each node has its own ${volume}`
      const constraint = sharingAdvice(spec, volume, deployment)
      // With the constraint alone, all replicas but one would have no node.
      const obstacle = spec.TaskTemplate.Placement?.MaxReplicas ? "max_replicas_per_node" : "its ports in host mode"
      const toShare = `To share the files, ${isMeantToSpread(spec) ? `remove ${obstacle}. Then ` : ""}${constraint}`
      const toAccept = `If copies will do, or the nodes share the folder, add the label ${volumeLabel}.${target}=per-node`
      return rowFor("warning", [descope(namespace, spec.Name)], `${fact}. ${toShare}. ${toAccept}`)
    }),
  )
}

/**
 * The advice on how to share a host folder among replicas. The constraint goes on every service that uses the folder,
 * or the others could land on a node where it is empty. A job with triggers takes no constraint, so it is grouped with
 * the service by a label.
 */
function sharingAdvice(spec: ServiceSpec, folder: string, { specs, namespace }: BuiltDeployment): string {
  const keysOf = (some: ReadonlyArray<ServiceSpec>): string =>
    some.map(({ Name }) => descope(namespace, Name)).join(", ")
  const users = specs.services.filter((other) => usesOf(other).some(({ volume }) => volume === folder))
  const services = users.filter((user) => !hasTriggers(user))
  const jobs = users.filter(hasTriggers)

  const constraint = `add the constraint node.hostname==NAME to ${keysOf(services)}`
  if (jobs.length === 0) return constraint
  return `${constraint}, and the label ${togetherLabel}files=true to ${keysOf([spec, ...jobs])}`
}

/** Whether a service's constraints, group or data keep all of its replicas on one node. */
function runsOnOneNode(
  spec: ServiceSpec,
  { nodes, specs, volumes }: BuiltDeployment,
  { Groups = [] }: Deployed,
): boolean {
  const constraints = constraintsOf(spec.TaskTemplate)
  if (nodes.filter((node) => nodeMatches(constraints, node)).length < 2) return true
  if (Groups.some(({ Services, Split }) => Split === undefined && Services.includes(spec.Name))) return true
  return pinningMounts(spec, specs.services, volumes).length > 0
}

function pathRows(
  { contents, namespace, deployed, paths, loaded }: BuiltDeployment,
  path: ProjectPath,
  news: News,
): ReadonlyArray<Row> {
  const { name, treatment, kind, withIgnored } = path
  const { files = 0, bytes = 0, leftOut = [], restricted = [] } = contents.get(name) ?? {}
  const size = kind === "file" ? humanSize(bytes, 3) : `${counted(files, "file")}, ${humanSize(bytes, 3)}`
  const without = leftOut.length > 0 ? `, without ${some(leftOut)}` : ""
  const volume = scope(namespace, pathKey(name))
  const exists = deployed.flatMap(mountsOf).some(({ Source }) => Source === volume)
  const hasIgnored = leftOut.some((inner) => !/(^|\/)\.git$/.test(inner)) && !withIgnored

  if (treatment === "ship") {
    const access = mayBeWritten(path, paths) ? "writable" : "read-only"
    const remark = (isIgnoredWhole(path.source, loaded.directory) ? ", although git ignores it" : "") + without
    const text = `${name}: a ${access} copy (${size})${remark}`
    return [
      remark ? ["files", text] : ["files", text, { names: [name], text: `${access} copies` }],
      ...rowFor(
        "files",
        hasIgnored && (news.isComplete || isNewPath(path)) ? [name] : [],
        `to ship what git ignores too: ${pathFlag(name, "all")}`,
      ),
      ...rowFor(
        "warning",
        restricted.length > 0 ? [some(restricted)] : [],
        "only the container's own user can read the copy. For other users: chmod o+rX",
      ),
    ]
  }

  const start = treatment === "seed" ? `starts as a copy (${size})${without}` : "starts empty"
  const local = kind === "file" || kind === "folder" ? ". Your local files are not copied" : ""
  const content = exists ? `keeps its content${local}` : `${start} if it is new`
  return [
    ["data", `${name}: volume ${volume}, which ${content}`, { names: [name], text: `each a volume, which ${content}` }],
  ]
}

const tiedToNode = `is tied to its node, and is down while that node is. Back it up. For a cache that may start empty, set ${volumeLabel}.PATH=per-node in deploy.labels`

function writableRows({ paths, namespace, volumes, nodes }: BuiltDeployment, news: News): ReadonlyArray<Row> {
  const added = news.among((spec) => mountsOf(spec).flatMap((mount) => sharedPathOf(mount) ?? []))
  const writable = paths
    .filter((path) => path.treatment === "ship" && mayBeWritten(path, paths))
    .map(({ name }) => name)
    .filter((name) => added.includes(scope(namespace, pathKey(name))))
  const data = volumes.map(({ Name, Origin }) => (Origin?.Kind === "path" ? Origin.Path : Name))
  const written = writable.filter((name) => data.includes(scope(namespace, pathKey(name))))

  const unable = nodes.filter(({ Description }) => Description?.Engine?.Labels?.[copyErrorLabel] !== undefined)

  return [
    ...rowFor("data", written, `keeps what was written, so its service ${tiedToNode}`),
    ...rowFor(
      "data",
      writable.filter((name) => !written.includes(name)),
      `once a service has written here, it ${tiedToNode}`,
    ),
    ...rowFor(
      "warning",
      unable.length > 0 ? writable : [],
      "some nodes cannot move written files. The copy is read-only where the daemon cannot reach Docker's folder",
    ),
  ]
}

function volumeRows({ draft, deployed, paths, namespace }: BuiltDeployment): ReadonlyArray<Row> {
  const names = (specs: ReadonlyArray<ServiceSpec>): ReadonlyArray<string> =>
    specs.flatMap(usesOf).flatMap(({ kind, volume }) => (kind === "named" && volume) || [])
  const ofPaths = paths.map(({ name }) => scope(namespace, pathKey(name)))
  const added = names(draft.services).filter((name) => !names(deployed).includes(name) && !ofPaths.includes(name))

  const claims = draft.services.flatMap((spec) => claimsOfSpec(spec))
  const hasHome = (volume: string): boolean =>
    claims.some(({ mount, label }) => mount.Source === volume && label !== "per-node")
  const updated = deployed.filter(({ Name }) => !draft.skipped?.includes(Name))

  return [
    ...rowFor("data", added.filter(hasHome), "kept on one node with its services. Your local data is not copied"),
    ...rowFor(
      "data",
      added.filter((name) => !hasHome(name)),
      "each node has its own",
    ),
    ...rowFor(
      "warning",
      names(updated).filter((name) => !names(draft.services).includes(name) && !ofPaths.includes(name)),
      "no longer in the project. The data is kept",
    ),
  ]
}

function serviceRows(
  deployment: BuiltDeployment,
  { among, where, changes, isReconfigured, isComplete }: News,
): ReadonlyArray<Row> {
  const {
    draft,
    ignored,
    loaded: { project },
    deployed,
    selected,
  } = deployment
  const services = [...project.services]
  const known = isComplete ? [] : deployed.flatMap(ignoredKeysOf)
  const open = among(({ Name, EndpointSpec }) =>
    (EndpointSpec?.Ports ?? []).flatMap(({ PublishMode, PublishedPort }) =>
      PublishMode === "host" ? [] : String(PublishedPort || `a free one for ${descope(project.name, Name)}`),
    ),
  )

  return [
    ...rowFor("ports", open, "open on every node, to everyone who can reach it"),
    ...rowFor(
      "restart",
      where(
        ({ Labels, TaskTemplate }) => !Labels?.[noRetryLabel] && TaskTemplate.ContainerSpec?.Labels?.[mayFinishLabel],
      ),
      "restarted after a crash, but not after exiting with 0. If it should always run, write restart: always",
    ),
    ...rowFor(
      "names",
      services.flatMap(([key, { container_name }]) => (changes(key, aliasesOf) && container_name) || []),
      "container_name works as a host name, but docker ps shows another name",
    ),
    ...rowFor(
      "ignored",
      ignored.filter((key) => !known.includes(key)),
      "no effect on a cluster",
    ),
    ...(selected.some(isReconfigured) ? (draft.notes ?? []) : []).map(noteRow),
  ]
}

/** Turns a note into a row. A note begins with the name of its service. */
function noteRow(note: string): Row {
  const [service = "", ...words] = note.split(" ")
  return ["note", note, { names: [service], text: `each ${words.join(" ")}` }]
}

/** Where a service has anonymous volumes: those of the file, and those of its image if the builder has that. */
export function unnamedVolumes({ loaded, inspected }: BuiltDeployment, key: string): ReadonlyArray<string> {
  const { volumes = [], tmpfs = [] } = loaded.project.services.get(key) ?? {}
  const mounted = [...volumes.map(({ target = "" }) => target), ...tmpfs.map((text) => text.replace(/:.*/, ""))]
  const declared = Object.keys(inspected.get(key)?.Config?.Volumes ?? {}).map(cleanPath)
  const anonymous = volumes.flatMap(({ type, source, target = "" }) => (type === "volume" && !source ? target : []))
  return [...anonymous.map(cleanPath), ...declared.filter((path) => !mounted.map(cleanPath).includes(path))]
}

function unnamedRows(deployment: BuiltDeployment, { changes, isComplete }: News): ReadonlyArray<Row> {
  const { draft, namespace, deployed } = deployment
  const temporary = draft.services
    .filter((spec) => !isJobMode(modeOf(spec)))
    .map(({ Name }) => descope(namespace, Name))
    .filter((key) => changes(key, mountPointsOf))
    .flatMap((key) =>
      unnamedVolumes(deployment, key).flatMap((path) =>
        useOf(imageVolume(path)).isDisposable ? `${path} of ${key}` : [],
      ),
    )

  const general: Row = ["data", "what a container stores outside its mounts and volumes is lost at each restart"]
  return [
    ...(isComplete || deployed.length === 0 ? [general] : []),
    ...rowFor("data", temporary, "renewed from the image at each restart"),
  ]
}
