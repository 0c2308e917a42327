// Says what will differ from docker compose on the user's machine.

import { imageOf } from "../../client/deploy/convert.ts"
import { hasUnignoredFiles } from "../../client/deploy/ignored.ts"
import { ignoredKeysOf } from "../../client/deploy/ignored-keys.ts"
import { mayBeWritten } from "../../client/deploy/mounts.ts"
import { pathFlag, some } from "../../client/deploy/path-error.ts"
import type { ProjectPath } from "../../client/deploy/paths.ts"
import { templatedVariables } from "../../client/deploy/variables.ts"
import { cleanPath } from "../../core/go/path.ts"
import { humanSize } from "../../core/go/units.ts"
import { runOnceLabel } from "../../core/model/carried/dependencies.ts"
import { isJobMode, modeOf } from "../../core/model/defaults.ts"
import { sharedPathOf } from "../../core/model/kept-volumes.ts"
import { imageVolume, mountsOf, useOf, usesOf } from "../../core/model/mounts.ts"
import { filesLabel, pathKey } from "../../core/model/project-files.ts"
import { createPathLabel } from "../../core/model/project-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import { descope, imageLabel, scope } from "../../core/model/stack.ts"
import { copyErrorLabel } from "../../core/model/volume.ts"
import { volumeLabel } from "../../core/model/volume-labels.ts"
import type { Deployed, ShownStep } from "../../nodes/protocol/release.ts"
import { mayFinishLabel } from "../../scheduler/orchestrator/restart-policy.ts"
import type { Change } from "../../scheduler/spec-diff.ts"
import { isEqualSpec } from "../../scheduler/spec-equality.ts"
import { claimsOfSpec } from "../../scheduler/volumes/claims.ts"
import type { Row } from "../stack/plan/rows.ts"
import { counted } from "../watch/words.ts"
import { platformName } from "./images.ts"
import type { BuiltDeployment } from "./shipments.ts"

/** A row about these names, if there are any. */
export const rowFor = (topic: string, names: ReadonlyArray<string>, text: string): ReadonlyArray<Row> =>
  names.length > 0 ? [[topic, `${[...new Set(names)].join(", ")}: ${text}`]] : []

/** What earlier deploys have not said, judged by what they have left in the cluster. */
interface News {
  readonly isComplete: boolean
  /** What a function finds in the new specs, and not in the deployed ones. */
  among(find: (spec: ServiceSpec) => ReadonlyArray<string>): ReadonlyArray<string>
  /** The keys of the services that pass a test, and did not before. */
  where(test: (spec: ServiceSpec) => unknown): ReadonlyArray<string>
  /** Whether a service is created, or differs from the deployed one in this part of its spec. */
  changes(key: string, part: (spec: ServiceSpec) => unknown): boolean
  /** Whether a service is created, or changes in more than its code and variables. */
  isReconfigured(key: string): boolean
}

function newsOf({ specs, deployed, namespace }: BuiltDeployment, { Steps }: Deployed, isComplete: boolean): News {
  const among: News["among"] = (find) => {
    const known = isComplete ? [] : deployed.flatMap(find)
    return specs.services.flatMap(find).filter((name) => !known.includes(name))
  }
  const stepOf = (key: string): ShownStep | undefined =>
    Steps.find(({ Kind, Name }) => Kind === "service" && Name === scope(namespace, key))
  const isNew = (key: string): boolean => isComplete || stepOf(key)?.Action === "create"

  return {
    isComplete,
    among,
    where: (test) => among((spec) => (test(spec) ? [descope(namespace, spec.Name)] : [])),
    changes: (key, part) => {
      const [before, after] = [deployed, specs.services].map((all) =>
        all.find(({ Name }) => Name === scope(namespace, key)),
      )
      if (isNew(key)) return true
      return before !== undefined && after !== undefined && !isEqualSpec(part(before), part(after))
    },
    isReconfigured: (key) => isNew(key) || !(stepOf(key)?.Changes ?? []).every(isRoutine),
  }
}

/** What most deploys change: the image, the project's files, a variable, and with them the run of a job. */
function isRoutine({ path }: Change): boolean {
  const container = "TaskTemplate.ContainerSpec"
  if (path === `${container}.Image` || path.startsWith(`${container}.Env.`)) return true
  return [imageLabel, filesLabel, runOnceLabel].some((label) => path.endsWith(`Labels.${label}`))
}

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
    ...volumeRows(deployment),
    ...unnamedRows(deployment, news),
    ...hostRows(news),
    ...serviceRows(deployment, news),
    ...settingRows(deployment, news),
  ]
}

/** Whoever asks again for a seeded or empty volume has to hear that it keeps its content. */
const isNewPath = ({ earlier, treatment, by, withIgnored }: ProjectPath): boolean =>
  earlier?.treatment !== treatment || earlier.withIgnored !== withIgnored || (by === "flag" && treatment !== "ship")

/** Whether a new version of a path lacks files, or has some that not everyone can read. */
function shipsPartly({ contents, shipped }: BuiltDeployment, { name, earlier, treatment }: ProjectPath): boolean {
  const { leftOut = [], restricted = [] } = contents.get(name) ?? {}
  const hasChanged = treatment === "ship" && shipped.files.get(name)?.image !== earlier?.image
  return hasChanged && leftOut.length + restricted.length > 0
}

/** Files that git neither tracks nor ignores may be meant for the cluster, so each deploy names them until the user chooses. */
function localFileRows({ name, source, kind, treatment, by }: ProjectPath): ReadonlyArray<Row> {
  if (treatment !== "empty" || by !== "rule" || kind !== "folder" || !hasUnignoredFiles(source)) return []
  const choices = `To ship them: ${pathFlag(name, "ship")}. To end this notice: ${pathFlag(name, "empty")}`
  return [["files", `${name}: stays a volume, and your local files in it are not copied. ${choices}`]]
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
      "only for builds, but stored in the cluster. Revoke it, and remove it with drydock secret rm",
    ),
  ]
}

function hostPaths(spec: ServiceSpec, kind: "created" | "needed"): ReadonlyArray<string> {
  return usesOf(spec).flatMap(({ mount: { Target, VolumeOptions }, hostPath }) => {
    const { o = "", device } = VolumeOptions?.DriverConfig?.Options ?? {}
    if (kind !== (spec.Labels?.[createPathLabel + Target] ? "created" : "needed")) return []
    if (device && o.split(",").includes("bind")) return device
    return hostPath ?? []
  })
}

function hostRows({ among, where }: News): ReadonlyArray<Row> {
  const created = among((spec) => hostPaths(spec, "created"))
  const needed = among((spec) => hostPaths(spec, "needed"))
  const anchored = where((spec) => usesOf(spec).some(({ kind }) => kind === "anchor"))
  return [
    ...rowFor("host", needed, "the node's own, which must exist there, and does not move with a service"),
    ...rowFor("host", created, "the node's own, which is created empty if it is missing there"),
    ...rowFor(
      "host",
      anchored,
      "stays on its first node, with that folder. To choose the node, add the constraint node.hostname==NAME",
    ),
  ]
}

function imageRows(
  { images: { builder, platforms, unpublished }, nodes }: BuiltDeployment,
  news: News,
): ReadonlyArray<Row> {
  const added = news.where((spec) => isShipped(imageOf(spec)))
  const where = builder?.host ?? "the manager"
  return [...new Set([...platforms.values()].map(platformName))].flatMap((name) => {
    const keys = [...platforms].flatMap(([key, platform]) =>
      platformName(platform) === name && added.includes(key) ? key : [],
    )
    const able = nodes.filter(({ Description }) => platformName(Description?.Platform) === name)
    return [
      ...rowFor(
        "build",
        keys.filter((key) => !unpublished.includes(key)),
        `for ${name}, on ${where}`,
      ),
      ...rowFor(
        "image",
        keys.filter((key) => unpublished.includes(key)),
        `not pulled from a registry, but copied from ${where}`,
      ),
      ...rowFor(
        "platform",
        able.length < nodes.length ? keys : [],
        `only on the ${counted(able.length, "node")} with ${name}`,
      ),
    ]
  })
}

function pathRows(
  { contents, namespace, deployed, paths }: BuiltDeployment,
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

  if (treatment === "ship")
    return [
      ["files", `${name}: a ${mayBeWritten(path, paths) ? "writable" : "read-only"} copy (${size})${without}`],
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

  const start = treatment === "seed" ? `starts as a copy (${size})${without}` : "starts empty"
  const local = kind === "file" || kind === "folder" ? ". Your local files are not copied" : ""
  const content = exists ? `keeps its content${local}` : `${start} if it is new`
  return [["data", `${name}: volume ${volume}, which ${content}`]]
}

const waitsForNode = `waits for its node if that is lost. To fail over without the data, set ${volumeLabel}.PATH=per-node in deploy.labels`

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
    ...rowFor("data", written, `keeps what was written, so its service ${waitsForNode}`),
    ...rowFor(
      "data",
      writable.filter((name) => !written.includes(name)),
      `after the first write, its service ${waitsForNode}`,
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
  const open = among(({ EndpointSpec }) =>
    (EndpointSpec?.Ports ?? []).flatMap(({ PublishMode, PublishedPort }) =>
      PublishMode === "host" ? [] : `${PublishedPort || "one that is free"}`,
    ),
  )

  return [
    ...rowFor("ports", open.length > 0 ? [some(open)] : [], "open on every node, to everyone who can reach it"),
    ...rowFor(
      "restart",
      where(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Labels?.[mayFinishLabel]),
      "restarted except after exit code 0. For a server, write restart: always",
    ),
    ...rowFor(
      "names",
      services.flatMap(([key, { container_name }]) => (changes(key, aliasesOf) && container_name) || []),
      "found by DNS, but the container has another name",
    ),
    ...rowFor(
      "ignored",
      ignored.filter((key) => !known.includes(key)),
      "no effect on a cluster",
    ),
    ...(selected.some(isReconfigured) ? (draft.notes ?? []) : []).map((note): Row => ["note", note]),
  ]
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
