// Changes of `update_config` that several rules propose, and when two tasks of a service may run side by side.
import { isUnbound, type ServiceProfile } from "../stack/profile.ts"
import { readsHostFiles } from "../stack/storage.ts"
import { edit, type Proposal } from "./rule.ts"

/** Whether one task more can run on any cluster, even one of a single node: two must not write to one volume, or take one port or place. */
function mayDouble({ state, spec, replicas, hasHostPort, hasHostNetwork }: ServiceProfile): boolean {
  const places = spec.TaskTemplate.Placement?.MaxReplicas || Number.POSITIVE_INFINITY
  return state !== "stateful" && !hasHostPort && !hasHostNetwork && places > replicas
}

/** The same, unless its owner has written the default `stop-first` out, and so has a reason. */
export const mayOverlap = (service: ServiceProfile): boolean =>
  mayDouble(service) && service.spec.UpdateConfig?.Order !== "stop-first"

/** What the file does not tell of one task more. */
export function doubtsOfDoubling(service: ServiceProfile): string | undefined {
  const { state, replicas, mode, hasReservations, container } = service
  const isAlone = mode !== "replicated" || replicas < 2
  const doubts = [
    ...(state === "unknown" && isAlone ? ["two may run at once (no sessions, timers or data of its own)"] : []),
    ...(isUnbound(service) && readsHostFiles(container) ? ["every node has the files that it mounts"] : []),
    ...(hasReservations ? ["your nodes have room for the reservations of one task more"] : []),
  ]
  return doubts.length === 0 ? undefined : `only if ${doubts.join(", and ")}`
}

export const startFirst = (service: ServiceProfile): Proposal | undefined =>
  mayOverlap(service) && service.spec.UpdateConfig?.Order !== "start-first"
    ? { edits: [edit(service, "deploy.update_config.order", "start-first")], caveat: doubtsOfDoubling(service) }
    : undefined

const rollsBack = (service: ServiceProfile): Proposal["edits"] =>
  service.spec.UpdateConfig?.FailureAction === "rollback"
    ? []
    : [edit(service, "deploy.update_config.failure_action", "rollback")]

/** With start-first where that is safe: the old tasks then serve until the rollback. */
export function rollback(service: ServiceProfile): Proposal {
  const overlap = service.isCalled ? startFirst(service) : undefined
  return { edits: [...rollsBack(service), ...(overlap && !overlap.caveat ? overlap.edits : [])] }
}

/** With a rollback: until now the old task has outlived a bad release. */
export function stopFirst(service: ServiceProfile): Proposal {
  const { UpdateConfig, RollbackConfig } = service.spec
  const orders = Object.entries({ update_config: UpdateConfig, rollback_config: RollbackConfig })
    .filter(([, config]) => config?.Order === "start-first")
    .map(([key]) => edit(service, `deploy.${key}.order`, "stop-first"))
  return { edits: [...orders, ...rollsBack(service)] }
}
