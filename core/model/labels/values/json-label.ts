import * as Result from "effect/Result"
import { type GoType, readAs } from "../../../go/json/types.ts"
import { unknownMembers } from "../../../go/json/walk.ts"
import type { Labels } from "../../common.ts"

/*
 * The Engine API has no fields for some keys of a compose file, and clients drop fields that they do not know when they
 * update a service. They keep labels, so these keys travel as JSON in labels.
 */

/** The longest value of a JSON label, in characters. A seccomp profile has about 15,000. */
const length_max = 100_000

/** An API level above all real ones, because no member of a label depends on the level. */
const anyLevel = "9.99"

/** A label whose value is JSON of one type. */
export class JsonLabel<A> {
  readonly name: string
  readonly #type: GoType<A>
  readonly #check: (value: A) => string | undefined
  readonly #absent: Result.Result<A, string>
  /** A cache of parsed values. Specs are immutable and shared by their tasks, so each is parsed once. */
  readonly #parsed = new WeakMap<Labels, Result.Result<A, string>>()

  /** `empty` is the value when the label is absent. `check` returns what is wrong with a value of the right type. */
  constructor(name: string, type: GoType<A>, empty: A, check: (value: A) => string | undefined) {
    this.name = name
    this.#type = type
    this.#check = check
    this.#absent = Result.succeed(empty)
  }

  isIn(labels: Labels | undefined): boolean {
    return labels?.[this.name] !== undefined
  }

  /** The value, or why the label is malformed. */
  read(labels: Labels | undefined): Result.Result<A, string> {
    const text = labels?.[this.name]
    if (labels === undefined || text === undefined) return this.#absent
    const known = this.#parsed.get(labels)
    if (known) return known
    const parsed = Result.mapError(this.parse(text), (why) => `invalid label ${this.name}: ${why}`)
    this.#parsed.set(labels, parsed)
    return parsed
  }

  /** The label's value, or the empty one if it is malformed. Code that starts a task must use `read` instead. */
  value(labels: Labels | undefined): A {
    return Result.getOrElse(this.read(labels), () => Result.getOrThrow(this.#absent))
  }

  /** A copy of the labels with this value set. An empty value removes the label. */
  written(labels: Labels | undefined, value: A): Labels {
    const { [this.name]: _, ...others } = labels ?? {}
    const text = JSON.stringify(value)
    return text === "{}" || text === "[]" ? others : { ...others, [this.name]: text }
  }

  parse(text: string): Result.Result<A, string> {
    if (text.length > length_max) return Result.fail(`it is longer than ${length_max} characters`)
    let json: unknown
    try {
      json = JSON.parse(text)
    } catch {
      return Result.fail("it is not JSON")
    }
    if (json === null) return Result.fail("it is null")
    const read = readAs(this.#type, json, anyLevel)
    if (Result.isFailure(read)) return Result.fail(read.failure.message.replace(/^invalid JSON: json: /, ""))
    const [unknown] = unknownMembers(json, this.#type)
    const error = unknown === undefined ? this.#check(read.success.value) : `unknown field ${JSON.stringify(unknown)}`
    return error === undefined ? Result.succeed(read.success.value) : Result.fail(error)
  }
}

/** The error for a text that is none of these words. */
export const wordError = (field: string, text: string | undefined, words: ReadonlyArray<string>): string | undefined =>
  text === undefined || words.includes(text)
    ? undefined
    : `${field} must be ${words.join(" or ")}, not ${JSON.stringify(text)}`
