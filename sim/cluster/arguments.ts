import * as Result from "effect/Result"
import { closestMatch } from "../../core/edit-distance.ts"
import { parseDuration } from "../../core/go/duration.ts"
import type { Millis } from "../../core/instant.ts"
import type { Task } from "../../core/model/task.ts"

/* Checks of what tests pass to the library. A mistake that is ignored would let a wrong test pass. */

/** Milliseconds, or a duration as compose files write it: "30s", "1m30s". It may begin with days: "30d", "1d12h". */
export type Duration = Millis | string

/** A value as an error message shows it. */
export function shown(value: unknown): string {
  if (typeof value === "function") return "a function"
  if (isPromise(value)) return "a promise"
  if (typeof value === "bigint") return `${value}n`
  if (typeof value !== "string" && typeof value !== "object") return String(value)
  try {
    return JSON.stringify(value, (_, part: unknown) => (typeof part === "bigint" ? shown(part) : part))
  } catch {
    // An object that refers to itself must not replace the message about it with another error.
    return "an object"
  }
}

export const isPromise = (value: unknown): boolean => typeof value === "object" && value !== null && "then" in value

/** Converts a duration to milliseconds. `what` names the argument in the error. */
export function toMillis(what: string, duration: Duration): Millis {
  // Go's durations have no days.
  const inHours = (text: string): string => text.replace(/^(\d+(?:\.\d+)?)d/, (_, days) => `${Number(days) * 24}h`)
  const parsed = typeof duration === "string" ? parseDuration(inHours(duration)) : undefined
  const span = parsed && Result.isSuccess(parsed) ? Number(parsed.success) / 1e6 : duration
  if (typeof span === "number" && span >= 0) return span
  throw new TypeError(`${what} takes milliseconds or a duration such as "30s", not ${shown(duration)}`)
}

/** Refuses options that `method` does not have, and switches that are not booleans. */
export function checkOptionNames(method: string, options: unknown, known: ReadonlyArray<string>): void {
  checkNames(method, options, known)
  checkSwitches(options)
}

/** As `checkOptionNames`, for a caller that checks the values itself. */
export function checkNames(method: string, options: unknown, known: ReadonlyArray<string>): asserts options is object {
  if (typeof options !== "object" || options === null || Array.isArray(options)) {
    throw new TypeError(`${method} takes its options as an object with ${known.join(", ")}, not ${shown(options)}`)
  }
  const unknown = Object.keys(options).find((key) => !known.includes(key))
  if (unknown === undefined) return
  throw new TypeError(`unknown option ${unknown} of ${method}; ${describeUnknown(unknown, known)}`)
}

/** A hint for an unknown name: the closest known one, or else all of them. */
export function describeUnknown(name: string, known: ReadonlyArray<string>): string {
  const meant = closestMatch(name, known)
  return meant === undefined ? `there are ${known.join(", ") || "none"}` : `did you mean ${meant}?`
}

/** The library's options that are true or false. JavaScript would take "no" for true. */
const switches = [
  "allowRollback",
  "changeVolumes",
  "cold",
  "force",
  "full",
  "oneWay",
  "reorder",
  "rerunJobs",
  "strict",
  "torn",
  "trace",
]

export function checkSwitches(options: object): void {
  for (const name of switches) {
    const value: unknown = Reflect.get(options, name)
    if (value !== undefined && typeof value !== "boolean")
      throw new TypeError(`${name} is true or false, not ${shown(value)}`)
  }
}

/** Refuses a name or options that a method does not take. The index and list that `forEach` passes are harmless. */
export function refuseMore(usage: string, [extra]: ReadonlyArray<unknown>): void {
  if (extra !== undefined && typeof extra !== "number") throw new TypeError(`${usage}, but also got ${shown(extra)}`)
}

export function checkedText(what: string, text: string): string {
  if (typeof text === "string") return text
  throw new TypeError(`${what} must be a string, not ${shown(text)}`)
}

/** Whether a condition holds. Results that JavaScript always takes for true are refused. */
export function isMet(result: unknown, method = "runUntil"): boolean {
  if (typeof result === "boolean") return result
  if (isPromise(result)) throw new TypeError(`the condition of ${method} must not be async: a promise is always true`)
  if (Array.isArray(result)) throw new TypeError(`the condition of ${method} returned an array, which is always true`)
  if (typeof result === "function") throw new TypeError(`the condition of ${method} returned a function: call it`)
  return Boolean(result)
}

export function checkedTask(task: Task | undefined): Task {
  if (typeof task === "object" && task !== null && !Array.isArray(task)) return task
  throw new TypeError(
    `expected a task, such as running(service)[0], not ${Array.isArray(task) ? "a list" : shown(task)}`,
  )
}

/** The spec that the callback of `method` returned. */
export function returnedSpec<Spec>(method: string, spec: Spec): Spec {
  if (typeof spec === "object" && spec !== null && !isPromise(spec)) return spec
  throw new TypeError(`the callback of ${method} must return the new spec, not ${shown(spec)}`)
}

/** A deep copy of arrays and plain objects. It is several times faster than structuredClone. */
export function copy<A>(value: A): A {
  if (Array.isArray(value)) return value.map(copy) as A
  if (typeof value !== "object" || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value
  // The spread keeps a key named __proto__ as data.
  const copied: Record<string, unknown> = { ...(value as object) }
  for (const key of Object.keys(copied)) if (typeof copied[key] === "object") copied[key] = copy(copied[key])
  return copied as A
}

/** The milliseconds that `method` is to let pass. */
export function finiteSpan(method: string, span: Duration): Millis {
  const span_ms = toMillis(method, span)
  if (!Number.isFinite(span_ms)) throw new TypeError(`${method}(Infinity) would never return`)
  return span_ms
}
