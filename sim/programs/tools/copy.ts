import { folder } from "../../../core/files/entry.ts"
import { withAttributes } from "../../../core/files/large-file.ts"
import { cleanPath } from "../../../core/go/path.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { SystemError } from "../../docker/files/error.ts"
import { basename, dirname, join, relativePath } from "../../docker/files/paths.ts"
import { groupId, userOf } from "../../docker/files/users.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { changedMode } from "./attributes.ts"
import { attempt, complain } from "./tool.ts"

/** What `-v` says of an operand. */
const tell = (process: Process, options: CommandLine["options"], text: string): Run<void> =>
  process.write(options.has("v") ? `${text}\n` : "")

export function* mkdir(process: Process, { options, operands }: CommandLine): Run<number> {
  const mode = options.has("m") ? changedMode(options.get("m") ?? "", folder({ mode: 0o777 })) : 0o777 & ~process.umask
  let status = 0
  for (const name of operands) {
    status |= yield* attempt(process, `can't create directory '${name}'`, () => {
      const isNew = process.files.find(process.path(name)) === undefined
      if (options.has("p")) makeFolders(process, process.path(name), mode)
      else process.files.makeFolder(process.path(name), mode)
      return isNew ? tell(process, options, `created directory: '${name}'`) : undefined
    })
  }
  return status
}

/** Makes a folder with all above it that is missing. */
export function makeFolders(process: Process, path: string, mode = 0o755): void {
  if (process.files.find(path)?.type === "folder") return
  const above = dirname(path)
  if (above !== path) makeFolders(process, above, mode)
  process.files.makeFolder(path, mode)
}

export function* removeAll(process: Process, path: string): Run<void> {
  const entry = process.files.get(path, false)
  if (entry.type === "folder")
    for (const [name] of process.files.list(path)) yield* removeAll(process, join(path, name))
  yield* process.step()
  process.files.remove(path)
}

export function* rm(process: Process, { options, operands }: CommandLine): Run<number> {
  const [force, all] = [options.has("f"), options.has("r") || options.has("R")]
  let status = 0
  for (const name of operands) {
    const path = process.path(name)
    const entry = process.files.find(path, false)
    if (entry === undefined && force) continue
    if (entry?.type === "folder" && !all && !(options.has("d") && entry.entries.size === 0)) {
      yield* complain(process, `'${name}' is a directory`)
      status = 1
      continue
    }
    status |= yield* attempt(process, `can't remove '${name}'`, function* () {
      yield* removeAll(process, path)
      yield* tell(process, options, `removed ${entry?.type === "folder" ? "directory: " : ""}'${name}'`)
    })
  }
  return status
}

/** Where something goes: into a folder that is there, or to the name itself. */
const targetOf = (process: Process, source: string, target: string): string =>
  process.files.find(process.path(target))?.type === "folder" ? join(target, basename(source)) : target

/** Whether `-n` or `-u` leaves a file as it is. */
function stays(process: Process, options: CommandLine["options"], from: string, to: string): boolean {
  const there = options.has("n") || options.has("u") ? process.files.find(process.path(to)) : undefined
  if (there === undefined || there.type === "folder") return false
  return options.has("n") || there.time >= (process.files.find(process.path(from))?.time ?? 0)
}

interface Copying {
  /** Owners and times. */
  readonly keep: boolean
  /** A link that is named. */
  readonly follows: boolean
  /** Links in folders, too. */
  readonly followsAll?: boolean
  readonly options?: CommandLine["options"]
}

function* copyTo(process: Process, from: string, to: string, copying: Copying): Run<void> {
  const { files } = process
  const { keep, follows, followsAll = false, options } = copying
  if (options && stays(process, options, from, to)) return
  const entry = files.get(from, follows)
  yield* process.step()
  const own = keep ? {} : { ...process.user, time: process.kernel.wallClock }
  if (entry.type !== "folder") {
    const before = files.find(to)
    if (before?.type === "file" && entry.type === "file" && !keep) return files.write(to, files.read(from))
    if (entry.type === "file") files.read(from)
    return files.put(to, withAttributes(entry, own))
  }
  if (`${files.realPath(to)}/`.startsWith(`${files.realPath(from)}/`)) throw new SystemError("EINVAL")
  if (files.find(to) === undefined) files.put(to, folder({ ...entry, ...own }))
  for (const [name] of files.list(from))
    yield* copyTo(process, join(from, name), join(to, name), { ...copying, follows: followsAll })
}

export function* cp(process: Process, { options, operands }: CommandLine): Run<number> {
  const target = options.get("t") ?? operands.at(-1) ?? ""
  const sources = options.has("t") ? operands : operands.slice(0, -1)
  const all = ["r", "R", "a"].some((letter) => options.has(letter))
  const keep = options.has("a") || options.has("p")
  if (sources.length === 0) return 1
  if (sources.length > 1 && process.files.find(process.path(target))?.type !== "folder") {
    yield* complain(process, `target '${target}' is not a directory`)
    return 1
  }
  let status = 0
  for (const source of sources) {
    const entry = process.files.find(process.path(source))
    if (entry === undefined) {
      yield* complain(process, `can't stat '${source}': No such file or directory`)
      status = 1
    } else if (entry.type === "folder" && !all) {
      yield* complain(process, `omitting directory '${source}'`)
      status = 1
    } else {
      const isItself = options.has("T") || /(^|\/)\.$/.test(source)
      const to = isItself ? target : options.has("parents") ? join(target, source) : targetOf(process, source, target)
      if (stays(process, options, source, to)) continue
      if (options.has("parents")) makeFolders(process, dirname(process.path(to)))
      yield* tell(process, options, `'${source}' -> '${to}'`)
      status |= yield* attempt(process, `can't create '${to}'`, function* () {
        if (options.has("s")) return process.files.link(process.path(to), source)
        const follows = options.has("L") || !["a", "d", "P"].some((letter) => options.has(letter))
        const copying = { keep, follows, followsAll: options.has("L"), options }
        yield* copyTo(process, process.path(source), process.path(to), copying)
      })
    }
  }
  return status
}

export function* mv(process: Process, { options, operands }: CommandLine): Run<number> {
  const target = options.get("t") ?? operands.at(-1) ?? ""
  let status = 0
  for (const source of options.has("t") ? operands : operands.slice(0, -1)) {
    const to = options.has("T") ? target : targetOf(process, source, target)
    if (process.files.find(process.path(source), false) === undefined) {
      yield* complain(process, `can't rename '${source}': No such file or directory`)
      status = 1
      continue
    }
    if (stays(process, options, source, to)) continue
    yield* tell(process, options, `'${source}' -> '${to}'`)
    status |= yield* attempt(process, `can't rename '${source}'`, function* () {
      if (process.files.rename(process.path(source), process.path(to))) return
      yield* copyTo(process, process.path(source), process.path(to), { keep: true, follows: false })
      yield* removeAll(process, process.path(source))
    })
  }
  return status
}

export function* ln(process: Process, { options, operands }: CommandLine): Run<number> {
  const [sources, target = "."] = operands.length > 1 ? [operands.slice(0, -1), operands.at(-1)] : [operands]
  const isLink = process.files.find(process.path(target), false)?.type === "symlink"
  const isItself = options.has("T") || (options.has("n") && isLink && !target.endsWith("/"))
  let status = 0
  for (const source of sources)
    status |= yield* link(process, options, source, isItself ? target : targetOf(process, source, target))
  return status
}

function* link(process: Process, options: CommandLine["options"], source: string, to: string): Run<number> {
  return yield* attempt(process, to, () => {
    const path = process.path(to)
    const before = process.files.find(path, false)
    if (options.has("f") && before) process.files.remove(path)
    if (options.has("s"))
      process.files.link(
        path,
        options.has("r") ? relativePath(cleanPath(dirname(path)), cleanPath(process.path(source))) : source,
      )
    else if (process.files.find(path, false)) throw new SystemError("EEXIST")
    // Both names have the same content, and each its own from the first change on.
    else process.files.put(path, process.files.get(process.path(source)))
    return undefined
  })
}

export function* install(process: Process, { options, operands }: CommandLine): Run<number> {
  const mode = changedMode(options.get("m") ?? "755", folder({ mode: 0 }))
  const owner = options.get("o") ? userOf(process.files, options.get("o") ?? "") : undefined
  const group = options.get("g") ? groupId(process.files, options.get("g") ?? "") : undefined
  const finish = (path: string): void =>
    process.files.change(path, { mode, ...(owner && { uid: owner.uid }), ...(group !== undefined && { gid: group }) })
  if (options.has("d")) {
    for (const name of operands) {
      makeFolders(process, process.path(name))
      finish(process.path(name))
    }
    return 0
  }
  const target = options.get("t") ?? operands.at(-1) ?? ""
  if (options.has("t") && options.has("D")) makeFolders(process, process.path(target))
  for (const source of options.has("t") ? operands : operands.slice(0, -1)) {
    const to = process.path(targetOf(process, source, target))
    if (options.has("D")) makeFolders(process, dirname(to))
    yield* copyTo(process, process.path(source), to, { keep: false, follows: true })
    finish(to)
  }
  return 0
}
