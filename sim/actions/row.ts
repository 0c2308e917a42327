import { checkFields, type Field, type Fields, isRecord, oneOf, type Scope, text } from "./fields.ts"

export const faultKinds = [
  "crash",
  "partition",
  "freeze",
  "link",
  "disk",
  "clock",
  "transfer",
  "message",
  "trigger",
  "membership",
  "partial-partition",
] as const

/** The kinds of routines, each of which is a sequence of steps. */
export const routineKinds = ["create", "maintenance", "replace-node"] as const

/**
 * The kinds that are an operator's actions on nodes, services and stacks. A cluster's schedules have them only if
 * `faults` lists them.
 */
export const operatorKinds = [
  "drain",
  "pause",
  "scale",
  "update",
  "rollback",
  "kill",
  "remove",
  "deploy",
  "rollback-stack",
  ...routineKinds,
] as const

/**
 * A kind of step that property tests draw. `partition`: isolated hosts, and cut links in one or both directions.
 * `link`: latency and loss. `disk`: slow, full, torn. `message`: single Raft messages. `trigger`: steps wait for
 * protocol events. `partial-partition`: a majority must go on.
 */
export type FaultKind = (typeof faultKinds | typeof operatorKinds)[number]

/** What every row of the table has, whether it acts on a cluster or on a Raft group. `A`: the action's arguments. */
export interface Row<A> {
  readonly fields: Fields<A>
  /** Optional fields of which at least one must be given. */
  readonly needsOneOf?: ReadonlyArray<string>
  /** Property tests draw the row if their `faults` include this kind. */
  readonly kind?: FaultKind
  /**
   * How often property tests draw the row. Default: 1. Drawn faults end by themselves, so a row that only ends one has
   * 0.
   */
  readonly weight?: number
  /**
   * For each field, the values that property tests draw, the simplest first. Fields that name a host or member need
   * none.
   */
  readonly samples?: { readonly [Name in keyof A]?: ReadonlyArray<A[Name]> }
}

/** Rows by name, for code that treats all alike. */
export type AnyRows = Readonly<Record<string, Row<Record<string, unknown>>>>

export type NoArguments = Record<never, never>

/** The actions of some rows as plain JSON, with the row's name in the field `Tag`. */
export type Tagged<Tag extends string, Arguments> = {
  [Name in keyof Arguments]: Readonly<Record<Tag, Name>> & Arguments[Name]
}[keyof Arguments]

/**
 * Throws a TypeError unless the step is an action of these rows. `more` are the fields that every step has, such as its
 * wait.
 */
export function checkAction(
  rows: AnyRows,
  tag: string,
  step: unknown,
  where: string,
  scope: Scope = {},
  more: Readonly<Record<string, Field>> = {},
): void {
  const given = isRecord(step) ? step : {}
  const name = given[tag]
  const row = typeof name === "string" && Object.hasOwn(rows, name) ? rows[name] : undefined
  if (row === undefined) oneOf(Object.keys(rows)).check(name, `"${tag}" of ${where}`, scope)
  const title = `${where} (${name})`
  checkFields(given, { [tag]: text, ...row?.fields, ...more }, where, scope, title)
  if (row?.needsOneOf?.every((one) => given[one] === undefined))
    throw new TypeError(`${title} needs ${row.needsOneOf.join(" or ")}`)
}
