import type {
  Cause,
  Deploy,
  FailedTask,
  HistoryEvent,
  Incident,
  NodeEvent,
  ServiceEvent,
  TaskEvent,
  VolumeEvent,
} from "../../../core/model/history.ts"
import { leftDataAdvice } from "../../../scheduler/volumes/left-data.ts"
import type { Statement } from "../../protocol/history.ts"

/** Finds how a service got one of its revisions, if the cluster still knows. */
export type FindDeploy = (serviceId: string, revision: number) => Deploy | undefined

/** An incident as the end of "because ...". `task` is what to call the task to which it happened. */
export function describeIncident({ Type, Node, ExitCode, WasKilled, Detail, Gap }: Incident, task = "it"): string {
  if (Gap) return `the simulation cannot judge ${task}: ${Gap}`

  const node = Node ?? "its node"
  const on = Node === undefined ? "" : ` on ${Node}`
  const detail = Detail === undefined ? "" : `: ${Detail}`
  const its = task === "it" ? "its" : `${task}'s`
  switch (Type) {
    case "exit":
      return `${task} exited with code ${ExitCode}${on}${WasKilled ? ", killed through the engine as by 'docker kill'" : ""}`
    case "out-of-memory":
      return `${task} ran out of memory${on}`
    case "unhealthy":
      return `${task} failed its health check${on}${detail}`
    case "pull-failed":
      return `${node} could not pull ${its} image${detail}`
    case "error":
      return `${task} failed${on}${detail}`
    case "constraint":
      return `${node} no longer met ${its} ${Detail ?? "constraints"}`
    case "node-restarted":
      return `${its} container stopped while ${node} or its daemon was down`
    case "engine-down":
      return `the Docker engine of ${node} was down`
    case "node-down":
      return `${node} ${Detail ?? "was down"}`
    case "node-drained":
      return `${node} was drained${Detail === undefined ? "" : ` and ${Detail}`}`
    case "drain-cancelled":
      return `the drain of ${node} was cancelled`
    case "node-removed":
      return `${node} was removed from the swarm`
    case "node-available":
      return `${node} became eligible for it`
    case "node-returned":
      return `${node} came back with the earlier task still running`
    case "rebalance":
      return Detail ? `${Detail} needed its capacity${on}, beside its data` : "the cluster was rebalanced"
    case "volume-moved":
      return `its volume ${Detail} had to leave ${node}`
    case "volume-imported":
      return Detail?.startsWith("/") ? `its folder ${Detail} was restored` : `its volume ${Detail} was being imported`
    case "volume-unproven":
      return `its volume ${Detail}${on} was not shown to be its data`
    case "volume-left":
      return `its volume ${Detail} is on ${Node ?? "a removed node"}`
    case "service-removed":
      return "its service was removed"
    default:
      // The type was recorded by a later release.
      return `of ${String(Type)}${on}${detail}`
  }
}

/** Incidents that somebody has asked for, or that are good news. */
const harmless: ReadonlySet<Incident["Type"]> = new Set([
  "node-drained",
  "drain-cancelled",
  "node-available",
  "node-returned",
  "rebalance",
  "service-removed",
  "volume-moved",
  "volume-imported",
])

/** The part of a statement that gives a task's cause. */
export function because(
  service: Pick<TaskEvent, "ServiceID" | "Service">,
  cause: Cause,
  findDeploy: FindDeploy,
): Pick<Statement, "Because" | "Cause" | "Revision" | "Level"> {
  if (typeof cause !== "number")
    return { Because: describeIncident(cause), Cause: cause, Level: harmless.has(cause.Type) ? "info" : "warning" }
  const action = findDeploy(service.ServiceID, cause)?.Action ?? "unknown"
  return { Because: `${service.Service} was ${actions[action]} (revision ${cause})`, Revision: cause, Level: "info" }
}

const actions: Readonly<Record<Deploy["Action"], string>> = {
  create: "created",
  update: "updated",
  scale: "scaled",
  rollback: "rolled back",
  unknown: "changed",
}

export const becauseFailed = (failed: FailedTask | undefined): Pick<Statement, "Because" | "Cause"> =>
  failed === undefined ? {} : { Because: describeIncident(failed.Cause, failed.Name), Cause: failed.Cause }

export function describeDeploy(service: string, deploy: Deploy): Statement {
  const { Revision, Action, At, By, Image, Replicas, Restores, Failed } = deploy
  if (Action === "unknown")
    return { What: `revision ${Revision} of ${service} is older than the history`, Revision, Level: "info" }
  // The image's digest is left out here, because the deploy's list of changes shows it.
  const image = Image?.replace(/(?<=:[^/@]+)@sha256:\w+$/, "")
  const replicas = Replicas === undefined ? undefined : `${Replicas} ${Replicas === 1 ? "replica" : "replicas"}`
  const news = Restores === undefined ? [image, replicas].filter(Boolean).join(" and ") : `revision ${Restores}`
  const to = news === "" ? "" : ` ${Action === "create" ? "with" : "to"} ${news}`
  return {
    What: `${service} was ${actions[Action]}${to} (${Restores === undefined ? "" : "now "}revision ${Revision})`,
    At,
    ...(By && { By }),
    ...becauseFailed(Failed),
    Revision,
    Level: Failed ? "warning" : "info",
  }
}

/** What happened in a slot. `from` is the node of the old task, and `to` the one on which the new task has run. */
export function describeReplacement(
  task: string,
  cause: Cause,
  from: string | undefined,
  to: string | undefined,
): string {
  // A new task that has not run may still be waiting.
  if (to === undefined) return `${task} had to be replaced`
  if (typeof cause === "number") return `${task} was replaced on ${to}`
  // "Restarted" needs no node, because the cause that follows it names the node.
  return to === from ? `${task} was restarted` : `${task} moved to ${to}`
}

function describeTaskEvent({ Task, Stopped, Created, Cause }: TaskEvent): string {
  if (Stopped && Created) return describeReplacement(Task, Cause, Stopped.Node, Created.Node)
  return Created ? `${Task} was created${Created.Node ? ` on ${Created.Node}` : ""}` : `${Task} was stopped`
}

function describeLeftData({ Task, Created }: TaskEvent, Cause: Incident): Statement {
  const node = Created?.Node ?? "NODE"
  const Because = `${describeIncident(Cause)}. ${leftDataAdvice(Cause.Detail ?? "", Cause.Node, node)}`
  return { What: `${Task} started on ${node} without its data`, Because, Cause, Level: "warning" }
}

const serviceActions: Readonly<Record<ServiceEvent["Action"], (service: string) => string>> = {
  removed: (service) => `${service} was removed`,
  completed: (service) => `the update of ${service} completed`,
  paused: (service) => `the update of ${service} was paused`,
  rollback_completed: (service) => `the rollback of ${service} completed`,
  rollback_paused: (service) => `the rollback of ${service} was paused`,
}

const nodeActions: Readonly<Record<NodeEvent["Action"], string>> = {
  joined: "joined",
  ready: "came back",
  stopped: "shut down its daemon",
  disconnected: "stopped getting tasks",
  down: "went down",
  active: "was set to active",
  pause: "was paused",
  drain: "was drained",
  promoted: "was promoted to manager",
  demoted: "was demoted to worker",
  labelled: "had its labels changed",
  removed: "was removed",
}

export function describeNodeEvent({ Node, Action, Detail, By }: NodeEvent): Statement {
  const What = `${Node} ${nodeActions[Action]}`
  if (Action === "joined") return { What: `${What} as a ${Detail}`, Level: "info" }
  return {
    What,
    ...(By && { By }),
    ...(Detail && { Because: Action === "down" ? `it ${Detail}` : Detail }),
    Level: Action === "down" || Action === "disconnected" ? "warning" : "info",
  }
}

function describeVolumeEvent({ Volume, Action, Node, LeftOn, SetAside, By }: VolumeEvent): Statement {
  const decisions: Readonly<Record<VolumeEvent["Action"], string>> = {
    chosen: `the copy of ${Volume} on ${Node} was chosen with 'volume use'`,
    emptied: `${Volume} was started empty on ${Node} with 'volume use'`,
    imported: `${Volume} was restored on ${Node} from an archive`,
  }
  const earlier = [
    ...(LeftOn ? [`the data on ${LeftOn} was given up`] : []),
    ...(SetAside ? [`the files on ${Node} were set aside as ${SetAside}`] : []),
  ]
  const What = earlier.length === 0 ? decisions[Action] : `${earlier.join(", ")}, and ${decisions[Action]}`
  return { What, ...(By && { By }), Level: earlier.length > 0 ? "warning" : "info" }
}

/** An event in words, without its time. */
export function describeEvent(event: HistoryEvent, findDeploy: FindDeploy): Statement {
  switch (event.Kind) {
    case "deploy":
      return describeDeploy(event.Service, event.Deploy)
    case "service":
      return {
        What: serviceActions[event.Action](event.Service),
        ...(event.By && { By: event.By }),
        ...becauseFailed(event.Failed),
        Level: event.Action.endsWith("paused") ? "warning" : "info",
      }
    case "task":
      if (typeof event.Cause === "object" && event.Cause.Type === "volume-left")
        return describeLeftData(event, event.Cause)
      return { What: describeTaskEvent(event), ...because(event, event.Cause, findDeploy) }
    case "node":
      return describeNodeEvent(event)
    case "volume":
      return describeVolumeEvent(event)
    case "election": {
      const after = event.Previous === undefined ? "" : ` after ${event.Previous}`
      return { What: `${event.Node} was elected leader${after} (term ${event.Term})`, Level: "info" }
    }
    case "backup":
      return { What: `${event.Node} made a backup`, ...(event.By && { By: event.By }), Level: "info" }
    case "recovery": {
      const how = event.BackupAt
        ? `restored the backup of ${event.BackupAt.replace(/\.\d+Z$/, "Z")}`
        : "forced a new cluster"
      return { What: `${event.Node} ${how}, and became the only manager`, Level: "warning" }
    }
    case "rebalance":
      return {
        What: `${event.Moves} ${event.Moves === 1 ? "task was" : "tasks were"} rebalanced`,
        ...(event.By && { By: event.By }),
        Level: "info",
      }
  }
}
