import type { ServiceSpec } from "../../core/model/service.ts"
import type { CleanStop } from "../docker/engine/fault.ts"
import type { Host } from "../world/host.ts"
import type { Input } from "../world/input.ts"
import type { World } from "../world/world.ts"
import type { Row, Tagged } from "./row.ts"

/** A host's name, or "leader" for whichever manager leads at that moment. A step is skipped if none does. */
export type HostReference = string

export interface OnHost {
  readonly host: HostReference
}

/** The inputs that carry an action out, or why it is not possible now. */
export type Planned = ReadonlyArray<Input> | { readonly skipped: string }

/** The hosts, service and network that a drawn step's random numbers, `n` and `m`, select when the step runs. */
export interface Choice {
  readonly world: World
  readonly n: number
  readonly m: number
  /** The names of two hosts, `host` and `other`, which differ unless there is only one. */
  readonly host: string
  readonly other: string
  /** The names of a service and a network, which need not exist, and a spec for that service. */
  readonly service: string
  readonly network: string
  readonly spec: () => ServiceSpec
}

/** The groups into which the draws of actions are sorted. Each seed draws its steps from some of the groups. */
export const drawGroups = ["machines", "engines", "users", "membership", "conditions"] as const
export type DrawGroup = (typeof drawGroups)[number]

/**
 * One way in which a seed draws an action of a row. Saved schedules contain the draw's name, so what it picks must not
 * change.
 */
export interface Draw<Action> {
  readonly group: DrawGroup
  /** How often the draw is chosen, relative to the others of its group. */
  readonly weight: number
  readonly pick: (choice: Choice) => Action | ReadonlyArray<Action> | undefined
}

/** A fault of a cluster, or an action of its operator. */
export interface ClusterRow<A, Drawn> extends Row<A> {
  /** Returns the inputs that carry out the action. It changes nothing itself, so that a recording has every change. */
  readonly apply: (action: A, world: World) => Planned
  /** For a lasting fault: the inputs that end it on these hosts, whatever caused it. */
  readonly undo?: (hosts: ReadonlyArray<Host>) => ReadonlyArray<Input>
  /** The action that ends just this fault, for a step with `for_ms`. */
  readonly ending?: (action: A) => Drawn
  /** Describes the action. Default: the description of its inputs, as in the cluster's events. */
  readonly describe?: (action: A) => string
  readonly draws?: Readonly<Record<string, Draw<Drawn>>>
}

export type ClusterRows<Arguments> = {
  readonly [Name in keyof Arguments]: ClusterRow<Arguments[Name], Tagged<"do", Arguments>>
}

export const draw = <const Action>(group: DrawGroup, weight: number, pick: Draw<Action>["pick"]): Draw<Action> => ({
  group,
  weight,
  pick,
})

/** The item that a number selects. Undefined for an empty list. */
export const nth = <A>(items: ReadonlyArray<A>, n: number): A | undefined => items[n % items.length]

/** An `undo` that applies one input to each host that has the fault. */
export const undoWhere =
  (hasFault: (host: Host) => boolean, input: (host: string) => Input) =>
  (hosts: ReadonlyArray<Host>): ReadonlyArray<Input> =>
    hosts.filter(hasFault).map(({ name }) => input(name))

/**
 * The field `clean` for the input that stops an engine. It is only set for Docker's swarm, which does not announce a
 * stop.
 */
export const cleanStopIn = ({ policy }: World): { readonly clean?: CleanStop } =>
  policy.announcesStop ? {} : { clean: {} }
