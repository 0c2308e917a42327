// Why two services of one stack belong on one node, as far as their specs show. Volumes are in scheduler/groups.

import { cleanPath } from "../go/path.ts"
import { parseAddress } from "../ip.ts"
import { isCheck } from "./check.ts"
import { modeOf, replicasOf } from "./defaults.ts"
import { isOfProject } from "./labels/project-labels.ts"
import { containerKeysOf, hostIpsOf } from "./labels/values/container-keys.ts"
import { type MountUse, usesOf } from "./mounts.ts"
import type { ServiceSpec } from "./service.ts"

/** The prefix of a service label, followed by a key. Services of one stack that have the same key run on one node. */
export const togetherLabel = "drydock.together."

export interface Tie {
  /** What ties the services. "path" is for writable project files, which become a volume with the first write. */
  readonly kind: "key" | "loopback" | "host folder" | "path" | "volume"
  /** Whether the tie also holds in a move. Other ties count only when a node is chosen. */
  readonly isFirm: boolean
}

/** What can tie a service to others. */
interface Ends {
  readonly keys: ReadonlyArray<string>
  readonly isOnHostNetwork: boolean
  /** Whether the service listens on its node's 127.0.0.1, and on no other node's. */
  readonly listensLocally: boolean
  /** Whether the service publishes a port for programs on its own node, such as a proxy outside the project. */
  readonly hasLoopbackPort: boolean
  readonly folders: ReadonlyArray<MountUse>
  readonly paths: ReadonlyArray<MountUse>
  /**
   * Whether the service is a job or a check, which goes where the services tied to it are, and keeps none of them from
   * moving.
   */
  readonly isJobOrCheck: boolean
}

const known = new WeakMap<ServiceSpec, Ends>()

function endsOf(spec: ServiceSpec): Ends {
  const ends = known.get(spec) ?? findEnds(spec)
  known.set(spec, ends)
  return ends
}

function findEnds(spec: ServiceSpec): Ends {
  const { Labels = {}, TaskTemplate, EndpointSpec } = spec
  const mode = modeOf(spec)
  const isGlobal = mode.startsWith("global")
  const isJob = mode === "replicated-job"
  const isJobOrCheck = isJob || isCheck(spec)
  const keys = isGlobal ? [] : Object.keys(Labels).filter((label) => label.startsWith(togetherLabel))

  // A project was written for one host. But the author of a stack, or of a service with several replicas, has chosen to
  // spread it.
  const expectsOneHost = isOfProject(Labels) && !isGlobal && (isJob || replicasOf(spec) <= 1)
  if (!expectsOneHost)
    return {
      keys,
      isOnHostNetwork: false,
      listensLocally: false,
      hasLoopbackPort: false,
      folders: [],
      paths: [],
      isJobOrCheck,
    }

  const isOnHostNetwork = usesHostNetwork(spec)
  const hostPorts = (EndpointSpec?.Ports ?? []).filter(({ PublishMode }) => PublishMode === "host")
  const addresses = hostPorts.map((port) => hostIpsOf(TaskTemplate, port))
  const hasLoopbackPort = addresses.flat().some((ip) => parseAddress(ip)?.range() === "loopback")
  const hasOpenPort = addresses.some((ofPort) => ofPort.length === 0)
  const shared = usesOf(spec).filter(({ policy }) => policy !== "per-node")
  return {
    keys,
    isOnHostNetwork,
    listensLocally: isOnHostNetwork || hasLoopbackPort || hasOpenPort,
    hasLoopbackPort,
    folders: shared.filter(({ kind }) => kind === "host"),
    paths: shared.filter(({ kind }) => kind === "path"),
    isJobOrCheck,
  }
}

export const usesHostNetwork = ({ TaskTemplate }: ServiceSpec): boolean =>
  TaskTemplate.Networks?.some(({ Target }) => Target === "host") || containerKeysOf(TaskTemplate).NetworkMode === "host"

/**
 * Whether a service can have any tie: a reason to be on one node with another service. Most have none, and need not be
 * compared with others.
 */
export function mayHaveTies(spec: ServiceSpec): boolean {
  const { keys, listensLocally, folders, paths } = endsOf(spec)
  return listensLocally || keys.length + folders.length + paths.length > 0
}

export function tiesBetween(first: ServiceSpec, second: ServiceSpec): ReadonlyArray<Tie> {
  const [a, b] = [endsOf(first), endsOf(second)]
  const areServers = !a.isJobOrCheck && !b.isJobOrCheck
  const ties: Array<Tie> = []

  if (a.keys.some((key) => b.keys.includes(key))) ties.push({ kind: "key", isFirm: true })
  const oneReachesOther = (a.isOnHostNetwork && b.listensLocally) || (b.isOnHostNetwork && a.listensLocally)
  if (oneReachesOther || (a.hasLoopbackPort && b.hasLoopbackPort)) ties.push({ kind: "loopback", isFirm: areServers })
  // A service that only reads the folder is tied firmly too. On another node it would not wait, as for a volume, but
  // start on an empty folder.
  if (a.folders.some((mine) => b.folders.some((theirs) => shareWrites(mine, theirs))))
    ties.push({ kind: "host folder", isFirm: areServers })
  if (a.paths.some((mine) => b.paths.some((theirs) => mine.volume === theirs.volume)))
    ties.push({ kind: "path", isFirm: false })
  return ties
}

/** Whether one of two mounts is writable, and they are the same folder or one contains the other. */
function shareWrites(first: MountUse, second: MountUse): boolean {
  const [a, b] = [`${cleanPath(first.volume ?? "")}/`, `${cleanPath(second.volume ?? "")}/`]
  return (first.isWritable || second.isWritable) && (a.startsWith(b) || b.startsWith(a))
}

/** The connected part of a graph around `first`, in the order of a breadth-first search. */
export function connectedTo<V>(first: V, neighboursOf: (vertex: V) => Iterable<V>): ReadonlyArray<V> {
  const found = new Set([first])
  for (const vertex of found) for (const neighbour of neighboursOf(vertex)) found.add(neighbour)
  return [...found]
}

/**
 * The groups of a stack's services that share a `drydock.together` key, directly or through others. Only these groups
 * can be the reason to refuse a deploy.
 */
export function groupsAmong<S extends { readonly Spec: ServiceSpec }>(
  services: ReadonlyArray<S>,
): ReadonlyArray<ReadonlyArray<S>> {
  const shareKey = (a: S, b: S): boolean => tiesBetween(a.Spec, b.Spec).some(({ kind }) => kind === "key")
  const groups: Array<ReadonlyArray<S>> = []
  for (const service of services) {
    if (groups.some((group) => group.includes(service))) continue
    const group = connectedTo(service, (member) => services.filter((other) => shareKey(member, other)))
    if (group.length > 1) groups.push(services.filter((other) => group.includes(other)))
  }
  return groups
}
