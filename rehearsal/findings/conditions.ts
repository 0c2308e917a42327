// The conditions for deploying a proposed change safely. Most changes replace a service's tasks, and a new task may
// lack data or files that the old one had.

import { joined } from "../../core/counted.ts"
import { impliedClaims } from "../../scheduler/data/moves.ts"
import { constraintsOf } from "../../scheduler/placement/constraint.ts"
import { boundClaims } from "../../scheduler/volumes/claims.ts"
import { nodesFor } from "../shape.ts"
import type { StackEdit } from "../stack/edit.ts"
import { isBinding, type ServiceProfile } from "../stack/profile.ts"
import { isAgent, isApplication, isStore } from "../stack/roles.ts"
import { hasOwnSettings, hostPathsOf, isExpendable, mountName, pathName, writableMounts } from "../stack/storage.ts"
import type { Subject } from "./rule.ts"
import { sidesOf } from "./sides.ts"

/**
 * Whether deploying an edit counts as replacing a service's tasks. Every edit does, except those of `deploy.labels`,
 * `deploy.update_config` and `deploy.rollback_config`.
 */
export const replacesTasks = ({ path }: StackEdit): boolean =>
  !/^((update|rollback)_config|labels)$/.test(path[3] ?? "")

/** Labels that several nodes usually share. */
const groupLabel = /labels\.(.*[._-])?(zone|region|az|dc|datacenter|rack|tier|env|environment|pool|group|os|arch)$/i

/**
 * Whether a service is constrained only by labels such as a zone. Even if only one simulated node has such a label,
 * several real nodes probably do.
 */
export function isBoundToGroup({ spec }: ServiceProfile): boolean {
  const keys = constraintsOf(spec.TaskTemplate).flatMap(({ key, equal }) => (equal && isBinding(key) ? key : []))
  return keys.length > 0 && keys.every((key) => groupLabel.test(key))
}

export const fitsSeveralNodes = ({ service, nodes }: Subject): boolean =>
  nodes.length > 1 && (nodesFor(service.spec, nodes).length > 1 || isBoundToGroup(service))

/** Whether the label `drydock.volume` keeps a service with its volumes. Docker Swarm ignores that label. */
export const hasLabelledHome = ({ as }: Subject, { spec }: ServiceProfile): boolean =>
  sidesOf(as).knowsVolumes !== false && boundClaims(spec).length > 0

/** Whether a service stays with its volumes: by a label, or because the target is Drydock. */
export const hasHome = (subject: Subject, service: ServiceProfile): boolean =>
  hasLabelledHome(subject, service) ||
  (sidesOf(subject.as).guardsStackData === true &&
    impliedClaims(
      service.spec,
      subject.stack.map(({ spec }) => spec),
    ).length > 0)

/** Whether a new task of the service may start on another node than the old one. */
export const mayMove = (subject: Subject): boolean =>
  subject.service.mode !== "global" && fitsSeveralNodes(subject) && !hasHome(subject, subject.service)

/**
 * The conditions for moving a service to another node: shared folders, host paths and host ports. Each is worded to
 * follow "only if".
 */
export function conditionsOfMoving(subject: Subject): ReadonlyArray<string> {
  if (!mayMove(subject)) return []
  const { data, container, hasHostPort, hasHostNetwork, isServer } = subject.service
  const folders = data.flatMap(({ kind, isOnNetwork, path }) => (kind === "folder" && !isOnNetwork ? path : []))
  const paths = hostPathsOf(container).filter(
    (path) => !folders.includes(path) && !subject.file.shippedPaths?.includes(path),
  )
  return [
    ...(folders.length > 0 ? [`all nodes share ${joined(folders.map(mountName), "and")}`] : []),
    ...(paths.length > 0 ? [`every node has the same ${joined(paths.map(pathName), "and")}`] : []),
    ...(hasHostPort || (hasHostNetwork && isServer)
      ? ["its clients find it on any node (it uses a port of its host)"]
      : []),
  ]
}

/** The conditions for moving a service away from its local volumes, which no other node can have. */
export function conditionsOfLeaving(subject: Subject): ReadonlyArray<string> {
  const { name, container, localVolumes, isSaidStateless } = subject.service
  if (!mayMove(subject) || isSaidStateless) return []
  const volumes = localVolumes.filter((volume) => !isExpendable(container, volume))
  return volumes.length > 0 ? [`${name} can start with an empty ${joined(volumes.map(mountName), "and")}`] : []
}

/**
 * The conditions for turning automatic rollbacks on. A rollback starts the old version on data that the new one may
 * have converted.
 */
export const conditionsOfRollingBack = ({ stack }: Subject, edits: ReadonlyArray<StackEdit>): ReadonlyArray<string> =>
  stack
    .filter(({ name }) => edits.some(({ path, value }) => path[1] === name && value === "rollback"))
    .filter(({ known }) => known.migratesOneWay)
    .map(
      ({ name }) =>
        `you make a backup and turn the rollback off before each upgrade of ${name} (an older version may damage data that a newer one has converted)`,
    )

/** The ports of well-known databases and queues, whatever the image is called. */
const storePorts: ReadonlyArray<number> = [1433, 1521, 3306, 4222, 5432, 5672, 5984, 6379, 9042, 9092, 9200, 27017]

/**
 * The conditions for replacing a service's container, even on the same node: data outside named volumes is lost, and it
 * is unknown what an image writes there.
 */
export function conditionsOfRenewing(service: ServiceProfile): ReadonlyArray<string> {
  const { name, spec, container, known, state, data } = service
  if (state === "stateless") return []
  const anonymous = writableMounts(container, "").flatMap(({ isLost, target }) => (isLost ? target : []))
  if (anonymous.length > 0) return [`it may lose what it has in ${joined(anonymous, "and")} (an anonymous volume)`]
  const isAsked = spec.EndpointSpec?.Ports?.some(({ TargetPort = 0 }) => storePorts.includes(TargetPort))
  const holds = (known.state ?? "none") !== "none" || isStore(name, container) || isAsked
  if (holds && data.length === 0) return ["it may lose what it holds (it has no volume for data)"]
  const isSafe = holds ? keepsInVolume(service) : isReplaceable(service)
  return isSafe ? [] : ["it keeps nothing that you need outside volumes"]
}

/** Whether a well-known server has a mount where it keeps its data. */
function keepsInVolume({ known, data, container, unmountedData }: ServiceProfile): boolean {
  if (known.data !== undefined) return unmountedData === undefined && !hasOwnSettings(container)
  return data.some(
    ({ target }) => known.savesTo?.test(target) ?? (known.state !== undefined && target.startsWith("/bitnami")),
  )
}

/**
 * Whether a service's containers can be replaced without loss. Several replicas share no container, an application's
 * own parts are replaced with each release, and proxies and agents pass on what they get.
 */
const isReplaceable = ({ name, container, replicas, known, data }: ServiceProfile): boolean =>
  replicas > 1 ||
  (known.data !== undefined && data.length > 0) ||
  isApplication(name, container) ||
  known.role === "proxy" ||
  isAgent(name, container)
