import { DockerfileParser, type Instruction as Parsed } from "dockerfile-ast"
import { editDistance } from "../../../../core/edit-distance.ts"
import type { HereDocument, Instruction } from "./instruction.ts"
import { changedSettings, pairsError } from "./settings.ts"
import { splitWords } from "./words.ts"

/** A stage of a Dockerfile: a FROM, and the instructions after it. */
export interface Stage {
  readonly from: Instruction
  readonly name?: string
  readonly instructions: ReadonlyArray<Instruction>
}

export interface Dockerfile {
  /** The ARGs before the first stage, which only FROM sees. */
  readonly args: ReadonlyArray<Instruction>
  readonly stages: ReadonlyArray<Stage>
}

const names = new Set(
  "ADD ARG CMD COPY ENTRYPOINT ENV EXPOSE FROM HEALTHCHECK LABEL MAINTAINER ONBUILD RUN SHELL STOPSIGNAL USER VOLUME WORKDIR".split(
    " ",
  ),
)

/** The most characters in a Dockerfile. */
const text_max = 2 ** 20
const instructions_max = 2_000

/** Parses a Dockerfile, whose name is `file`. A string is the error, in Docker's words. */
export function parseDockerfile(text: string, file = "Dockerfile"): Dockerfile | string {
  const instructions = parseInstructions(text, file)
  if (typeof instructions === "string") return instructions
  if (instructions.length === 0) return `the Dockerfile (${file}) cannot be empty`
  const first = instructions.findIndex(({ name }) => name === "FROM")
  const args = instructions.slice(0, Math.max(first, 0))
  if (first < 0 || args.some(({ name }) => name !== "ARG")) return "no build stage in current context"
  const stages: Array<{ from: Instruction; name?: string; instructions: Array<Instruction> }> = []
  for (const instruction of instructions.slice(first)) {
    if (instruction.name !== "FROM") {
      stages.at(-1)?.instructions.push(instruction)
      continue
    }
    const [, as, name, ...more] = instruction.text.split(/\s+/)
    if (more.length > 0 || (as !== undefined && (as.toLowerCase() !== "as" || !name)))
      return parseError(instruction.line, "FROM requires either one or three arguments")
    stages.push({ from: instruction, ...(name && { name: name.toLowerCase() }), instructions: [] })
  }
  return { args, stages }
}

/** The index of the last stage to build, or -1 if there is no such stage. */
export function targetStage({ stages }: Dockerfile, target = ""): number {
  if (target === "") return stages.length - 1
  const named = stages.findIndex(({ name }) => name === target.toLowerCase())
  return named < 0 && /^\d+$/.test(target) && Number(target) < stages.length ? Number(target) : named
}

const parseError = (line: number, text: string): string => `dockerfile parse error on line ${line}: ${text}`

/** Parses instructions, including those of a `--change`. A string is the error. */
export function parseInstructions(text: string, file = "Dockerfile"): ReadonlyArray<Instruction> | string {
  if (text.length > text_max) return parseError(1, "dockerfile line greater than maximum allowed size of 65535")
  const parsed = DockerfileParser.parse(text.replaceAll("\r\n", "\n")).getInstructions()
  if (parsed.length > instructions_max) return parseError(instructions_max, "too many instructions")
  // A `syntax` directive may select a newer frontend, which knows more flags.
  const hasOwnSyntax = /^(#.*\n)*#\s*syntax\s*=/i.test(text)
  const read: Array<Instruction> = []
  for (const one of parsed) {
    const instruction = readInstruction(one)
    const { name, line } = instruction
    if (!names.has(name)) return parseError(line, `unknown instruction: ${one.getInstruction()}${meant(name)}`)
    const flag = flagError(instruction, hasOwnSyntax)
    if (flag) return parseError(line, flag)
    const wrong = pairsError(instruction)
    if (wrong) return `failed to parse ${file}: ${wrong}`
    const words = instruction.json ?? splitWords(instruction.text)
    const missing = argumentsOf(name, words.length + instruction.documents.length)
    if (missing) return parseError(line, `${name} requires ${missing}`)
    const refused = changedSettings({}, instruction, new Map())
    if (typeof refused === "string" && !/^invalid (containerPort|signal)/i.test(refused))
      return parseError(line, refused)
    read.push(instruction)
  }
  return read
}

/** Suggests an instruction within an edit distance of two. */
function meant(word: string): string {
  const distances = [...names].map((name) => ({ name, distance: editDistance(word, name, 2) }))
  const nearest = distances.reduce((a, b) => (b.distance < a.distance ? b : a))
  return nearest.distance < 3 ? ` (did you mean ${nearest.name}?)` : ""
}

/** The options of an instruction; those with a "?" need no value. */
const options: Readonly<Record<string, ReadonlyArray<string>>> = {
  ADD: ["checksum", "chmod", "chown", "exclude", "keep-git-dir?", "link?", "unpack?"],
  COPY: ["chmod", "chown", "exclude", "from", "link?", "parents?"],
  FROM: ["platform"],
  HEALTHCHECK: ["interval", "retries", "start-interval", "start-period", "timeout"],
  RUN: ["mount", "network"],
}

function flagError({ name, source }: Instruction, hasOwnSyntax: boolean): string | undefined {
  const [, flags = ""] = /^\S+((?:\s+--[^\s=]\S*)*)/.exec(source) ?? []
  for (const [, flag = "", value] of flags.matchAll(/--([^\s=]+)(?:=(\S*))?/g)) {
    const known = options[name] ?? []
    const isLater = flag === "parents" && !hasOwnSyntax
    if (isLater || (!known.includes(flag) && !known.includes(`${flag}?`))) return `unknown flag: --${flag}`
    if (value === undefined && known.includes(flag)) return `missing a value on flag: --${flag}`
    if (name === "RUN" && flag === "network" && !/^(default|host|none)$/.test(value ?? ""))
      return `invalid network mode ${JSON.stringify(value)}`
  }
  return undefined
}

/** What an instruction requires, in Docker's words, if `count` arguments are too few for it. */
function argumentsOf(name: string, count: number): string | undefined {
  if (/^(ADD|COPY)$/.test(name) && count < 2)
    return count === 0
      ? "at least two arguments"
      : "at least two arguments, but only one was provided. Destination could not be determined"
  if (/^(USER|WORKDIR|STOPSIGNAL|MAINTAINER)$/.test(name) && count < 1) return "exactly one argument"
  return /^(ARG|ENV|EXPOSE|LABEL|ONBUILD|VOLUME|FROM|HEALTHCHECK)$/.test(name) && count < 1
    ? "at least one argument"
    : undefined
}

interface WithFlags {
  getFlags(): ReadonlyArray<{ getName(): string; getValue(): string | null }>
}
interface WithDocuments {
  getHeredocs(): ReadonlyArray<{ getName(): string }>
}
const hasFlags = (one: object): one is WithFlags => "getFlags" in one
const hasDocuments = (one: object): one is WithDocuments => "getHeredocs" in one

function readInstruction(parsed: Parsed): Instruction {
  const flags = hasFlags(parsed) ? parsed.getFlags() : []
  const raw = parsed.getRawArgumentsContent() ?? ""
  const count = hasDocuments(parsed) ? parsed.getHeredocs().length : 0
  const { text, documents } = count > 0 ? withDocuments(raw) : { text: joined(raw), documents: [] }
  const json = jsonWords(text)
  const { start, end } = parsed.getRange()
  const source = joined(parsed.getTextContent())
  return {
    name: parsed.getInstruction().toUpperCase(),
    line: start.line + 1,
    end: end.line + 1,
    source: count > 0 ? source.replace(/\n.*$/s, "") : source,
    flags: new Map(flags.map((flag) => [flag.getName(), flag.getValue() ?? "true"])),
    text,
    ...(json && { json }),
    documents,
  }
}

/** Joins continuation lines, and drops comments between them. */
const joined = (raw: string): string => raw.replace(/\\[ \t]*\n(?:[ \t]*(?:#[^\n]*)?\n)*/g, "").trim()

function withDocuments(raw: string) {
  const [first = "", ...lines] = raw.split("\n")
  const documents = [...first.matchAll(/<<(-?)(["']?)(\w+)\2/g)].map(([, dash, quote, name = ""]): HereDocument => {
    const end = lines.findIndex((line) => (dash ? line.replace(/^\t+/, "") : line) === name)
    const own = lines.splice(0, end < 0 ? lines.length : end + 1).slice(0, end < 0 ? undefined : -1)
    const text = own.map((line) => `${dash ? line.replace(/^\t+/, "") : line}\n`).join("")
    return { name, text, expands: quote === "" }
  })
  return { text: first.trim(), documents }
}

function jsonWords(text: string): ReadonlyArray<string> | undefined {
  if (!text.startsWith("[")) return undefined
  try {
    const words: unknown = JSON.parse(text)
    return Array.isArray(words) && words.every((word) => typeof word === "string") ? words : undefined
  } catch {
    return undefined
  }
}
