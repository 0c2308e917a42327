// Decides about a project's paths with what the cluster knows, and reads the files to upload.

import { filesImageOf, pathKey } from "../../core/model/data/project-files.ts"
import { mountsOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope, scope } from "../../core/model/stack.ts"
import { resolve } from "../../core/platform/path.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import { CliError } from "../errors.ts"
import { shipFiles } from "../shipping/ship.ts"
import { contentsOf, needsUpload } from "./contents.ts"
import type { PlannedPaths } from "./deployment.ts"
import type { Deployer } from "./events.ts"
import type { DeployableProject } from "./load.ts"
import { emptyReplacement, hiddenWrites, incompleteCheckout } from "./losses.ts"
import { innerMounts, type ShippedFiles } from "./mounts.ts"
import type { DeployOptions } from "./options.ts"
import { PathError, type PathRefusal, pathFlag } from "./path-error.ts"
import { rememberedPaths } from "./path-labels.ts"
import { type Answers, below, decidePaths, mapPaths, type ProjectPath, pathName, pathRefusal } from "./paths.ts"
import type { Umasks } from "./umask.ts"

interface Facts {
  readonly loaded: DeployableProject
  readonly selected: ReadonlyArray<string>
  readonly deployed: ReadonlyArray<ServiceSpec>
  readonly volumes: ReadonlyArray<ShownVolume>
  readonly nodes: ReadonlyArray<{ readonly ID: string }>
  readonly umasks: Umasks
  readonly flagged: Answers
  readonly lastAnswers: Readonly<Record<string, string>>
}

export const answersIn = ({ paths = [] }: DeployOptions, directory: string): Answers =>
  new Map(paths.map(([path, answer]) => [pathName(directory, resolve(directory, path)), answer]))

export async function planPaths(caller: Deployer, facts: Facts, refusals: Array<PathRefusal>): Promise<PlannedPaths> {
  const { loaded, selected, deployed, flagged, umasks } = facts
  const stack = loaded.project.name
  const own = loaded.binds.filter(({ isOfProject, service }) => isOfProject && selected.includes(service))
  checkAnswers(flagged, loaded)

  const updated = deployed.filter(({ Name }) => selected.includes(descope(stack, Name)))
  const volumes = facts.volumes.filter(({ Policy }) => Policy !== "per-node").map(({ Name }) => Name)
  const written = facts.volumes.flatMap(({ Origin }) => (Origin?.Kind === "path" ? Origin.Path : []))
  // A new record does not count as created: a release that could not pull its image leaves one, but nothing on a node.
  const created = volumes.filter((name) => !facts.volumes.some(({ Name, IsNew }) => IsNew && Name === name))
  const known = {
    flagged,
    lastAnswers: facts.lastAnswers,
    kept: facts.volumes.filter(({ Name }) => created.includes(Name)),
    volumes: [...volumes, ...written],
    created: [...created, ...written],
    remembered: rememberedPaths(loaded, [...deployed, ...updated]),
  }
  const open: Array<PathRefusal> = []
  const all = decidePaths(loaded, known, open)
  const inner = own.flatMap((bind) => innerMounts(loaded.project.services.get(bind.service) ?? {}, bind, all))
  const sources = [...own, ...inner.map(({ path }) => path)].map(({ source }) => source)
  const decided = all.filter(({ source }) => sources.includes(source))
  // Another service's refused folder matters if it is within a path that is shipped now, since it may be data.
  const matters = ({ source = "" }: PathRefusal): boolean =>
    own.some((bind) => below(bind.source, source) !== undefined)
  refusals.push(...open.filter(matters))

  const seeds = seedsIn(deployed, decided)
  const uploads = decided.filter((path) => !seeds.has(path.name) && needsUpload(loaded, path))
  const lostVolumes = lostSeedVolumes(uploads, stack, facts)
  const contents = new Map(
    mapPaths(loaded, uploads, refusals, (path) => {
      if (path.treatment === "seed" && !lostVolumes.has(path.name)) checkSeed(path, stack, created)
      return [path.name, contentsOf(loaded, path, all, umasks)] as const
    }),
  )

  const paths = decided.map((path) => ({ ...path, extent: contents.get(path.name)?.extent }))
  for (const path of paths) {
    const question =
      incompleteCheckout(path) ??
      emptyReplacement(stack, path, updated, known) ??
      hiddenWrites(stack, path, all, written)
    if (question && !(await isDeployed(caller, stack, path, contents)))
      refusals.push(pathRefusal(loaded, path, question))
  }
  return { paths, otherPaths: all.filter((path) => !decided.includes(path)), contents, seeds, lostVolumes }
}

function checkAnswers(flagged: Answers, { binds, directory, checkout }: DeployableProject): void {
  const known = new Set(binds.flatMap(({ isOfProject, source }) => (isOfProject ? pathName(directory, source) : [])))
  for (const [name, answer] of flagged) {
    if (known.has(name) || answer === "detach") continue
    if (checkout) throw new CliError(`${pathFlag(name, answer)}: a project in place mounts its paths as they are`)
    const mounted = [...known].join(", ") || "none of its files"
    throw new CliError(`${pathFlag(name, answer)}: the project does not mount ${name}. It mounts ${mounted}`)
  }
}

/** Whether the last release has exactly these files. */
export async function isDeployed(
  caller: Deployer,
  stack: string,
  { name, earlier }: Pick<ProjectPath, "name" | "earlier">,
  contents: PlannedPaths["contents"],
): Promise<boolean> {
  const tar = contents.get(name)?.tar
  const options = { manager: caller.engine, stack, name: `files-${pathKey(name)}`, dryRun: true }
  return tar !== undefined && (await shipFiles(tar, options)).image === earlier?.image
}

function seedsIn(deployed: ReadonlyArray<ServiceSpec>, paths: ReadonlyArray<ProjectPath>): PlannedPaths["seeds"] {
  const seeds = new Map<string, ShippedFiles>()
  for (const { name, treatment, earlier, wasVolume } of paths) {
    if (treatment === "ship" || treatment !== earlier?.treatment || wasVolume === undefined) continue
    const mount = deployed.flatMap(mountsOf).find(({ Source }) => Source === wasVolume)
    const image = mount && filesImageOf(mount)
    const subpath = mount?.VolumeOptions?.Subpath
    // The image of an empty folder is the same in every checkout, so it can be uploaded again if it is lost.
    const isEmptyFolder = treatment === "empty" && !subpath
    if (image && !isEmptyFolder) seeds.set(name, { image, subpath })
  }
  return seeds
}

/** The volumes to seed whose data is lost. A home that is only down may come back, so its volume does not count. */
function lostSeedVolumes(
  paths: ReadonlyArray<ProjectPath>,
  namespace: string,
  { volumes, nodes }: Facts,
): PlannedPaths["lostVolumes"] {
  const lost = new Map<string, string>()
  for (const { name, treatment, by } of paths) {
    const volume = volumes.find(({ Name }) => Name === scope(namespace, pathKey(name)))
    if (treatment !== "seed" || by !== "flag" || volume?.HomeID === undefined) continue
    if (volume.IsMissing || !nodes.some(({ ID }) => ID === volume.HomeID)) lost.set(name, volume.Name)
  }
  return lost
}

/** Refuses to seed a volume that exists. It may be left from an earlier deploy, even of a stack that was removed. */
function checkSeed({ name }: ProjectPath, stack: string, volumes: ReadonlyArray<string>): void {
  const volume = scope(stack, pathKey(name))
  if (!volumes.includes(volume)) return
  throw new PathError(
    `cannot seed the volume ${volume}, which exists`,
    `to keep its content, pass ${pathFlag(name, "empty")}. To replace it, use 'drydock volume import'`,
  )
}
