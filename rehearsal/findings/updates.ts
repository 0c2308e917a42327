// Changes that several rules propose, and when two tasks of a service may run side by side.
import type { StackEdit } from "../stack/edit.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { isStore } from "../stack/roles.ts"
import { conditionsOfLeaving, conditionsOfMoving } from "./conditions.ts"
import { type Draft, edit, type Proposal, type Subject } from "./rule.ts"

/**
 * Whether a service can run one more task on any cluster, even on a single node: it is not stateful, uses no port of
 * the host, and stays within its limit of replicas per node.
 */
function mayDouble({ state, spec, replicas, hasHostPort, hasHostNetwork }: ServiceProfile): boolean {
  const places = spec.TaskTemplate.Placement?.MaxReplicas || Number.POSITIVE_INFINITY
  return state !== "stateful" && !hasHostPort && !hasHostNetwork && places > replicas
}

/**
 * Whether an old and a new task may run side by side: `mayDouble` holds, and the file does not spell out the default
 * `stop-first`, for which its author would have a reason.
 */
export const mayOverlap = (service: ServiceProfile): boolean =>
  mayDouble(service) && service.spec.UpdateConfig?.Order !== "stop-first"

/** Conditions for running one more task, which the file cannot confirm. */
export function conditionsOfDoubling(subject: Subject): ReadonlyArray<string> {
  const { name, container, state, replicas, mode, hasReservations } = subject.service
  const isAlone = mode !== "replicated" || replicas < 2
  // Several replicas show that an application can run twice. They do not show that a store can take one more member.
  const isUnproven = isAlone || isStore(name, container)
  return [
    ...(state === "unknown" && isUnproven
      ? ["two may run at once (no sessions, timers or data of its own, and no start that resets a database)"]
      : []),
    ...conditionsOfMoving(subject),
    ...conditionsOfLeaving(subject),
    ...(hasReservations ? ["your nodes have capacity for the reservations of one more task"] : []),
  ]
}

export function startFirst(subject: Subject): Draft | undefined {
  const { service } = subject
  return mayOverlap(service) && service.spec.UpdateConfig?.Order !== "start-first"
    ? { edits: [edit(service, "deploy.update_config.order", "start-first")], onlyIf: conditionsOfDoubling(subject) }
    : undefined
}

const rollsBack = (service: ServiceProfile): Proposal["edits"] =>
  service.spec.UpdateConfig?.FailureAction === "rollback"
    ? []
    : [edit(service, "deploy.update_config.failure_action", "rollback")]

/**
 * Proposes automatic rollbacks, with start-first where that is safe, so that the old tasks serve until the rollback.
 */
export function rollback(subject: Subject): Draft {
  const { service } = subject
  const overlap = service.isCalled ? startFirst(subject) : undefined
  return {
    edits: [...rollsBack(service), ...(overlap?.onlyIf?.length === 0 ? overlap.edits : [])],
    // If the program is meant to exit, its update counts as failed, and the rollback would run the old release again.
    onlyIf: service.mayEnd && !service.known.ports ? ["it is meant to run all the time"] : [],
  }
}

/**
 * Proposes stop-first. It comes with automatic rollbacks, because the old task will no longer outlive a bad release.
 */
export function stopFirst(service: ServiceProfile): Proposal {
  const { UpdateConfig, RollbackConfig } = service.spec
  const orders = Object.entries({ update_config: UpdateConfig, rollback_config: RollbackConfig })
    .filter(([, config]) => config?.Order === "start-first")
    .map(([key]) => edit(service, `deploy.${key}.order`, "stop-first"))
  return { edits: [...orders, ...rollsBack(service)] }
}

/** The edit that makes a service restart. On one host, `deploy.restart_policy` overrides `restart`. */
export const restartAlways = ({ service, file: { project } }: Subject): StackEdit =>
  project && !project.services.get(service.name)?.deploy?.restart_policy
    ? edit(service, "restart", "unless-stopped")
    : edit(service, "deploy.restart_policy.condition", "any")
