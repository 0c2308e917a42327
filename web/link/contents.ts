import { textOf } from "../../core/files/bytes.ts"
import { unpack } from "../../core/tar/tar.ts"
import type { Run } from "../../sim/session/run.ts"

/** The fields whose words make up one command. */
const commands = /^(Command|Args|Cmd|Entrypoint|Test|argv)$/

/** The fields whose keys are the user's text too. */
const maps = /^(labels|options|driveropts|sysctls|filters|headers|volumes|tmpfs|annotations|auxiliaryaddresses)$/i

/** The fields that have a tar archive in base64. */
const archives = /^(archive|layers|files|data)$/

/** Each string in the options and requests of a run, once, as "field: text". What is most often private comes first. */
export function stringsIn({ options, entries }: Run): ReadonlyArray<string> {
  const lines = new Set(linesOf([options, ...entries.map(({ input }) => input)], ""))
  const rank = (line: string): number => {
    const field = line.slice(0, line.indexOf(":"))
    if (commands.test(field) || /^(env|data|file .*)$/i.test(field)) return 0
    return /^(type|op)$/.test(field) || /\b([0-9a-z]{25}|[0-9a-f]{64})$/.test(line) ? 2 : 1
  }
  return [...lines].sort((a, b) => rank(a) - rank(b) || a.localeCompare(b))
}

function* linesOf(value: unknown, field: string): Generator<string> {
  if (typeof value === "string") yield* linesOfText(value, field)
  else if (Array.isArray(value) && commands.test(field)) yield* linesOfText(value.join(" "), field)
  else if (Array.isArray(value)) for (const one of value) yield* linesOf(one, field)
  else if (typeof value === "object" && value !== null)
    for (const [key, one] of Object.entries(value)) {
      if (maps.test(field)) yield `${field}: ${key}=${typeof one === "string" ? one : JSON.stringify(one)}`
      else if (field === "files") yield* [`files: ${key}`, ...linesOf(one, field)]
      else yield* linesOf(one, key)
    }
}

function linesOfText(text: string, field: string): ReadonlyArray<string> {
  if (text === "") return []
  const bytes = Buffer.from(text, "base64")
  if (/^(Data|auth|RegistryAuth)$/.test(field)) return [`${field}: ${bytes}`]
  if (!archives.test(field) || bytes.length < 1_024 || bytes.toString("base64") !== text) return [`${field}: ${text}`]
  return unpack(bytes).map(([path, entry]) => {
    const content = entry.type === "file" ? entry.data : entry.type === "symlink" ? entry.target : ""
    return textOf(`file ${path}: ${content}`)
  })
}
