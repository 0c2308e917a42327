import { type ParsedScript, parse } from "unbash"
import type { Process } from "../../docker/kernel/process.ts"

/** `ash` is busybox's shell. `unknown`: an `sh` that may be bash, so it accepts bash's syntax. */
export type Dialect = "bash" | "dash" | "ash" | "unknown"

export const isPosix = (dialect: Dialect): boolean => dialect === "dash" || dialect === "ash"

/** Which shell a process stands for. An image that is not known exactly may have any. */
export function shellDialect({ name, files, kernel, argv }: Process): Dialect {
  if (name === "bash") return "bash"
  if (!kernel.policy.isExact) return "unknown"
  if (name !== "sh") return name === "dash" ? "dash" : "ash"
  const isLinked = [argv[0] ?? "", "/bin/sh"].some((path) => files.find(path) && files.realPath(path).endsWith("bash"))
  const isDebian = files.find("/etc/apt/sources.list") !== undefined
  // An image of which nothing is known has the tools of all distributions.
  if (isLinked || isDebian === (files.find("/bin/busybox") !== undefined)) return "unknown"
  return isDebian ? "dash" : "ash"
}

/** bash's syntax, by node type and the text that the node starts with. Other shells reject it, or read it as `meaning`. */
const bashisms: ReadonlyArray<{ type: string; start: RegExp; error?: string; meaning?: string; isInAsh?: true }> = [
  { type: "ArrayValue", start: /^/, error: '"(" unexpected' },
  { type: "HereString", start: /^/, error: "redirection unexpected" },
  { type: "ArithmeticFor", start: /^/, error: "Bad for loop variable" },
  { type: "Pipeline", start: /^[^"'(]*\|&/, error: '"&" unexpected' },
  { type: "CaseItem", start: /;&$/, error: '"&" unexpected' },
  { type: "ProcessSubstitution", start: /^/, error: '"(" unexpected', isInAsh: true },
  { type: "Function", start: /^function\s/, error: '"}" unexpected', isInAsh: true },
  { type: "Redirect", start: /^>&\s*[a-z/]/i, error: "Bad fd number", isInAsh: true },
  { type: "Redirect", start: /^&/, meaning: "$& ", isInAsh: true },
  { type: "TestCommand", start: /^\[/, meaning: "\\$&", isInAsh: true },
  { type: "AnsiCQuoted", start: /^\$/, meaning: "\\$&", isInAsh: true },
  { type: "ArithmeticCommand", start: /^\(/, meaning: "$& " },
  { type: "Assignment", start: /^\w+(?=\+=|\[)/, meaning: "$&\\" },
]

/** The parser reads bash. For a POSIX shell, bash's own syntax becomes an error, or is quoted and parsed again. */
export function parseScript(source: string, dialect: Dialect): ParsedScript {
  const script = parse(source)
  if (!isPosix(dialect)) return script
  const errors = [...(script.errors ?? [])]
  const edits = new Map<number, (text: string) => string>()
  // JSON.stringify visits every node, also those that the parser builds lazily.
  JSON.stringify(script.commands, (_, node) => {
    for (const { type, start, error, meaning = "", isInAsh } of node?.type ? bashisms : []) {
      if (type !== node.type || (isInAsh && dialect === "ash") || !start.test(source.slice(node.pos, node.end)))
        continue
      // A shell parses a whole line before it runs any of it.
      const pos = source.slice(0, node.pos).search(/(?<=(^|\n)[ \t]*)(?![ \t]).*$/)
      if (error) errors.push({ message: error, pos })
      else edits.set(node.pos, (text) => text.replace(start, meaning))
    }
    // Positions in backticks refer to a source of their own.
    return node?.source === undefined ? node : undefined
  })
  if (edits.size === 0 || errors.length > 0) return { ...script, errors }
  let edited = source
  for (const [pos, edit] of [...edits].sort(([a], [b]) => b - a))
    edited = edited.slice(0, pos) + edit(edited.slice(pos))
  return { ...parse(edited), source: edited }
}
