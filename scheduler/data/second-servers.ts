// Finds the cases in which two database servers would run on one data directory, as far as the leader can tell. The
// nodes decide about each start: see nodes/agent/writers/.

import { isWithin } from "../../core/model/data/databases.ts"
import {
  areConflictingServers,
  type MountedServer,
  type PlacedUse,
  type ProjectDatabase,
  programOf,
  serverOfService,
} from "../../core/model/data/servers.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { hooksLabel } from "../../core/model/labels/values/hooks.ts"
import { isStopped, oneOffLabel } from "../../core/model/lifecycle.ts"
import { anchorTarget, mountsOf } from "../../core/model/mounts.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import { isGuarded, type Policy, policyOf } from "../../core/store/policy.ts"
import type { Reader } from "../../core/store/reader.ts"
import { constraintsOf, type NodeAttributes, nodeMatches } from "../placement/constraint.ts"
import { isDesiredRunning } from "../tasks.ts"
import { hasRunOnData } from "./first-starts.ts"

/** The database server of a service that is meant to keep running. Undefined for jobs and stopped services. */
export function lastingServer(spec: ServiceSpec): MountedServer<PlacedUse> | undefined {
  const isMeantToRun = modeOf(spec) === "global" || (modeOf(spec) === "replicated" && replicasOf(spec) > 0)
  return isMeantToRun && !isStopped(spec) ? serverOfService(spec) : undefined
}

/** Whether a service is a database whose new task cannot start while the old one still runs on its data. */
export function waitsForItself(reader: Reader, spec: ServiceSpec): boolean {
  const server = isGuarded(policyOf(reader), spec.Labels) ? serverOfService(spec) : undefined
  return server !== undefined && !server.canShare && areConflictingServers(server, server)
}

/**
 * The spec of the service that a `compose run` copies. If a rename has removed the service, the spec comes from a
 * release of its stack.
 */
export function copiedSpec(reader: Reader, name: string): ServiceSpec | undefined {
  const present = reader.find("services", "name", name)[0]?.Spec
  if (present) return present
  const stacks = [...name.matchAll(/_/g)].map(({ index }) => name.slice(0, index))
  const releases = stacks.flatMap((stack) => reader.find("releases", "stack", stack))
  return releases.flatMap(({ Services }) => Services).find(({ Name }) => Name === name)
}

/**
 * What a node has to know about the databases of a task's project whose data the task can write to. Empty unless the
 * task is a job, has hooks, or may or may not be a database server itself.
 */
export function projectDataOf(
  reader: Reader,
  spec: ServiceSpec,
  nodeId: string,
): { readonly project?: string; readonly databases?: ReadonlyArray<readonly [string, ProjectDatabase]> } {
  const isSideWork = modeOf(spec).endsWith("job") || hooksLabel.isIn(spec.TaskTemplate.ContainerSpec?.Labels)
  if (mountsOf(spec).length === 0 || !(isSideWork || serverOfService(spec)?.isCertain === false)) return {}
  const copied = spec.Labels?.[oneOffLabel]
  const origin = copied === undefined ? spec : copiedSpec(reader, copied)
  const project = origin && isGuarded(policyOf(reader), origin.Labels) ? stackNameOf(origin) : undefined
  if (project === undefined) return {}

  const places = programOf(spec).mounts.flatMap(({ place, isWritable }) => (isWritable && place) || [])
  const databases = reader.find("services", "stack", project).flatMap((service) => {
    const { Spec } = service
    const found = Spec.Name === spec.Name ? undefined : lastingServer(Spec)
    if (found === undefined || found.canShare || !mayComeTo(reader, service, nodeId)) return []
    const { mount: _, ...server } = found
    const isWritten = places.some((place) => isWithin(server.directory, place) || isWithin(place, server.directory))
    if (!isWritten) return []
    const { image, imageId, command } = programOf(Spec)
    const database = { ...server, hasRun: hasRunOnData(reader, Spec, nodeId), program: { image, imageId, command } }
    return [[Spec.Name, database] as const]
  })
  return { ...(copied && { project }), ...(databases.length > 0 && { databases }) }
}

/**
 * Whether a database may run on this node. One that belongs on other nodes waits for no server of this node, even if
 * both have the same path.
 */
function mayComeTo(reader: Reader, { ID, Spec }: Service, nodeId: string): boolean {
  const node = reader.get("nodes", nodeId)
  if (node && !nodeMatches(constraintsOf(Spec.TaskTemplate), node)) return false
  const tasks = reader.find("tasks", "service", ID).filter(isDesiredRunning)
  return tasks.length === 0 || tasks.some(({ NodeID = nodeId }) => NodeID === nodeId)
}

export interface SecondServer {
  readonly services: readonly [added: string, other: string]
  /** The volume or folder, for a message. */
  readonly data: string
  readonly canShare: boolean
}

/** What decides whether two services get the same disk. */
export interface Disks {
  readonly nodes: () => Iterable<NodeAttributes>
  readonly isProtected: (volume: string) => boolean
  readonly policy: Policy
}

interface Database {
  readonly spec: ServiceSpec
  readonly server: MountedServer<PlacedUse>
}

const databasesIn = (specs: ReadonlyArray<ServiceSpec>): ReadonlyArray<Database> =>
  specs.flatMap((spec) => {
    const server = lastingServer(spec)
    return server?.isCertain && !server.mayBeBelow && !server.directory.includes("{{") ? { spec, server } : []
  })

/**
 * The pairs of servers that a deploy would newly put on one directory. Where that is not certain, the node decides.
 * `wanted`: the services of the deploy. `present`: those that exist, and that it does not remove.
 */
export function secondServers(
  wanted: ReadonlyArray<ServiceSpec>,
  present: ReadonlyArray<ServiceSpec>,
  disks: Disks,
): ReadonlyArray<SecondServer> {
  const deployed = databasesIn(wanted)
  const before = deployed.length > 0 ? databasesIn(present) : []
  const staying = before.filter(({ spec }) => !wanted.some(({ Name }) => Name === spec.Name))
  // A service that is only stopped does not count as added, since it already has its directory.
  const isAdded = ({ spec, server }: Database): boolean =>
    !present.some((old) => old.Name === spec.Name && serverOfService(old)?.directory === server.directory)

  const added = deployed.filter(isAdded)
  const others = [...staying, ...deployed.filter((database) => !added.includes(database))]
  return added.flatMap((own, index) => {
    const other = [...others, ...added.slice(0, index)].find(
      (other) => areConflictingServers(own.server, other.server) && mustMeet(own, other, disks),
    )
    if (other === undefined) return []
    const { mount, canShare } = own.server
    const data = mount.isVolume ? `volume ${mount.volume}` : (mount.volume ?? "")
    return { services: [own.spec.Name, other.spec.Name] as const, data, canShare }
  })
}

function mustMeet(a: Database, b: Database, disks: Disks): boolean {
  const isProtected = ({ server: { mount } }: Database): boolean =>
    mount.kind === "named" && (mount.policy ? mount.policy !== "per-node" : disks.isProtected(mount.volume ?? ""))
  const [ours = [], theirs = []] = [a, b].map(({ spec }) => {
    const constraints = constraintsOf(spec.TaskTemplate)
    return [...disks.nodes()].filter((node) => nodeMatches(constraints, node))
  })
  // Without a label, a volume does not bind services that no node suits together.
  const mayBind = [a, b].some(({ server }) => server.mount.policy) || ours.some((node) => theirs.includes(node))
  if (mayBind && [a, b].every((one) => modeOf(one.spec) === "replicated" && isProtected(one))) return true
  if (!isGuarded(disks.policy, a.spec.Labels)) return false

  const isOnNetwork = !a.server.directory.startsWith("/")
  const anchorOf = ({ spec, server }: Database): string | undefined =>
    mountsOf(spec).find(({ Target }) => Target === anchorTarget(server.mount.volume ?? ""))?.Source
  if (isOnNetwork || (anchorOf(a) !== undefined && anchorOf(a) === anchorOf(b))) return true
  return ours.length === 1 && theirs.length === 1 && ours[0]?.ID === theirs[0]?.ID
}
