/*
 * What a container waits for before it starts on data. The rules concern projects and protected volumes.
 *
 * 1. A database's server waits for another server of its data directory (core/model/data/servers.ts), unless they can
 *    share it. At its first start on a host folder, every known database waits for a server outside its project.
 * 2. A job or a step waits while a database of its project, to whose directory it writes, would wait by rule 1.
 * 3. On a protected volume, a task waits for a service that the leader calls its rival, such as its former self.
 * 4. There it also waits for a standalone writer that may be the same program, or that may be a restore.
 *
 * The label drydock.share, on either side, ends each of these waits.
 */

import { minutes } from "../../../core/instant.ts"
import { isWithin, repositoryOf } from "../../../core/model/data/databases.ts"
import {
  areRivalServers,
  isKnownClient,
  type Program,
  type Server,
  serverOf,
} from "../../../core/model/data/servers.ts"
import type { Sharing } from "../../../core/model/data/volume-orders.ts"
import type { ListedContainer, ListedMount } from "../../engine/writers.ts"

/** A container of this node. */
export interface Writer extends ListedContainer, Program<ListedMount> {
  /** Only for a task of this cluster. A task of another swarm counts as standalone. */
  readonly service: string | undefined
}

/** A container that is about to start. */
export interface Start {
  readonly own: Writer
  /** The service whose earlier tasks count as its own. That of a `compose run` is the one that it copies. */
  readonly origin: string
  /** The protected volumes that it writes to, by name. */
  readonly protectedVolumes: ReadonlyMap<string, Sharing>
  /** Its data is in a host folder on which its replica has not run yet. */
  readonly isNewOnFolder: boolean
  /** For a job or a step: the databases of its project, by service. */
  readonly databases: ReadonlyArray<readonly [string, Server]>
}

export interface Obstacle {
  readonly other: Writer
  /** The mount of the waiting container. */
  readonly mount: ListedMount
  readonly isServer: boolean
}

/** A standalone writer beside which a task has run for this long is taken for a harmless neighbour. */
const harmlessAfter_ms = minutes(1)

export function findObstacle(start: Start, others: ReadonlyArray<Writer>): Obstacle | undefined {
  const running = others.filter(({ isRunning, hasShareLabel }) => isRunning && !hasShareLabel)
  const former = start.isNewOnFolder ? formerServer(start, running) : undefined
  if (former || start.own.hasShareLabel) return former
  return otherServer(start, running) ?? serverOfOwnDatabase(start, running) ?? otherWriter(start, running, others)
}

/** The running container that is a second server on this one's directory, also if the two can share it. */
export const findRivalServer = (server: Server, others: ReadonlyArray<Writer>): Writer | undefined =>
  others.find((other) => {
    const theirs = other.isRunning ? serverOf(other) : undefined
    return theirs !== undefined && areRivalServers(server, theirs)
  })

/** Rule 1. */
function otherServer({ own }: Start, running: ReadonlyArray<Writer>): Obstacle | undefined {
  const server = serverOf(own)
  const other = server && !server.canShare ? findRivalServer(server, running) : undefined
  return server && other && { other, mount: server.mount, isServer: true }
}

/** The database that `docker compose` has started may still run. A container's label may be meant for its volumes. */
function formerServer({ own }: Start, running: ReadonlyArray<Writer>): Obstacle | undefined {
  const server = isKnownClient(own) ? undefined : (serverOf(own) ?? serverOf({ ...own, command: [], imageCommand: [] }))
  const outside = running.filter(({ project }) => project !== own.project)
  const other = server && findRivalServer({ ...server, hasShareLabel: false }, outside)
  return server && other && { other, mount: server.mount, isServer: true }
}

/** Rule 2. */
function serverOfOwnDatabase({ own, databases }: Start, running: ReadonlyArray<Writer>): Obstacle | undefined {
  for (const [service, database] of databases) {
    const { directory } = database
    const mount = own.mounts.find(
      ({ place, isWritable }) => isWritable && place && (isWithin(directory, place) || isWithin(place, directory)),
    )
    const isWaiting = !running.some((other) => other.service === service)
    const other = isWaiting ? findRivalServer(database, running) : undefined
    if (mount && other) return { other, mount, isServer: true }
  }
  return undefined
}

/** Rules 3 and 4. */
function otherWriter(start: Start, running: ReadonlyArray<Writer>, all: ReadonlyArray<Writer>): Obstacle | undefined {
  const { own, origin, protectedVolumes } = start
  const earlierTasks = all.filter(({ service }) => service === own.service || service === origin)
  for (const mount of own.mounts) {
    const sharing = mount.isWritable ? protectedVolumes.get(mount.volume ?? "") : undefined
    if (sharing === undefined) continue

    const other = running.find((other) => {
      const theirs = other.mounts.filter(({ volume, isWritable }) => isWritable && volume === mount.volume)
      if (theirs.length === 0) return false
      if (other.service !== undefined) return areRivalServices(sharing, own.service ?? "", other.service)
      if (sharing.containers?.includes(other.name)) return false

      const hasSameImage = other.imageId === own.imageId || repositoryOf(other.image) === repositoryOf(own.image)
      const isAlike = hasSameImage || theirs.some(({ target }) => target === mount.target)
      const mayBeRestore = !other.hasRestartPolicy && !earlierTasks.some((task) => hasRunBeside(task, other))
      return (isAlike && !isKnownClient(other)) || mayBeRestore
    })
    if (other) return { other, mount, isServer: false }
  }
  return undefined
}

const areRivalServices = ({ rivals }: Sharing, a: string, b: string): boolean =>
  a !== b && rivals.some((pair) => pair.includes(a) && pair.includes(b))

const hasRunBeside = ({ ran: a }: Writer, { ran: b }: Writer): boolean =>
  a !== undefined && b !== undefined && Math.min(a.to, b.to) - Math.max(a.from, b.from) >= harmlessAfter_ms
