import type { Instant } from "../../../core/instant.ts"
import { imageNameOf, isKnownDatabase, isWithin } from "../../../core/model/data/databases.ts"
import {
  type ProjectDatabase,
  placeBelow,
  programOf,
  serverOf,
  serverOfService,
} from "../../../core/model/data/servers.ts"
import type { Sharing } from "../../../core/model/data/volume-orders.ts"
import { hasShareLabel } from "../../../core/model/labels/volume-labels.ts"
import { oneOffLabel } from "../../../core/model/lifecycle.ts"
import { isShipped } from "../../../core/model/shipped-image.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import type { OtherServer } from "../../../core/model/task.ts"
import { isGuarded } from "../../../core/store/policy.ts"
import type { ListedContainer, WriterListing } from "../../engine/writers.ts"
import type { Assignment } from "../../protocol/dispatcher.ts"
import { taskIdLabel } from "../container-request.ts"
import { type Launch, met, type PreconditionState } from "../preconditions/precondition.ts"
import { serviceSpecOf } from "../service-spec.ts"
import { asServer, findConflictingServer, findObstacle, type Start, type Writer } from "./rules.ts"
import { describeObstacle, remedyFor } from "./words.ts"

/** Applies rules.ts to one task. Each answer needs a new listing of the engine's containers, and is used once. */
export class WriterCheck {
  /** The task's container in the last listing. Other tasks need it, since it may start after their own listing. */
  container: ListedContainer | undefined
  /** What kept the task from starting at the last listing, as text for its status. */
  obstacle: string | undefined
  #isListing = false
  /**
   * The ID of the task's container, if the engine no longer has it. Its start then fails, and the controller repairs
   * that.
   */
  #lostId: string | undefined
  #listed: { readonly at: Instant; readonly listing: WriterListing } | undefined

  /**
   * Checks whether the task may start. `isSideWork` means that a job, a step or a copy is to start, and not the
   * container of a replica.
   */
  check(launch: Launch, isSideWork: boolean): PreconditionState {
    const listed = this.#listed
    this.#listed = undefined
    if (!isConcerned(launch)) {
      this.obstacle = undefined
      return met
    }

    // Only a listing from this very moment counts, because something else may have held the task since an older one
    // came.
    if (listed?.at !== launch.now) {
      this.#list(launch, (at, listing) => {
        this.#listed = listing && { at, listing }
        if (listing === undefined) this.#lostId = launch.containerId
        return true
      })
      return this.#lostId === launch.containerId ? met : { type: "wait" }
    }

    const start = startOf(launch, listed.listing.own, isSideWork)
    const obstacle = findObstacle(start, othersIn(launch, listed.listing))
    this.obstacle = obstacle && describeObstacle(start, obstacle)
    return obstacle ? { type: "wait" } : met
  }

  /**
   * Looks for a second server beside a running task. A server that somebody starts later cannot be held back, so it is
   * only reported.
   */
  findOtherServer(launch: Launch, report: (found: Omit<OtherServer, "Number">) => boolean): void {
    if (!mayBeServer(launch.assignment) || !isConcerned(launch)) return
    this.#list(launch, (_, listing) => {
      if (listing === undefined) return false
      const start = { ...startOf(launch, listing.own, false), hasRun: true }
      const server = serverOf(start.own)
      const other = server && findConflictingServer(start, server, othersIn(launch, listing))
      if (server === undefined || other === undefined) return report({})
      const theirs = serverOf(other)
      const isCertain = server.isCertain && theirs?.isCertain && theirs.directory === server.directory
      return report({
        Container: other.name,
        Remedy: remedyFor(start.own, other),
        ...(!isCertain && { IsUncertain: true }),
        ...(server.canShare && { CanShare: true }),
      })
    })
  }

  #list({ volumes, task, containerId }: Launch, done: (at: Instant, listing?: WriterListing) => boolean): void {
    if (this.#isListing || this.#lostId === containerId) return
    this.#isListing = true
    volumes?.listWriters(task.taskId, containerId, (at, answer) => {
      this.#isListing = false
      if (typeof answer === "string") {
        this.obstacle = `waiting for its engine to list the containers that may use its data: ${answer}`
        return false
      }
      this.container = answer.listing?.own ?? this.container
      return done(at, answer.listing)
    })
  }
}

/** Whether a task may be a database's server. Only the engine knows the image's own command and variables. */
function mayBeServer(assignment: Assignment): boolean {
  const spec = serviceSpecOf(assignment)
  if (!spec.TaskTemplate.ContainerSpec?.Mounts?.length) return false
  return isKnownDatabase(spec) || serverOfService(spec) !== undefined
}

function isConcerned(launch: Launch): boolean {
  const { volumes, assignment } = launch
  if (volumes === undefined || launch.task.written.length === 0) return false
  if (assignment.databases !== undefined || protectedVolumesOf(launch).size > 0) return true
  const { serviceLabels = {} } = assignment
  return (isGuarded(launch.policy, serviceLabels) || oneOffLabel in serviceLabels) && mayBeServer(assignment)
}

function protectedVolumesOf({ volumes, policy, task, assignment }: Launch): ReadonlyMap<string, Sharing> {
  const found = new Map<string, Sharing>()
  for (const name of policy.waitsForOldWriter ? task.written : []) {
    const guard = volumes?.guardOf(name)
    const { serviceName } = assignment
    if (guard?.services.includes(serviceName) && !guard.sharing.exempt?.includes(serviceName))
      found.set(name, guard.sharing)
  }
  return found
}

function startOf(launch: Launch, container: ListedContainer, isSideWork: boolean): Start {
  const { assignment } = launch
  const { serviceName, serviceLabels, newFolders, databases = [] } = assignment
  const own = writerOf(launch, container)

  // The leader knows a directory by the names in the specs, which may be symbolic links.
  const named = programOf(serviceSpecOf(assignment))
  function withRealDirectory(server: ProjectDatabase): ProjectDatabase {
    const { mayBeBelow, ...known } = server
    // A step with the database's image and mount shows the directory that the leader does not know.
    if (mayBeBelow && named.imageId === server.program?.imageId && asServer(named)?.directory === server.directory) {
      const real = asServer(own)
      if (real && !real.mayBeBelow) return { ...known, directory: real.directory }
    }

    const mount = named.mounts.find(({ place }) => place && isWithin(server.directory, place))
    const real = own.mounts.find(({ target }) => target === mount?.target)
    if (mount === undefined || real === undefined) return server
    return { ...server, directory: placeBelow(real.place, server.directory.slice(mount.place.length)) }
  }

  return {
    own,
    origin: serviceLabels?.[oneOffLabel] ?? serviceName,
    protectedVolumes: protectedVolumesOf(launch),
    isNewOnFolder: newFolders !== undefined,
    hasRun: assignment.hasRunOnData === true,
    isSideWork,
    databases: databases.map(([service, server]) => [service, withRealDirectory(server)]),
  }
}

/**
 * The listed containers other than the task's own, plus this node's tasks that have started since the listing. The
 * agent knows all of the latter, because it starts its tasks in one thread.
 */
function othersIn(launch: Launch, { others }: WriterListing): ReadonlyArray<Writer> {
  const started = [...launch.controllers.values()].flatMap(({ mayWrite, listedContainer }) =>
    mayWrite && listedContainer && !others.some(({ id, isRunning }) => isRunning && id === listedContainer.id)
      ? { ...listedContainer, isRunning: true }
      : [],
  )
  return [...others, ...started]
    .filter(({ labels }) => labels[taskIdLabel] !== launch.task.taskId)
    .map((container) => writerOf(launch, container))
}

/** Adds what the cluster knows of a container. */
function writerOf({ node, controllers, volumes }: Launch, container: ListedContainer): Writer {
  const { labels, image, mounts } = container
  if (labels["com.docker.swarm.node.id"] !== node.id)
    return { ...container, service: undefined, project: undefined, hasShareLabel: hasShareLabel(labels) }

  const service = labels["com.docker.swarm.service.name"] ?? ""
  const assignment = controllers.get(labels[taskIdLabel] ?? "")?.assignment
  const spec = assignment && serviceSpecOf(assignment)
  const isOpen = mounts.some(({ volume = "" }) => volumes?.guardOf(volume)?.sharing.open.includes(service))
  return {
    ...container,
    service,
    isJob: assignment?.task.JobIteration !== undefined,
    image: spec && isShipped(image) ? imageNameOf(spec) || image : image,
    project: assignment?.project ?? stackNameOf(spec ?? { Labels: labels }),
    hasShareLabel: isOpen || hasShareLabel(labels) || hasShareLabel(spec?.Labels),
  }
}
