/*
 * What a container waits for before it starts on data. The rules concern databases and protected volumes.
 *
 * 1. A database's server waits for another server of its data directory (core/model/data/servers.ts), unless they can
 *    share it. At its first start on a host folder, every known database waits for a server outside its project.
 *    A container that only has a database's mount point counts only at the first start on that data, or if it has the
 *    same image and command. Such look-alikes do not wait for each other where another service is certainly the server.
 * 2. A job or a step waits while a database of its project, to whose directory it writes, would wait by rule 1.
 * 3. On a protected volume, a task waits for a service that the leader has found to conflict with it, such as its former self.
 * 4. There it also waits for a standalone writer that may be the same program, or that may be a restore.
 *    Once a certain server has run there, a mount point alone does not make a container the same program.
 *
 * The label drydock.share, on either side, ends each of these waits.
 */

import { minutes } from "../../../core/instant.ts"
import { isWithin, repositoryOf } from "../../../core/model/data/databases.ts"
import {
  areConflictingServers,
  hasOnlyMountPoint,
  type ImageAndCommand,
  isKnownClient,
  isToleratedConflict,
  type MountedServer,
  mayBeSameDirectory,
  type PlacedMount,
  type Program,
  type ProjectDatabase,
  type Server,
  serverOf,
} from "../../../core/model/data/servers.ts"
import type { Sharing } from "../../../core/model/data/volume-orders.ts"
import type { ListedContainer, ListedMount } from "../../engine/writers.ts"

/** A container of this node. */
export interface Writer extends ListedContainer, Program<ListedMount> {
  /** The container's service, if it is a task of this cluster. A task of another swarm counts as standalone. */
  readonly service: string | undefined
  readonly isJob?: boolean
}

/** A container that is about to start. */
export interface Start {
  readonly own: Writer
  /**
   * The service whose earlier tasks count as the container's own. For a `compose run`, it is the service that is
   * copied.
   */
  readonly origin: string
  /** The protected volumes that the container writes to, by name. */
  readonly protectedVolumes: ReadonlyMap<string, Sharing>
  /** Whether the container's data is in a host folder on which its replica has not run yet. */
  readonly isNewOnFolder: boolean
  /** Whether the container's service has run on its data before. */
  readonly hasRun: boolean
  /** Whether a job, a `pre_start` step or a rollback's copy is to start, and not the container of a replica. */
  readonly isSideWork: boolean
  /** The other databases of the container's project to whose directories it writes, by service. */
  readonly databases: ReadonlyArray<readonly [string, ProjectDatabase]>
}

export interface Obstacle {
  readonly other: Writer
  /** The mount of the waiting container. */
  readonly mount: ListedMount
  readonly isServer: boolean
}

/** How long a task must have run beside a standalone writer before that writer is no longer taken for a restore. */
const harmlessAfter_ms = minutes(1)

export function findObstacle(start: Start, others: ReadonlyArray<Writer>): Obstacle | undefined {
  const running = others.filter(({ isRunning, hasShareLabel }) => isRunning && !hasShareLabel)
  const former = start.isNewOnFolder ? formerServer(start, running) : undefined
  if (former || start.own.hasShareLabel) return former
  return otherServer(start, running) ?? serverOfOwnDatabase(start, running) ?? otherWriter(start, running, others)
}

/** The running container that is a second server on the directory of `server`, also if the two can share it. */
export function findConflictingServer(start: Start, server: Server, others: ReadonlyArray<Writer>): Writer | undefined {
  const { own, hasRun } = start
  if (!server.isCertain && hasCertainServer(start, server, others))
    return conflictAmong({ ...server, ownImage: undefined, hasRun }, others)
  return conflictAmong({ ...server, hasRun, program: own }, others)
}

/** The container that a database waits for. A certain server comes first, because it does the most harm. */
function conflictAmong(server: ProjectDatabase, others: ReadonlyArray<Writer>): Writer | undefined {
  const { hasRun, program } = server
  const isLookAlike = (other: Writer): boolean =>
    program !== undefined && hasSameImage(program, other) && program.command.join() === other.command.join()
  const conflicts = others.filter((other) => {
    const theirs = other.isRunning ? serverOf(other) : undefined
    if (theirs === undefined || !areConflictingServers(server, theirs)) return false
    return !isToleratedConflict({ hasOnlyMountPoint: hasOnlyMountPoint(other) }, hasRun === true) || isLookAlike(other)
  })
  return conflicts.find((other) => serverOf(other)?.isCertain) ?? conflicts[0]
}

/** Whether another service is certainly the server of this directory. */
function hasCertainServer({ own, databases }: Start, server: Server, others: ReadonlyArray<Writer>): boolean {
  const tasks = others.filter(
    ({ isRunning, service, isJob }) => isRunning && service && service !== own.service && !isJob,
  )
  return [...databases.map(([, database]) => database), ...tasks.map(serverOf)].some(
    (other) => other?.isCertain && other.family === server.family && mayBeSameDirectory(server, other),
  )
}

const hasSameImage = (a: ImageAndCommand, b: ImageAndCommand): boolean =>
  a.imageId === b.imageId || repositoryOf(a.image) === repositoryOf(b.image)

/**
 * Rule 1: finds another running server of the data directory, if the starting container is a server that cannot share.
 */
function otherServer(start: Start, running: ReadonlyArray<Writer>): Obstacle | undefined {
  const server = serverOf(start.own)
  const other = server && !server.canShare ? findConflictingServer(start, server, running) : undefined
  return server && other && { other, mount: server.mount, isServer: true }
}

/** The server that a container would be, whatever its command. */
export const asServer = <Mount extends PlacedMount>(program: Program<Mount>): MountedServer<Mount> | undefined =>
  serverOf({ ...program, command: [], imageCommand: [] })

/**
 * Finds a database outside the project, such as one that `docker compose` has started and that still runs. The label
 * drydock.share on the starting container is ignored here, because it may be meant for its volumes.
 */
function formerServer(start: Start, running: ReadonlyArray<Writer>): Obstacle | undefined {
  const { own } = start
  const server = isKnownClient(own) ? undefined : (serverOf(own) ?? asServer(own))
  const outside = running.filter(({ project }) => project !== own.project)
  const other = server && findConflictingServer(start, { ...server, hasShareLabel: false }, outside)
  return server && other && { other, mount: server.mount, isServer: true }
}

/** Rule 2: finds a server for which a database of the project would wait, if a job or step writes to its directory. */
function serverOfOwnDatabase(start: Start, running: ReadonlyArray<Writer>): Obstacle | undefined {
  const { own, databases, isSideWork } = start
  for (const [service, database] of isSideWork ? databases : []) {
    const { directory } = database
    const mount = own.mounts.find(
      ({ place, isWritable }) => isWritable && place && (isWithin(directory, place) || isWithin(place, directory)),
    )
    const isWaiting = !running.some((other) => other.service === service)
    // A server's own `pre_start` step does not count as a first start on the data, even if the server is being renamed.
    const hasRun = database.hasRun === true || (start.hasRun && serverOf(own)?.isCertain === true)
    const other = isWaiting ? conflictAmong({ ...database, hasRun }, running) : undefined
    if (mount && other) return { other, mount, isServer: true }
  }
  return undefined
}

/** Rules 3 and 4: finds a conflicting service, or a standalone container, that writes to one of the protected volumes. */
function otherWriter(start: Start, running: ReadonlyArray<Writer>, all: ReadonlyArray<Writer>): Obstacle | undefined {
  const { own, origin, protectedVolumes } = start
  const earlierTasks = all.filter(({ service }) => service === own.service || service === origin)
  for (const mount of own.mounts) {
    const sharing = mount.isWritable ? protectedVolumes.get(mount.volume ?? "") : undefined
    if (sharing === undefined) continue

    const other = running.find((other) => {
      const theirs = other.mounts.filter(({ volume, isWritable }) => isWritable && volume === mount.volume)
      if (theirs.length === 0) return false
      if (other.service !== undefined) return areConflictingServices(sharing, own.service ?? "", other.service)
      if (sharing.containers?.includes(other.name)) return false

      const hasSameTarget = theirs.some(({ target }) => target === mount.target)
      const isAlike = hasSameImage(own, other) || (hasSameTarget && !isMereNeighbour(start, mount, other))
      const mayBeRestore = !other.hasRestartPolicy && !earlierTasks.some((task) => hasRunBeside(task, other))
      return (isAlike && !isKnownClient(other)) || mayBeRestore
    })
    if (other) return { other, mount, isServer: false }
  }
  return undefined
}

/** Whether a certain server has run on this data before, and nothing shows that `other` is such a server too. */
function isMereNeighbour({ own, hasRun, isSideWork, databases }: Start, mount: ListedMount, other: Writer): boolean {
  // A job or step is judged like the database that it writes to, because its wait would keep that database down.
  const served = isSideWork ? databases.flatMap(([, database]) => (database.hasRun ? database : [])) : []
  const server = [hasRun ? serverOf(own) : undefined, ...served].find((server) => server?.isCertain)
  if (server === undefined) return false
  if (serverOf(other)) return hasOnlyMountPoint(other)
  // A mount point such as /data/db is too common to show a database, but an image that declares it may be one.
  return !(isWithin(server.directory, mount.place) && other.imageVolumes?.includes(mount.target))
}

const areConflictingServices = ({ rivals }: Sharing, a: string, b: string): boolean =>
  a !== b && rivals.some((pair) => pair.includes(a) && pair.includes(b))

const hasRunBeside = ({ ran: a }: Writer, { ran: b }: Writer): boolean =>
  a !== undefined && b !== undefined && Math.min(a.to, b.to) - Math.max(a.from, b.from) >= harmlessAfter_ms
