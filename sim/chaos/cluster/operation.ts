import type { Millis } from "../../../core/instant.ts"
import { type FaultName, faultNames, faults } from "../../cluster/faults.ts"

/**
 * An operation on the cluster, as plain data. `n` and `m` select a host, a service or a variant, depending on the kind.
 */
export interface Operation {
  readonly kind: OperationKind
  readonly n: number
  readonly m: number
}

export const hostOperations = [
  "crash",
  "start",
  "stop",
  "cut",
  "cut one way",
  "isolate",
  "heal",
  "lossy",
  "calm",
] as const
export const engineOperations: ReadonlyArray<FaultName> = faultNames.filter((name) => faults[name].weight !== 0)
export const requestOperations = [
  "create",
  "update",
  "force",
  "scale",
  "roll back",
  "remove",
  "drain",
  "pause",
  "activate",
  "label",
  "create network",
  "remove network",
  "rebalance",
] as const
export const membershipOperations = [
  "join as worker",
  "join as manager",
  "leave",
  "leave by force",
  "promote",
  "demote",
  "remove node",
  "remove node by force",
  "rotate root",
] as const

export const operationGroups = {
  machines: hostOperations,
  engines: engineOperations,
  users: requestOperations,
  membership: membershipOperations,
}

export type HostOperation = (typeof hostOperations)[number]
export type RequestOperation = (typeof requestOperations)[number]
export type MembershipOperation = (typeof membershipOperations)[number]
export type OperationKind = HostOperation | FaultName | RequestOperation | MembershipOperation

/** An operation, and the time until the next one. */
export interface TimedOperation {
  readonly act: Operation
  readonly run_ms: Millis
}
