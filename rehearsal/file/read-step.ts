import * as Result from "effect/Result"
import { parseDuration } from "../../core/go/duration.ts"
import { type Millis, minutes, seconds } from "../../core/instant.ts"
import type { Action } from "../action.ts"
import type { Expectation, Figure, Position, TestStep } from "./settings.ts"

export const millis = (text: string): Millis => Number(Result.getOrElse(parseDuration(text), () => 0n) / 1_000_000n)

/** Parses a rate such as "100/s" into requests per second. */
export function perSecond(text: string): number {
  const [amount = "0", unit = "s"] = text.split("/")
  return Number(amount) / (unit === "h" ? 3_600 : unit === "m" ? 60 : 1)
}

/** The actions as a file writes them, where that differs from `Action`: with units, or in a short form. */
interface Written {
  readonly wait?: string
  readonly clock?: string
  readonly isolate?: string | ReadonlyArray<string>
  readonly fail?: Readonly<Record<string, string>>
  readonly slow?: Readonly<Record<string, string>>
  readonly load?: Readonly<Record<string, string | { readonly rate: string; readonly over?: string }>>
  readonly reboot?: string | { readonly nodes: string; readonly down?: string; readonly drain?: boolean }
}

const mapValues = <A, B>(values: Readonly<Record<string, A>>, change: (value: A) => B): Readonly<Record<string, B>> =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, change(value)]))

function actionOf(entry: Written): Action {
  const { wait, clock, isolate, fail, slow, load, reboot } = entry
  if (wait) return { wait: millis(wait) }
  if (clock) return { clock: millis(`${clock.replace(":", "h")}m`) }
  if (isolate) return { isolate: [isolate].flat() }
  if (fail) return { fail: mapValues(fail, millis) }
  if (slow) return { slow: mapValues(slow, millis) }
  if (load) {
    const long = mapValues(load, (one) => (typeof one === "string" ? { rate: one } : one))
    return { load: mapValues(long, ({ rate, over = "0s" }) => ({ rate: perSecond(rate), over_ms: millis(over) })) }
  }
  if (reboot) {
    const { nodes, down = "", drain = false } = typeof reboot === "string" ? { nodes: reboot } : reboot
    return { reboot: { nodes, drain, down_ms: down ? millis(down) : minutes(1) } }
  }
  return entry as Action
}

/** Converts an entry of a test, which the schema has checked, into a step. */
export function stepOf(
  entry: Readonly<Record<string, unknown>>,
  position: Position,
  fail: (key: string, message: string) => void,
): TestStep {
  if (entry.expect === undefined) return { kind: "step", step: actionOf(entry), position }
  const { within, during, ...expected } = entry.expect as Readonly<Record<string, string | number>>
  const expectations = Object.entries(expected).flatMap(([key, value]) => {
    const expectation = expectationOf(key, String(value))
    if (Result.isSuccess(expectation)) return [expectation.success]
    fail(key, expectation.failure)
    return []
  })
  if (Object.keys(expected).length === 0)
    fail(within === undefined ? "during" : "within", "expect needs at least one expectation")
  const hasCount = expectations.some(({ figure }) => isCounted(figure))
  const timeout =
    within === undefined ? (hasCount && during === undefined ? seconds(30) : undefined) : millis(String(within))
  return {
    kind: "expect",
    expectations,
    ...(timeout !== undefined && { within: timeout }),
    ...(during !== undefined && { during: millis(String(during)) }),
    position,
  }
}

const isCounted = (figure: string): boolean => ["replicas", "updated", "completed"].includes(figure)

const figures = /^(.+) (updated|completed|errors|outage|p50|p95|p99)$/

function expectationOf(key: string, value: string): Result.Result<Expectation, string> {
  const [, named = key, figure = "replicas"] = figures.exec(key) ?? []
  const text = `${key}: ${value}`
  const [, sign = "=", amount = ""] = /^\s*(<=|>=|<|>|=)?\s*(.*?)\s*$/.exec(value) ?? []
  const comparison = sign as Expectation["comparison"]
  if (isCounted(figure)) {
    const [, count] = /^(\d+)(?:\/\d+)?$/.exec(amount) ?? []
    if (count === undefined) return Result.fail(`not a number of replicas: ${value} (write 2/2, or > 0)`)
    return Result.succeed({ service: named, figure: figure as Figure, comparison, value: Number(count), text })
  }
  const parsed = figure === "errors" ? shareOf(amount) : durationOf(amount)
  if (parsed === undefined)
    return Result.fail(
      figure === "errors" ? `not a percentage: ${value} (write < 1%)` : `not a duration: ${value} (write < 200ms)`,
    )
  return Result.succeed({ service: named, figure: figure as Figure, comparison, value: parsed, text })
}

function shareOf(text: string): number | undefined {
  const [, percent] = /^(\d+(?:\.\d+)?)%$/.exec(text) ?? []
  return percent === undefined ? undefined : Number(percent) / 100
}

const durationOf = (text: string): Millis | undefined =>
  text === "0" ? 0 : Result.isSuccess(parseDuration(text)) ? millis(text) : undefined
