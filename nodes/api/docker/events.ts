import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import { atLeast } from "../../../core/api-version.ts"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { type Instant, toRfc3339 } from "../../../core/instant.ts"
import { limits } from "../../../core/limits.ts"
import { type EngineMessage, renderMessage } from "../../engine/event-message.ts"
import { hasLabels, isOneOf, valuesOf } from "../../manager/controlapi/filters.ts"
import type { Filters } from "../../manager/controlapi/request.ts"
import type { Gateway } from "../backend.ts"
import { ApiLevel, apiVersion } from "../http/protocol-version.ts"
import { streamed } from "../http/reply.ts"
import { type Call, fromAnswer, type Route, route } from "../http/route.ts"
import { parseTimestamp } from "../http/timestamps.ts"

/** GET /events. */
export const eventRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/events", (call) =>
    Effect.gen(function* () {
      const { contentType, encode } = eventFormat(gateway, call, yield* ApiLevel)
      return streamed(Stream.map(messages(gateway, yield* eventQuery(call)), encode), contentType)
    }),
  ),
]

const encoder = new TextEncoder()

const sequence = "application/json-seq"
const streamTypes = ["application/jsonl", "application/x-ndjson", sequence]

/**
 * Chooses the format of an event stream. Docker 29 lets clients choose among three types, of which RFC 7464's begins
 * each record with a separator.
 */
export function eventFormat(
  gateway: Gateway,
  call: Call,
  level: string,
): { readonly contentType: string; readonly encode: (message: EngineMessage) => Uint8Array } {
  const accept = atLeast(gateway.local().apiVersion ?? apiVersion, "1.52") ? (call.header("accept") ?? "") : ""
  const [best] = accept
    .split(",")
    .map((part) => ({ type: part.replace(/;.*/, "").trim(), weight: Number(/;\s*q=([\d.]+)/.exec(part)?.[1] ?? 1) }))
    .filter(({ type, weight }) => streamTypes.includes(type) && weight > 0)
    .toSorted((a, b) => b.weight - a.weight || streamTypes.indexOf(a.type) - streamTypes.indexOf(b.type))
  const contentType = best?.type ?? (atLeast(level, "1.52") ? "application/jsonl" : "application/json")
  const separator = contentType === sequence ? "\x1e" : ""
  return { contentType, encode: (message) => encoder.encode(separator + renderMessage(message, level)) }
}

export interface EventQuery {
  /** The time of the oldest buffered event to send. If it is undefined, the client gets only new events. */
  readonly since: Instant | undefined
  readonly until: Instant | undefined
  readonly filters: Filters
}

/** Parses the query of a request for events. */
export const eventQuery = Effect.fnUntraced(function* (call: Call) {
  const until = yield* fromAnswer(parseTimestamp(call.query("until")))
  // With `until`, or with `since=0`, the client gets all buffered events.
  const beginning = until !== undefined || call.query("since") === "0" ? 0 : undefined
  const since = (yield* fromAnswer(parseTimestamp(call.query("since")))) ?? beginning
  if (since !== undefined && until !== undefined && until < since) {
    const text = `\`since\` time (${toRfc3339(since)}) cannot be after \`until\` time (${toRfc3339(until)})`
    return yield* Effect.fail(apiError(400, text))
  }
  const query: EventQuery = { since, until, filters: yield* fromAnswer(call.filters()) }
  return query
})

const tooSlow = apiError(500, "the client reads events too slowly")

/** How often to check whether `until` has passed. The host's clock may be virtual, so a timer cannot be used. */
const look_ms = 50

/** The buffered events from `since`, then new ones up to `until`. A client that falls behind is disconnected. */
export function messages(
  gateway: Gateway,
  { since, until, filters }: EventQuery,
): Stream.Stream<EngineMessage, ApiError> {
  return Stream.callback<EngineMessage, ApiError>(
    (queue) =>
      Effect.gen(function* () {
        const offer = (message: EngineMessage) => {
          if (!messageMatches(message, filters)) return
          if (until !== undefined && message.at > until) return
          if (!Queue.offerUnsafe(queue, message)) Queue.failCauseUnsafe(queue, Cause.fail(tooSlow))
        }
        if (since !== undefined) for (const message of gateway.events.messages) if (message.at >= since) offer(message)
        const stop = gateway.events.listen(offer)
        yield* Effect.addFinalizer(() => Effect.sync(stop))
        if (until === undefined) return yield* Effect.never
        while (gateway.local().now < until) yield* Effect.sleep(look_ms)
        Queue.endUnsafe(queue)
      }),
    { bufferSize: limits.rememberedEvents * 2, strategy: "dropping" },
  )
}

/**
 * The filters that select an object by name or ID. Events of other types do not match them (moby
 * daemon/events/filter.go).
 */
const named = ["daemon", "container", "plugin", "volume", "network", "node", "service", "secret", "config"]

/** Whether an event passes the filters. Unknown filter keys are ignored, as in Docker. */
function messageMatches(message: EngineMessage, filters: Filters): boolean {
  const { Type, Action, Actor, scope } = message
  return (
    actionMatches(Action, valuesOf(filters, "event")) &&
    isOneOf(Type, valuesOf(filters, "type")) &&
    isOneOf(scope, valuesOf(filters, "scope")) &&
    named.every((kind) => namesIt(message, kind, valuesOf(filters, kind))) &&
    imageMatches(message, valuesOf(filters, "image")) &&
    hasLabels(Actor.Attributes, valuesOf(filters, "label"))
  )
}

/**
 * Whether an action matches the filter. "health_status: healthy" and "exec_start: sh" also match by the part before the
 * colon.
 */
const actionMatches = (action: string, wanted: ReadonlyArray<string>): boolean =>
  wanted.length === 0 || wanted.some((one) => action === one || action.startsWith(`${one}:`))

function namesIt({ Type, Actor }: EngineMessage, kind: string, wanted: ReadonlyArray<string>): boolean {
  if (wanted.length === 0) return true
  if (Type !== kind) return false
  const { name = "" } = Actor.Attributes
  return wanted.some((one) => Actor.ID.startsWith(one) || name.startsWith(one))
}

function imageMatches({ Type, Actor }: EngineMessage, wanted: ReadonlyArray<string>): boolean {
  if (wanted.length === 0) return true
  const image = Type === "image" ? (Actor.Attributes.name ?? Actor.ID) : (Actor.Attributes.image ?? "")
  const untagged = (text: string) => text.replace(/:[^:/]*$/, "")
  return wanted.some((one) => one === image || one === Actor.ID || one === untagged(image))
}
