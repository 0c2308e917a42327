import type { Entry } from "../../../core/files/entry.ts"
import { gunzipSync, gzipSync } from "../../../core/platform/zlib.ts"
import { type ArchiveEntry, archiveError, pack, unpack } from "../../../core/tar/tar.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { SystemError } from "../../docker/files/error.ts"
import { dirname, join } from "../../docker/files/paths.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { patternSource } from "../shell/pattern.ts"
import { makeFolders } from "./copy.ts"
import { attempt, complain, tool, valuesOf } from "./tool.ts"

/** Bytes that an archive may unpack to. */
const unpacked_max = 64 * 2 ** 20

const isCompressed = (data: Buffer): boolean => data[0] === 0x1f && data[1] === 0x8b

function inflate(data: Buffer): Buffer {
  try {
    return gunzipSync(data, { maxOutputLength: unpacked_max })
  } catch {
    throw new SystemError("EINVAL")
  }
}

/** `tar czf notes.tar.gz -C /data .`, also without the dash. */
const archiver = tool(
  function* (process, line) {
    const { options } = line
    const listed = (name: string): ReadonlyArray<string> =>
      valuesOf(line, name).flatMap((list) => process.files.read(process.path(list)).split("\n").filter(Boolean))
    const piped = options.get("T") === "-" ? (yield* process.readAll()).split("\n").filter(Boolean) : undefined
    const operands = [...line.operands, ...(piped ?? listed("T"))]
    const isLeftOut = exclusion([...valuesOf(line, "exclude"), ...listed("X")])
    const given = options.get("f") ?? "-"
    const file = given === "-" ? given : process.path(given)
    if (options.has("C")) process.chdir(options.get("C") ?? "")
    if (options.has("c")) return yield* create(process, file, options, operands, isLeftOut)
    if (!options.has("x") && !options.has("t")) {
      yield* complain(process, "must specify one of -c, -x, -t")
      return 1
    }
    if (file !== "-" && process.files.find(file) === undefined) {
      yield* complain(process, `can't open '${given}': No such file or directory`)
      return 1
    }
    const data = Buffer.from(file === "-" ? yield* process.readAll() : process.files.read(file), "latin1")
    const archive = isCompressed(data) ? inflate(data) : data
    const error = archiveError(archive)
    const entries = unpack(archive)
    if (error !== undefined || data.length === 0) {
      const isShort = data.length === 0 || (entries.length > 0 && error === "unexpected EOF")
      yield* complain(process, isShort ? "short read" : "invalid tar magic")
      return 1
    }
    return yield* extract(
      process,
      options,
      operands,
      entries.filter(([name]) => !isLeftOut(name)),
    )
  },
  ["f", "C", "T", "X", "strip-components", "exclude", "owner", "group"],
)

export const tar: Program = (process, [first = "", ...rest]) =>
  archiver(process, /^[a-z]/i.test(first) ? withDashes(first, rest) : [first, ...rest])

/** Letters without a dash take their values in turn: `tar cfz notes.tgz .` */
function withDashes(letters: string, args: ReadonlyArray<string>): ReadonlyArray<string> {
  const left = [...args]
  return [...letters]
    .flatMap((letter) => [`-${letter}`, ...left.splice(0, "fCTX".includes(letter) ? 1 : 0)])
    .concat(left)
}

/** A pattern leaves out what it fits from any folder on, with all that is below. */
function exclusion(patterns: ReadonlyArray<string>): (name: string) => boolean {
  const sources = patterns.map((pattern) => patternSource(pattern.replace(/\/+$/, "")))
  const expression = new RegExp(`(^|/)(${sources.join("|")})(/|$)`, "s")
  return (name) => sources.length > 0 && expression.test(name)
}

type Options = CommandLine["options"]

function* create(
  process: Process,
  file: string,
  options: Options,
  names: ReadonlyArray<string>,
  isLeftOut: (name: string) => boolean,
): Run<number> {
  const entries: Array<ArchiveEntry> = []
  const add = function* (name: string): Run<void> {
    if (isLeftOut(name)) return
    const path = process.path(name)
    const entry = process.files.get(path, options.has("h"))
    const stored = name.replace(/^\/+/, "")
    if (stored !== "") entries.push([stored, entry])
    if (options.has("v")) yield* process.write(`${stored}${entry.type === "folder" ? "/" : ""}\n`, file === "-" ? 2 : 1)
    yield* process.step()
    if (entry.type === "folder") for (const [child] of process.files.list(path)) yield* add(join(name, child))
  }
  if (names.some((name) => name.startsWith("/"))) yield* complain(process, "removing leading '/' from member names")
  let status = 0
  for (const name of names) status |= yield* attempt(process, name, () => add(name))
  const archive = pack(entries)
  const data = (options.has("z") ? gzipSync(archive) : archive).toString("latin1")
  if (file === "-") yield* process.write(data)
  else process.files.write(file, data)
  return status
}

/** Unpacks what is wanted, or says its names. */
function* extract(
  process: Process,
  options: Options,
  wanted: ReadonlyArray<string>,
  entries: ReadonlyArray<ArchiveEntry>,
): Run<number> {
  const { files } = process
  for (const [name, entry] of entries) {
    const isWanted = ({ length }: string, one: string) => name === one || name.slice(length).startsWith("/")
    if (wanted.length > 0 && !wanted.some((one) => name.startsWith(one) && isWanted(one, one))) continue
    if (options.has("t") || options.has("v")) yield* process.write(`${name}\n`)
    yield* process.step()
    if (options.has("O") && entry.type === "file") yield* process.write(entry.data)
    if (options.has("t") || options.has("O")) continue
    // "." counts as one of the components.
    const kept = name
      .split("/")
      .filter(Boolean)
      .slice(Number(options.get("strip-components") ?? 0))
    if (kept.length === 0 || (options.has("k") && files.find(process.path(kept.join("/")))?.type === "file")) continue
    const path = process.path(kept.filter((part) => part !== "..").join("/") || ".")
    if (entry.type === "folder") makeFolders(process, path, entry.mode)
    else {
      makeFolders(process, dirname(path))
      files.put(path, ownedBy(process, entry))
    }
  }
  return 0
}

/** Only root gives files away. */
const ownedBy = ({ user }: Process, entry: Entry): Entry =>
  user.uid === 0 ? entry : { ...entry, uid: user.uid, gid: user.gid }

/** `gzip`, `gunzip` and `zcat`: a file is replaced by the other one, unless -c or -k keeps it. */
export const gzip: Program = tool(function* (process, { options, operands }) {
  const unpacks = process.name !== "gzip" || options.has("d") || options.has("t")
  const convert = (data: string): string => {
    const bytes = Buffer.from(data, "latin1")
    return (unpacks ? inflate(bytes) : gzipSync(bytes)).toString("latin1")
  }
  if (operands.length === 0) yield* process.write(convert(yield* process.readAll()))
  let status = 0
  for (const name of operands)
    status |= yield* attempt(process, name, function* () {
      const path = process.path(name)
      const data = convert(process.files.read(path))
      if (options.has("t")) return
      if (options.has("c") || process.name === "zcat") return yield* process.write(data)
      process.files.write(unpacks ? path.replace(/\.gz$/, "").replace(/\.tgz$/, ".tar") : `${path}.gz`, data)
      if (!options.has("k")) process.files.remove(path)
    })
  return status
})
