import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { atLeast } from "../../../core/api-version.ts"
import { type Answer, refuse } from "../../../core/errors.ts"
import { fromRfc3339, type Instant } from "../../../core/instant.ts"
import { orReport } from "../../../core/or-report.ts"
import { hasLabels, unknownFilter, valuesOf } from "../../manager/controlapi/filters.ts"
import type { Filters } from "../../manager/controlapi/request.ts"
import type { Gateway } from "../backend.ts"
import { ask } from "../control-request.ts"
import { objectAt } from "../http/json.ts"
import { ApiLevel } from "../http/protocol-version.ts"
import { type Call, fromAnswer } from "../http/route.ts"

/**
 * An object that can be pruned, as the filters see it. `Created` is in RFC 3339, and absent for objects without an age,
 * such as volumes.
 */
export interface Prunable {
  readonly Labels?: Readonly<Record<string, string>> | null
  readonly Created?: string
}

export type Choice = (object: Prunable) => boolean

/**
 * Builds the predicate of a prune. It selects objects that are older than `until`, have all labels of `label`, and lack
 * at least one of `label!` (moby daemon/prune.go). Errors: 400 for an unknown filter; 500 for an invalid `until`, as in
 * Docker.
 */
export function choiceOf(filters: Filters, accepted: ReadonlyArray<string>, now: Instant): Answer<Choice> {
  const unknown = unknownFilter(filters, accepted)
  if (unknown) return Result.fail(unknown)
  const [wanted, unwanted] = [valuesOf(filters, "label"), valuesOf(filters, "label!")]
  return Result.map(
    untilOf(valuesOf(filters, "until"), now),
    (until) =>
      ({ Labels, Created }) =>
        (until === undefined || Created === undefined || fromRfc3339(Created) <= until) &&
        hasLabels(Labels ?? {}, wanted) &&
        !(unwanted.length > 0 && hasLabels(Labels ?? {}, unwanted)),
  )
}

/** Parses the filters of a volume prune. From API 1.42 on, only anonymous volumes are pruned unless `all` is set. */
export const volumeChoiceOf = Effect.fnUntraced(function* (call: Call, now: Instant) {
  const filters = yield* fromAnswer(call.filters())
  const knowsAll = atLeast(yield* ApiLevel, "1.42")
  const chosen = yield* fromAnswer(choiceOf(filters, ["label", "label!", ...(knowsAll ? ["all"] : [])], now))
  return { chosen, all: yield* fromAnswer(wordOf(filters, "all", !knowsAll)) }
})

/** Parses a boolean filter. Returns `otherwise` if it is not set. */
export function wordOf(filters: Filters, key: string, otherwise: boolean): Answer<boolean> {
  const [word, more] = valuesOf(filters, key)
  if (word === undefined) return Result.succeed(otherwise)
  if (more === undefined && ["1", "true"].includes(word)) return Result.succeed(true)
  if (more === undefined && ["0", "false"].includes(word)) return Result.succeed(false)
  return refuse(400, `invalid filter '${key}=[${valuesOf(filters, key).join(" ")}]'`)
}

/** Parses `until`: a duration ago ("24h"), Unix seconds, or a date, which is UTC unless it has a zone. */
function untilOf([text, more]: ReadonlyArray<string>, now: Instant): Answer<Instant | undefined> {
  if (text === undefined) return Result.succeed(undefined)
  if (more !== undefined) return refuse(500, "more than one until filter specified")
  if (/^\d+(\.\d{1,9})?$/.test(text)) return Result.succeed(Number(text) * 1_000)
  const ago_ms = durationOf(text)
  if (ago_ms !== undefined) return Result.succeed(now - ago_ms)
  const zoned = /T[\d:.]+$/.test(text) ? `${text}Z` : text
  const at = /^\d{4}-\d\d-\d\d/.test(text) ? fromRfc3339(zoned) : Number.NaN
  return Number.isNaN(at)
    ? refuse(500, `failed to parse value as time or duration: ${JSON.stringify(text)}`)
    : Result.succeed(at)
}

const unit_ms: Readonly<Record<string, number>> = {
  h: 3_600_000,
  m: 60_000,
  s: 1_000,
  ms: 1,
  us: 1e-3,
  µs: 1e-3,
  ns: 1e-6,
}

/** Parses a duration as Go writes it, such as "1h30m", into milliseconds. */
function durationOf(text: string): number | undefined {
  if (!/^(\d+(\.\d+)?(h|ms?|s|[uµn]s))+$/.test(text)) return undefined
  let sum = 0
  for (const [, number, unit = ""] of text.matchAll(/([\d.]+)([a-zµ]+)/g)) sum += Number(number) * (unit_ms[unit] ?? 0)
  return sum
}

/** Removes unused swarm networks except ingress, and returns their names. A worker removes none. */
export const pruneSwarmNetworks = Effect.fnUntraced(function* (gateway: Gateway, chosen: Choice) {
  const removed: Array<string> = []
  const found = yield* ask(gateway, { op: "network.list", filters: {} }).pipe(orReport("cannot list the networks", 503))
  for (const network of Array.isArray(found) ? found : []) {
    const { Id, Name, Created, Ingress, Labels } = objectAt(network)
    if (typeof Id !== "string" || typeof Name !== "string" || Ingress === true) continue
    if (!chosen({ Labels: textsOf(Labels), ...(typeof Created === "string" && { Created }) })) continue
    // The leader refuses to remove a network that is in use.
    const gone = yield* Effect.match(ask(gateway, { op: "network.remove", name: Id }), {
      onSuccess: () => true,
      onFailure: () => false,
    })
    if (gone) removed.push(Name)
  }
  return removed
})

const textsOf = (value: unknown): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(objectAt(value)).filter((entry): entry is [string, string] => typeof entry[1] === "string"),
  )
