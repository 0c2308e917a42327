// For a new database that finds existing data, finds the version that last opened that data. `compose up` would
// continue with that version.

import { listed } from "../../../core/counted.ts"
import type { FormerImage } from "../../../core/model/cluster.ts"
import { isDataFolder, isKnownDatabase } from "../../../core/model/data/databases.ts"
import { filesImageOf, pathKey } from "../../../core/model/data/project-files.ts"
import { type MountUse, usesOf } from "../../../core/model/mounts.ts"
import { nodeName } from "../../../core/model/node.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { scope } from "../../../core/model/stack.ts"
import type { NodeImage } from "../../../nodes/protocol/node-image.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"
import * as api from "../../api/index.ts"
import { ifAnswered } from "../../errors.ts"
import type { Node } from "../../types.ts"
import { hasFiles, recordOf } from "../data/holders.ts"
import type { FirstVersion, PlannedDeployment } from "../deployment.ts"
import type { Deployer } from "../events.ts"
import { pinnedTo, tagOf } from "./held-tags.ts"
import { ask } from "./moved-tags.ts"

/** The version that last opened a database's data. Undefined if it starts without data. */
export async function findFirstVersion(
  caller: Deployer,
  planned: PlannedDeployment,
  spec: ServiceSpec,
): Promise<FirstVersion | undefined> {
  const data = usesOf(spec).filter((use) => use.volume && isDataFolder(spec, use))
  // Without a volume at the usual data folder, check all writable named volumes: a config file may have moved the data.
  const uses = data.length > 0 ? data : usesOf(spec).filter(({ kind, isWritable }) => kind === "named" && isWritable)
  const found = await Promise.all(uses.map((use) => versionOfData(caller, planned, spec, use)))
  return found.find((version) => version?.image) ?? found.find(Boolean)
}

export const remembered = (image: string): FirstVersion => ({ image, source: "that the cluster remembers" })

async function versionOfData(
  caller: Deployer,
  planned: PlannedDeployment,
  spec: ServiceSpec,
  use: MountUse,
): Promise<FirstVersion | undefined> {
  const { nodes, volumes, formerImages, deployed } = planned
  const tag = tagOf(spec)
  const record = recordOf(use, volumes)
  const { HomeID, FormerMounts = [], Services = [], LastImport, LastMove, Copies = [] } = record ?? {}
  const predecessors = FormerMounts.filter(({ Target }) => Target === use.target).map(({ Service }) => Service)
  const isOfData = ({ Service, Image }: FormerImage) => predecessors.includes(Service) && Image.startsWith(`${tag}@`)
  const former = formerImages.findLast(isOfData)
  if (former) return remembered(former.Image)
  if (deployed.some((other) => other.Name !== spec.Name && Services.includes(other.Name) && isKnownDatabase(other)))
    return undefined
  if (LastImport && !LastImport.Error) return { source: "its data was imported" }
  if (filesImageOf(use.mount))
    return (record ? undefined : await versionOfSeed(caller, planned, tag, use)) ?? { source: "its data is seeded" }

  const candidates = nodes.filter((node) =>
    HomeID ? node.ID === HomeID : nodeMatches(constraintsOf(spec.TaskTemplate), node),
  )
  const answers = await Promise.all(
    candidates.map(({ ID, Status }) => (Status.State === "down" ? undefined : hasFiles(caller, ID, use))),
  )
  const holders = candidates.filter((_, index) => answers[index])
  // Nodes that are down do not matter unless the cluster knows of data, because the database starts on one that is up.
  const startsAfresh = record === undefined && candidates.some(({ Status }) => Status.State !== "down")
  const silent = candidates
    .filter(({ Status }, index) => answers[index] === undefined && !(startsAfresh && Status.State === "down"))
    .map(nodeName)
  if (holders.length === 0) return silent.length > 0 ? { source: `${listed(silent)} did not answer` } : undefined

  // After an earlier task, the node's tag does not show the version: tasks pull by digest, which does not update the
  // tag.
  if (predecessors.length > 0) return { source: "the cluster does not remember it" }

  const imageOn = ({ ID }: Node) =>
    ask(caller, (engine) => api.inspectNodeImage(engine, ID, tag, use.hostPath ?? use.volume))
  const origin = LastMove?.Result === "moved" ? LastMove.From : Copies.findLast(({ Kind }) => Kind === "kept")?.Node
  if (origin !== undefined) {
    const node = nodes.find((other) => nodeName(other) === origin)
    const image = node && (await imageOn(node))
    return image?.Container ? versionIn(image, tag, origin) : { source: "its data was moved" }
  }

  const found = await Promise.all(holders.map(async (node) => versionIn(await imageOn(node), tag, nodeName(node))))
  const isUnanimous = found.every(({ image }) => image === found[0]?.image)
  return isUnanimous ? found[0] : { source: `${listed(holders.map(nodeName))} have such data, and differ in ${tag}` }
}

/**
 * The version that last ran on the folder that seeds a volume. Only an engine of this machine can have mounted the
 * project's folder.
 */
async function versionOfSeed(
  caller: Deployer,
  { paths, namespace, images }: PlannedDeployment,
  tag: string,
  { volume }: MountUse,
): Promise<FirstVersion | undefined> {
  const folder = paths.find(({ name }) => scope(namespace, pathKey(name)) === volume)?.source
  for (const local of [caller, images.builder]) {
    if (!local?.host.startsWith("unix://")) continue
    const image = await ifAnswered(api.inspectImageOnFolder(local.engine, tag, folder))
    if (image?.Container) return versionIn(image, tag, "this machine")
  }
  return undefined
}

function versionIn(found: NodeImage | undefined, tag: string, host: string): FirstVersion {
  const image = pinnedTo(tag, found?.RepoDigests)
  if (image === undefined) return { source: `${host} has no ${tag} from a registry` }
  return { image, source: `of the ${found?.Container ? `container ${found.Container}` : `tag ${tag}`} on ${host}` }
}
