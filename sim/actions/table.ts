import { describeInput, withHostNames } from "../world/describe-input.ts"
import type { Input } from "../world/input.ts"
import type { World } from "../world/world.ts"
import type { ClusterRow, ClusterRows, Planned } from "./cluster-row.ts"
import { type EngineActions, engineRows } from "./engines.ts"
import { type HostActions, hostRows } from "./hosts.ts"
import { type LinkActions, linkRows } from "./links.ts"
import { type MembershipActions, membershipRows } from "./membership.ts"
import { type OperatorActions, operatorRows } from "./operator.ts"
import type { Tagged } from "./row.ts"
import { type StackActions, stackRows } from "./stacks.ts"
import { type VolumeActions, volumeRows } from "./volumes.ts"

interface Actions
  extends EngineActions,
    HostActions,
    LinkActions,
    OperatorActions,
    StackActions,
    MembershipActions,
    VolumeActions {}

/** A fault of a cluster or an action of its operator, as plain JSON. */
export type Action = Tagged<"do", Actions>

/**
 * What can go wrong in a cluster, and what an operator can do. Faults are undone from the last row to the first: links
 * and disks are repaired before hosts start, and hosts start before their engines are repaired.
 */
export const clusterRows: ClusterRows<Actions> = {
  ...engineRows,
  ...hostRows,
  ...linkRows,
  ...operatorRows,
  ...stackRows,
  ...membershipRows,
  ...volumeRows,
}

type Arguments = Record<string, unknown>

// TypeScript cannot tell that a row and an action of the same name fit together.
const rowFor = (action: Action) => clusterRows[action.do] as unknown as ClusterRow<Arguments, Action>

/** The action that ends the fault of a step. Undefined if there is none, or the step is not in this table. */
export const clusterEnding = (step: { readonly do: string }): Action | undefined =>
  step.do in clusterRows ? rowFor(step as Action).ending?.(step) : undefined

/**
 * The action's arguments, with "leader" replaced by that host's name. Undefined if one is "leader" and no manager
 * leads.
 */
function resolveArguments(world: World, action: Action): Arguments | undefined {
  const resolved: Arguments = {}
  for (const [name, { names }] of Object.entries(rowFor(action).fields)) {
    const value: unknown = Reflect.get(action, name)
    if (value === undefined) continue
    const meansLeader = names !== undefined && value === "leader" && world.host(value) === undefined
    resolved[name] = meansLeader ? world.leader()?.name : value
    if (resolved[name] === undefined) return undefined
  }
  return resolved
}

/** The inputs that an action needs in the current world. It changes nothing. */
export function planAction(world: World, action: Action): Planned {
  const resolved = resolveArguments(world, action)
  if (resolved !== undefined) return rowFor(action).apply(resolved, world)
  const lacksOtherEnd = "other" in action && action.host !== "leader"
  return { skipped: lacksOtherEnd ? "it needs two different hosts" : "no manager leads" }
}

/** Applies an action's inputs, and waits for no response. Returns false if the action is not possible now. */
export function perform(cluster: { readonly world: World; apply(input: Input): unknown }, action: Action): boolean {
  const planned = planAction(cluster.world, action)
  if ("skipped" in planned) return false
  for (const input of planned) cluster.apply(input)
  return true
}

/** An action in a few words. Call it before the action is applied. */
export function describeAction(world: World, action: Action): string {
  const planned = planAction(world, action)
  if ("skipped" in planned) return `(${action.do} is skipped: ${planned.skipped})`
  const resolved = resolveArguments(world, action) ?? {}
  const words = withHostNames(
    world,
    rowFor(action).describe?.(resolved) ?? planned.map((input) => describeInput(input, world)).join(", "),
  )
  const leader = world.leader()?.name
  const isOnLeader = leader !== undefined && (resolved.host ?? leader) === leader
  return isOnLeader ? words.replace(new RegExp(`\\b${leader}\\b`), "$& (the leader)") : words
}

/** The inputs that end every lasting fault but those in `keep`. Apply each before taking the next. */
export function* undoFaults(world: World, keep: ReadonlyArray<Action["do"]> = []): Generator<Input> {
  for (const [name, { undo }] of Object.entries(clusterRows).reverse()) {
    if (undo && !keep.some((kept) => kept === name)) yield* undo(world.hosts)
  }
}
