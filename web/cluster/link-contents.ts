import type { Run } from "../../sim/session/run.ts"

/** The fields that say what kind of request it is, or have only filler in a link. */
const unlisted = /^(type|op|Data|archive|RegistryAuth|auth|CACert)$/

/** Matches the IDs of objects, and archives in base64. */
const unreadable = /^([0-9a-z]{25}|(sha256:)?[0-9a-f]{64}|[A-Za-z0-9+/]{500,}=*|\s*)$/

/** The fields whose words make up one command. */
const commands = /^(Command|Args|Cmd|Entrypoint|Test|argv)$/

/** Each text in the requests of a run, once, as "field: value". */
export const valuesIn = ({ entries }: Run): ReadonlyArray<string> =>
  [...new Set(entries.flatMap(({ input }) => [...textsIn(input, "")]))].sort()

function* textsIn(value: unknown, field: string): Generator<string> {
  if (unlisted.test(field)) return
  if (typeof value === "string" && !unreadable.test(value)) yield `${field}: ${value}`
  else if (Array.isArray(value) && commands.test(field)) yield* textsIn(value.join(" "), field)
  else if (Array.isArray(value)) for (const one of value) yield* textsIn(one, field)
  else if (typeof value === "object" && value !== null)
    for (const [name, one] of Object.entries(value)) yield* textsIn(one, name)
}
