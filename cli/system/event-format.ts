import * as Result from "effect/Result"
import { CliError } from "../../client/errors.ts"
import type { TemplateFunction } from "../../core/go/template/functions.ts"
import { goJson, sorted } from "../../core/go/template/go-json.ts"
import { localRfc3339 } from "../../core/go/time.ts"

/** An event as the engine reports it. Its nanoseconds do not fit in a number. */
interface EventMessage {
  readonly status?: string
  readonly id?: string
  readonly from?: string
  readonly Type?: string
  readonly Action?: string
  readonly Actor?: { readonly ID?: string; readonly Attributes?: Readonly<Record<string, string>> | null }
  readonly scope?: string
  readonly time?: number
  readonly timeNano?: bigint
}

const parse = (line: string): EventMessage => {
  const event: Omit<EventMessage, "timeNano"> = JSON.parse(line)
  const nanos = /"timeNano":(\d+)/.exec(line)?.[1]
  return { ...event, ...(nanos !== undefined && { timeNano: BigInt(nanos) }) }
}

/**
 * Returns a formatter for events: "" for docker's lines, "json", or a Go template. An invalid template fails with
 * docker's exit code 64.
 */
export async function eventPrinter(format: string): Promise<(line: string) => string> {
  if (format === "") return (line) => eventLine(parse(line))
  if (format === "json") return (line) => `${eventJson(parse(line))}\n`
  const { compile, functions } = await import("../../core/go/template/template.ts")
  const template = compile(format)
  if (Result.isFailure(template)) throw new CliError(`Error parsing format: ${template.failure}`, 64)
  const run = (event: EventMessage, type: string) => {
    const fields = fieldsOf(event)
    const json: TemplateFunction = (value) => (value === fields ? eventJson(event) : functions.get("json")?.(value))
    return template.success.run(fields, {
      type,
      strict: true,
      types: new Map<unknown, string>([[fields.Actor, "events.Actor"]]),
      functions: new Map([["json", json]]),
    })
  }
  const empty = run({}, "*events.Message")
  if (Result.isFailure(empty)) throw new CliError(`Error parsing format: ${empty.failure}`, 64)
  return (line) => {
    const shown = run(parse(line), "events.Message")
    if (Result.isFailure(shown)) throw new CliError(shown.failure)
    return `${shown.success}\n`
  }
}

/** An event's fields under their names in Go. */
const fieldsOf = (event: EventMessage) => ({
  Status: event.status ?? "",
  ID: event.id ?? "",
  From: event.from ?? "",
  Type: event.Type ?? "",
  Action: event.Action ?? "",
  Actor: { ID: event.Actor?.ID ?? "", Attributes: sorted(event.Actor?.Attributes ?? {}) },
  Scope: event.scope ?? "",
  Time: event.time ?? 0,
  TimeNano: event.timeNano ?? 0n,
})

/** Formats an event as JSON, with the fields in Go's order. Empty fields are omitted where Go omits them. */
function eventJson(event: EventMessage): string {
  const { status, id, from, Type = "", Action = "", Actor, scope, time, timeNano } = event
  const fields = {
    ...(status && { status }),
    ...(id && { id }),
    ...(from && { from }),
    Type,
    Action,
    Actor: { ID: Actor?.ID ?? "", Attributes: Actor?.Attributes ? sorted(Actor.Attributes) : null },
    ...(scope && { scope }),
    ...(time && { time }),
    ...(timeNano && { timeNano: 0 }),
  }
  const text = goJson(fields).replace(/\\u003[ce]|\\u0026/g, (escaped) => String(JSON.parse(`"${escaped}"`)))
  return timeNano ? text.replace(/"timeNano":0}$/, `"timeNano":${timeNano}}`) : text
}

/** An event as docker prints it: time, type, action, ID and attributes. */
function eventLine({ Type = "", Action = "", Actor = {}, time = 0, timeNano = 0n }: EventMessage): string {
  const attributes = Object.entries(sorted(Actor.Attributes ?? {})).map(([key, value]) => `${key}=${value}`)
  const rest = attributes.length === 0 ? "" : ` (${attributes.join(", ")})`
  const nanos = timeNano || BigInt(time) * 1_000_000_000n
  return `${nanos === 0n ? "" : `${localRfc3339(String(nanos))} `}${Type} ${Action} ${Actor.ID ?? ""}${rest}\n`
}
