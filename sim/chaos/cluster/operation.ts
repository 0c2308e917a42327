import type { Millis } from "../../../core/instant.ts"
import { type Choice, type Draw, type DrawGroup, nth } from "../../actions/cluster-row.ts"
import { type Action, clusterRows } from "../../actions/table.ts"
import type { World } from "../../world/world.ts"
import { networkName, serviceName, specOf } from "./specs.ts"

/**
 * A step that a seed draws, as plain data. `kind` names a draw of the table. `n` and `m` select its host, service or
 * variant when the step runs, so it keeps a meaning when shrinking removes earlier steps.
 */
export interface Operation {
  readonly kind: string
  readonly n: number
  readonly m: number
}

/** An operation, and the time until the next one. */
export interface TimedOperation {
  readonly act: Operation
  readonly run_ms: Millis
}

/** Kinds of operations by name. A suite adds its own, which aim the table's actions at what it tests. */
export type Operations = Readonly<Record<string, Omit<Draw<Action>, "group">>>

export const tableOperations: Readonly<Record<string, Draw<Action>>> = Object.fromEntries(
  Object.values(clusterRows).flatMap(({ draws = {} }) => Object.entries(draws)),
)

/** The operations that seeds draw from a group. */
export const operationsIn = (wanted: DrawGroup): Operations =>
  Object.fromEntries(Object.entries(tableOperations).filter(([, { group, weight }]) => group === wanted && weight > 0))

/** A list to draw from, which has each operation's name as often as its weight. */
export const weightedKinds = (operations: Operations): ReadonlyArray<string> =>
  Object.entries(operations).flatMap(([kind, { weight }]) => Array<string>(weight).fill(kind))

/** The actions that an operation stands for in the world as it is now. Empty if it has no target. */
export function pickActions(world: World, { kind, n, m }: Operation, own: Operations = {}): ReadonlyArray<Action> {
  const { hosts } = world
  const networks = (): ReadonlyArray<string> =>
    [...(world.bestStore()?.all("networks") ?? [])].filter(({ Spec }) => !Spec.Ingress).map(({ ID }) => ID)
  const choice: Choice = {
    world,
    n,
    m,
    host: nth(hosts, n)?.name ?? "",
    other: nth(hosts, n + 1 + (m % Math.max(1, hosts.length - 1)))?.name ?? "",
    service: serviceName(n),
    network: networkName(n),
    spec: () => specOf(n, m, networks()),
  }
  return [(own[kind] ?? tableOperations[kind])?.pick(choice) ?? []].flat()
}

export const describeOperation = ({ act, run_ms }: TimedOperation): string =>
  `  ${act.kind} ${act.n} ${act.m} and then ${run_ms} ms`
