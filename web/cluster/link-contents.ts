import type { Run } from "../../sim/session/run.ts"

/** The fields that say what kind of request it is, or have only filler in a link. */
const unlisted = /^(type|op|Data|archive|RegistryAuth|auth|CACert)$/

/** Matches an object's ID in a field for IDs, an archive in base64, and a blank text. */
const unreadable = /^(\w*I[Dd]|id|name|Target): ([0-9a-z]{25}|[0-9a-f]{64})$|^[^:]*: ([A-Za-z0-9+/]{500,}=*|\s*)$/

/** The fields whose words make up one command. */
const commands = /^(Command|Args|Cmd|Entrypoint|Test|argv)$/

/** Each text in the options and requests of a run, once, as "field: value". Variables and commands come first: passwords are most often there. */
export function valuesIn({ options, entries }: Run): ReadonlyArray<string> {
  const texts = new Set(textsIn([options, ...entries.map(({ input }) => input)], ""))
  const rank = (text: string): number => (/^env:/i.test(text) || commands.test(text.split(":", 1)[0] ?? "") ? 0 : 1)
  return [...texts].filter((text) => !unreadable.test(text)).sort((a, b) => rank(a) - rank(b) || a.localeCompare(b))
}

function* textsIn(value: unknown, field: string): Generator<string> {
  if (unlisted.test(field)) return
  if (typeof value === "string") yield `${field}: ${value}`
  else if (Array.isArray(value) && commands.test(field)) yield* textsIn(value.join(" "), field)
  else if (Array.isArray(value)) for (const one of value) yield* textsIn(one, field)
  else if (typeof value === "object" && value !== null)
    for (const [name, one] of Object.entries(value)) yield* textsIn(one, name)
}
