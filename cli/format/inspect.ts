import * as Result from "effect/Result"
import { CliError } from "../../client/errors.ts"
import type { GoType, Members } from "../../core/go/json/types.ts"
import { goJson } from "../../core/go/template/go-json.ts"
import type { Cli } from "../cli.ts"

interface InspectStyle {
  /** "", "json" or a Go template. */
  readonly format: string
  /** Go's name of the object's type, for error messages. */
  readonly type: string
  /** The fields a template may name although an object does not have them. */
  readonly fields?: ReadonlyArray<string>
  /** Whether docker shows the engine's JSON unchanged, and also looks for a template's fields there. */
  readonly raw?: boolean
  /** The Go type in whose order the fields are printed, unless `raw` is set. */
  readonly order?: GoType<unknown>
  /** The exit code for an invalid template. Default: 64. */
  readonly templateStatus?: number
}

/** The style of a swarm's object, which docker prints from its own Go type. */
export const styleOf = (type: GoType<unknown> & { readonly members: Members }, format: string): InspectStyle => ({
  format,
  type: type.name,
  fields: Object.entries(type.members).flatMap(([name, member]) => (member.printed || member.own ? [] : [name])),
  order: type,
  templateStatus: 1,
})

/** Prints objects as JSON or with a template. Errors are reported at the end, with exit code 1. */
export async function inspectAll(
  cli: Cli,
  refs: ReadonlyArray<string>,
  style: InspectStyle,
  get: (ref: string) => Promise<unknown>,
): Promise<void> {
  const show = await presenter(style)
  const objects: unknown[] = []
  const errors: string[] = []
  for (const ref of refs) {
    try {
      objects.push(await get(ref))
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      errors.push(error.message)
    }
  }
  const shown = show(objects)
  cli.out(shown.text)
  errors.push(...shown.errors)
  if (errors.length > 0) throw new CliError(errors.join("\n"))
}

interface Shown {
  readonly text: string
  readonly errors: ReadonlyArray<string>
}

async function presenter(style: InspectStyle): Promise<(objects: ReadonlyArray<unknown>) => Shown> {
  if (style.format === "" || style.format === "json") {
    const print = await jsonPrinter(style, style.format === "" ? 4 : 0)
    return (objects) => ({ text: `${print(objects)}\n`, errors: [] })
  }
  const { compile } = await import("../../core/go/template/template.ts")
  const template = compile(style.format)
  if (Result.isFailure(template))
    throw new CliError(`template parsing error: ${template.failure}`, style.templateStatus ?? 64)
  return (objects) => {
    const results = objects.map((object) =>
      template.success.run(withFields(object, style.fields ?? []), {
        type: style.type,
        strict: true,
        ...(style.raw && { missing: "key" }),
      }),
    )
    const errors = results.flatMap((result) =>
      Result.isSuccess(result) ? [] : [`template parsing error: ${result.failure}`],
    )
    const text = results.flatMap((result) => (Result.isSuccess(result) ? [`${result.success}\n`] : [])).join("")
    return { text: text === "" ? "\n" : text, errors }
  }
}

async function jsonPrinter(
  { raw, order }: InspectStyle,
  indent: number,
): Promise<(objects: ReadonlyArray<unknown>) => string> {
  if (raw) return (objects) => JSON.stringify(objects, null, indent)
  const { ordered } = await import("../../core/go/json/walk.ts")
  return (objects) => goJson(order ? objects.map((object) => ordered(object, order)) : objects, indent)
}

/** The object with null for each of `fields` that it lacks. */
const withFields = (object: unknown, fields: ReadonlyArray<string>): unknown =>
  typeof object !== "object" || object === null
    ? object
    : { ...Object.fromEntries(fields.map((field) => [field, null])), ...object }
