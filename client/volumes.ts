// Asks a cluster where its volumes are, and replaces their data.

import type { Readable } from "node:stream"
import { cleanPath } from "../core/go/path.ts"
import { isOfProject } from "../core/model/labels/project-labels.ts"
import { usesOf } from "../core/model/mounts.ts"
import type { ServiceSpec } from "../core/model/service.ts"
import { stackNameOf } from "../core/model/stack.ts"
import { shellWord } from "../core/shell-word.ts"
import { shownLine } from "../core/shown-text.ts"
import type { ClusterVolumes, ShownVolume } from "../scheduler/volumes/view.ts"
import * as api from "./api/index.ts"
import type { Caller } from "./caller.ts"
import { CliError, ifAnswered, isTemporary, isUnknownRoute, ResponseError } from "./errors.ts"
import { needing } from "./missing-routes.ts"
import { poll, reportLoss, type Waiter } from "./poll.ts"
import { linesOf } from "./tasks/output.ts"

/** The cluster's volumes. Undefined on Docker's swarm, and on a cluster that does not keep homes yet. */
export async function volumesIfKnown(
  caller: Pick<Caller, "engine">,
  stack?: string,
): Promise<ClusterVolumes | undefined> {
  try {
    return await api.listClusterVolumes(caller.engine, stack ? { query: { stack } } : {})
  } catch (error) {
    if (isUnknownRoute(error) || (error instanceof ResponseError && error.status === 501)) return undefined
    throw error
  }
}

export async function findVolume(caller: Pick<Caller, "engine">, name: string): Promise<ShownVolume | undefined> {
  return (await needing("volumes", api.listClusterVolumes(caller.engine, { query: { name } }))).Volumes[0]
}

/**
 * Throws CliError if `name` is a path, with the volumes that have its data. Users may try a path, because a deploy
 * refers to some data that way.
 */
export async function refusePath(caller: Pick<Caller, "engine">, name: string): Promise<void> {
  if (!/^\.*$|\//.test(name)) return
  const { Volumes } = await needing("archives", api.listClusterVolumes(caller.engine))
  const hints = Volumes.flatMap(({ Name, Origin, ProjectPath, HostFolder, Home }) => {
    const path = HostFolder ?? (Origin?.Kind === "anonymous" ? Origin.Target : ProjectPath)
    if (path === undefined || cleanPath(path) !== cleanPath(name)) return []
    if (HostFolder) return `${path} is a folder on ${Home}. Copy it there, or with 'drydock compose cp'`
    return `${path}${Origin?.Kind === "anonymous" ? ` of ${Origin.Service}` : ""} is in the volume ${Name}`
  })
  const lines = [`"${name}" is not the name of a volume: see 'drydock volume ls --cluster'`, ...hints]
  throw new CliError(lines.map(shownLine).join("\n"))
}

/** Replaces a volume's data. Returns the lines that say where it is now, and where the old data is. */
export async function importArchive(caller: Waiter, name: string, body: Readable, node?: string): Promise<string> {
  // Check the name and do a dry run first, so that a refusal comes before the upload.
  await refusePath(caller, name)
  const { NodeID } = await needing("archives", api.importVolume(caller.engine, name, { query: { node, dryRun: 1 } }))
  const before = await findVolume(caller, name)
  const { ID, Node } = await api.importVolume(caller.engine, name, { query: { node: NodeID }, body })
  const volume = await awaitImport(caller, name, ID)

  const lines = [`Imported ${name} on ${Node}.`, ...describeAside(volume)]
  if (volume.Copies.some((copy) => copy.Node === before?.Home))
    lines.push(`The copy on ${before?.Home} is kept until you remove it there.`)
  if (before?.Policy !== volume.Policy)
    lines.push(`Its policy is ${volume.Policy}, so its tasks run where the data is.`)
  lines.push(...volume.Services.map((service) => `To check its service: drydock service ps ${shellWord(service)}`))
  return `${lines.map(shownLine).join("\n")}\n`
}

export const describeAside = ({ LastImport }: ShownVolume): ReadonlyArray<string> =>
  LastImport?.SetAside ? [`The files that were there are now in the volume ${LastImport.SetAside}.`] : []

/**
 * Waits until the leader has ended an import, and throws if it has failed or its node is down. The import does not need
 * this client.
 */
export function awaitImport(caller: Waiter, name: string, id: string): Promise<ShownVolume> {
  const look = async (): Promise<ShownVolume | undefined> => {
    const volume = await findVolume(caller, name)
    const { Import, LastImport } = volume ?? {}
    if (Import?.ID === id && Import.IsStuck)
      throw new CliError(shownLine(`${Import.To} is down. The data of ${name} is replaced when it is back`))
    if (Import?.ID === id) return undefined
    if (volume && LastImport?.ID === id && LastImport.Error === undefined) return volume
    // The cluster forgets a volume that has never had a home, and the error with it.
    const advice = volume
      ? "see 'drydock volume ls --cluster'"
      : "check that its node is up, and that the volume there has no running container, driver or options"
    const reason = LastImport?.ID === id ? LastImport.Error : advice
    throw new CliError(shownLine(`The data of ${name} was not replaced: ${reason}`))
  }
  return poll(caller, look, { isLost: isTemporary, onLost: reportLoss(caller) })
}

/** Warnings for those of these newly started services whose folder has lost its files. */
export const resetWarnings = (
  known: ClusterVolumes | undefined,
  services: ReadonlyArray<string>,
): ReadonlyArray<string> =>
  (known?.Folders ?? [])
    .filter(({ Service, WasReset }) => WasReset && services.includes(Service))
    .map(({ Service, Path, Node }) =>
      shownLine(
        `Warning: ${Service} has started on an empty folder: ${Path} on ${Node} had files before it was stopped`,
      ),
    )

/** Warns if a service has started on an empty folder. Call it when a service runs that was stopped, or scaled to 0. */
export async function warnOfReset(caller: Pick<Caller, "engine" | "err">, spec: ServiceSpec): Promise<void> {
  if (!isOfProject(spec.Labels) || !usesOf(spec).some(({ folder }) => folder)) return
  caller.err(linesOf(resetWarnings(await ifAnswered(volumesIfKnown(caller, stackNameOf(spec))), [spec.Name])))
}
