import { checkNames, shown } from "../cluster/arguments.ts"

/*
 * Checks the fields of steps, which are also written by hand. A misspelt step that did nothing would let a regression
 * test pass.
 */

/** The hosts and members that a step may name. Where a field is absent, any name is allowed. */
export interface Scope {
  readonly hosts?: ReadonlyArray<string>
  /** The highest ID of a group's members. */
  readonly members?: number
}

/** One argument of an action. */
export interface Field {
  /** Throws a TypeError if the value is invalid. Its message names the field with `what`. */
  readonly check: (value: unknown, what: string, scope: Scope) => void
  readonly isOptional?: boolean
  /** The kind of thing that the field names. Property tests draw such fields from the existing hosts or members. */
  readonly names?: "host" | "manager" | "member"
}

export type Fields<A> = { readonly [Name in keyof A]-?: Field }

/** A field whose values pass a test. `expected` completes "must be". */
export const field = (expected: string, accepts: (value: unknown) => boolean): Field => ({
  check(value, what) {
    if (!accepts(value)) throw new TypeError(`${what} must be ${expected}, not ${shown(value)}`)
  },
})

export const number = (expected: string, min: number, max = Number.MAX_VALUE): Field =>
  field(expected, (value) => typeof value === "number" && value >= min && value <= max)

export const integer = (min: number, max?: number): Field =>
  field(
    max === undefined ? `a whole number of ${min} or more` : `a whole number from ${min} to ${max}`,
    (value) => typeof value === "number" && Number.isSafeInteger(value) && value >= min && value <= (max ?? value),
  )

export const oneOf = (choices: ReadonlyArray<unknown>): Field =>
  field(choices.length === 2 ? choices.join(" or ") : `one of ${choices.join(", ")}`, (value) =>
    choices.includes(value),
  )

export const optional = (required: Field): Field => ({ ...required, isOptional: true })

export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value)

export const text: Field = field("a string", (value) => typeof value === "string")
export const flag: Field = field("true or false", (value) => typeof value === "boolean")
export const object: Field = field("an object", isRecord)
export const millis: Field = number("milliseconds", 0)
export const signedMillis: Field = number("milliseconds", -Number.MAX_VALUE)
export const share: Field = number("a share from 0 to 1", 0, 1)

export const host: Field = {
  names: "host",
  check: (value, what, scope) => (scope.hosts ? oneOf(["leader", ...scope.hosts]) : text).check(value, what, scope),
}

export const manager: Field = { ...host, names: "manager" }

export const member: Field = {
  names: "member",
  check: (value, what, scope) => integer(1, scope.members).check(value, what, scope),
}

export const listOf = (item: Field): Field => ({
  check(value, what, scope) {
    if (!Array.isArray(value)) throw new TypeError(`${what} must be a list, not ${shown(value)}`)
    for (const one of value) item.check(one, `an item of ${what}`, scope)
  },
})

export const recordOf = (fields: Readonly<Record<string, Field>>): Field => ({
  check: (value, what, scope) => checkFields(value, fields, what, scope),
})

/** An object with any of these fields. */
export const someOf = (fields: Readonly<Record<string, Field>>): Field =>
  recordOf(Object.fromEntries(Object.entries(fields).map(([name, one]) => [name, optional(one)])))

/** Throws on unknown, missing and wrong fields. `title` names the object in the message about a missing one. */
export function checkFields(
  given: unknown,
  fields: Readonly<Record<string, Field>>,
  where: string,
  scope: Scope,
  title: string = where,
): void {
  checkNames(where, given, Object.keys(fields))
  for (const [name, { check, isOptional }] of Object.entries(fields)) {
    const value: unknown = Reflect.get(given, name)
    if (value !== undefined) check(value, `the ${name} of ${where}`, scope)
    else if (!isOptional) throw new TypeError(`${title} needs ${name}`)
  }
}
