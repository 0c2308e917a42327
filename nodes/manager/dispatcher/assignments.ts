import { isCheck } from "../../../core/model/check.ts"
import type { PortConfig } from "../../../core/model/endpoint.ts"
import { isOfProject, rotateLogsLabel } from "../../../core/model/labels/project-labels.ts"
import { shareLabel } from "../../../core/model/labels/volume-labels.ts"
import { withNewestLogin } from "../../../core/model/logins.ts"
import type { Network } from "../../../core/model/network.ts"
import type { Service } from "../../../core/model/service.ts"
import { isTerminal, type SpecRecord, stateRank, type Task } from "../../../core/model/task.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import { type Reader, specRecordOf } from "../../../core/store/reader.ts"
import { hasRunOnData } from "../../../scheduler/data/first-starts.ts"
import { projectDataOf } from "../../../scheduler/data/second-servers.ts"
import { fileTimesOf } from "../../../scheduler/file-timer.ts"
import { runsSideBySide } from "../../../scheduler/folders/network-storage.ts"
import { emptiedFolders, neededFolders, newDataFolders } from "../../../scheduler/folders/rules.ts"
import { keptHostname } from "../../../scheduler/hostnames.ts"
import { withUnnamedData } from "../../../scheduler/volumes/inherited.ts"
import { volumesToMount } from "../../../scheduler/volumes/project-files/mounts.ts"
import type { Assignment, ConfigFile, SecretFile } from "../../protocol/dispatcher.ts"
import { assignedRevision, isEndedByAgent, tasksDigest } from "../../protocol/task-digest.ts"
import { hasVersionWorked } from "../stacks/task-versions.ts"

/**
 * A task with everything that its node needs to run it. Undefined for a task that is not assigned, or whose spec is
 * missing.
 */
export function assignmentOf(store: Reader, task: Task): Assignment | undefined {
  if (!isAssigned(task)) return undefined
  const record = specRecordOf(store, task)
  if (record === undefined) return undefined
  // A task that has ended, or is to end, needs no secrets any more.
  const container = isEnding(task) ? undefined : record.Spec.ContainerSpec
  const secrets = (container?.Secrets ?? []).flatMap(({ SecretID }): ReadonlyArray<SecretFile> => {
    const secret = store.get("secrets", SecretID)
    return secret === undefined ? [] : [{ id: SecretID, spec: secret.Spec }]
  })
  const configs = (container?.Configs ?? []).flatMap(({ ConfigID }): ReadonlyArray<ConfigFile> => {
    const config = store.get("configs", ConfigID)
    return config === undefined ? [] : [{ id: ConfigID, spec: config.Spec }]
  })
  const networks = (task.NetworksAttachments ?? []).flatMap(({ NetworkID }): ReadonlyArray<Network> => {
    const network = store.get("networks", NetworkID)
    return network === undefined || network.Spec.Ingress ? [] : [network]
  })
  const service = store.get("services", task.ServiceID)
  const shared = sharedPartsOf(record, service)
  const { ports } = shared
  const spec = withUnnamedData(store, isEnding(task) ? shared.spec : shared.specWithLogin, task)
  const next = task.Prefetch && service && withNewestLogin(service.Spec.TaskTemplate, service).ContainerSpec
  // The login is sent only if the service still has the prefetched image: a newer one may be from another registry.
  const prefetchAuth = !isEnding(task) && next?.Image === task.Prefetch?.Image && next?.PullOptions?.RegistryAuth
  const volumes = volumesToMount(store, task)
  const fileTimes = isEnding(task) ? [] : fileTimesOf(store, spec)
  const hostname = keptHostname(service, spec, task)
  const needed = neededFolders(store, task)
  const emptied = emptiedFolders(store, task)
  const newFolders = newDataFolders(store, task)
  const own = service && !isEnding(task) && spec.ContainerSpec?.Mounts && { ...service.Spec, TaskTemplate: spec }
  const serviceLabels = runsSideBySide(store, task)
    ? { ...record.ServiceLabels, [shareLabel]: "true" }
    : record.ServiceLabels
  return {
    task,
    ...(needed.length > 0 && { neededFolders: needed }),
    ...(emptied.length > 0 && { emptiedFolders: emptied }),
    ...(newFolders.length > 0 && { newFolders }),
    ...(own && hasRunOnData(store, own, task.NodeID ?? "") && { hasRunOnData: true }),
    ...(own && projectDataOf(store, own, task.NodeID ?? "")),
    ...(fileTimes.length > 0 && { fileTimes }),
    ...(hostname && { hostname }),
    ...(volumes && { volumes }),
    ...(prefetchAuth && { prefetchAuth }),
    spec,
    serviceName: record.ServiceName,
    ...(serviceLabels && { serviceLabels }),
    ...(service?.Spec.Labels?.[rotateLogsLabel] === "true" && { rotatesLog: true }),
    ...(service && isNewReplica(service, task) && hasVersionWorked(store, service, task) && { hasWorked: true }),
    ...(ports.length === 0 ? {} : { ports }),
    ...(secrets.length === 0 ? {} : { secrets }),
    ...(configs.length === 0 ? {} : { configs }),
    ...(networks.length === 0 ? {} : { networks }),
  }
}

interface SharedParts {
  readonly service: Service | undefined
  readonly spec: TaskSpec
  readonly specWithLogin: TaskSpec
  readonly ports: ReadonlyArray<PortConfig>
}

const sharedParts = new WeakMap<SpecRecord, SharedParts>()

/**
 * The parts of an assignment that all tasks of a version share. They are the same objects for each task, so that a node
 * gets them only once.
 */
function sharedPartsOf(record: SpecRecord, service: Service | undefined): SharedParts {
  const known = sharedParts.get(record)
  if (known !== undefined && known.service === service) return known
  // Older clients put networks beside the task template.
  const Networks = record.Spec.Networks?.length ? undefined : service?.Spec.Networks
  const spec = Networks?.length ? { ...record.Spec, Networks } : record.Spec
  const ports = known?.ports ?? record.EndpointSpec?.Ports?.filter((port) => port.PublishMode === "host") ?? []
  const parts = { service, spec, specWithLogin: withNewestLogin(spec, service), ports }
  sharedParts.set(record, parts)
  return parts
}

/** All assignments of a node. Undefined if the node has them already, by its digest. */
export function assignmentsOf(store: Reader, nodeId: string, digest?: string): ReadonlyArray<Assignment> | undefined {
  const tasks = store.find("tasks", "node", nodeId).filter(isAssigned)
  if (digest !== undefined && digest === tasksDigest(tasks.map((task) => ({ task, state: task.Status.State }))))
    return undefined
  return tasks.flatMap((task) => assignmentOf(store, task) ?? [])
}

/** Whether this change must be sent to the task's node. */
export function isRelevantChange(before: Task | undefined, after: Task): boolean {
  if (!isAssigned(after)) return false
  if (before === undefined || !isAssigned(before)) return true
  return !isEndedByAgent(before.Status.State) && assignedRevision(before) !== assignedRevision(after)
}

const isNewReplica = ({ Spec, JobStatus }: Service, { Status }: Task): boolean =>
  isOfProject(Spec.Labels) && !JobStatus && !isCheck(Spec) && stateRank(Status.State) < stateRank("running")

const isEnding = (task: Task): boolean =>
  isTerminal(task.Status.State) || stateRank(task.DesiredState) >= stateRank("shutdown")

const isAssigned = (task: Task): boolean =>
  task.NodeID !== undefined && stateRank(task.Status.State) >= stateRank("assigned")
