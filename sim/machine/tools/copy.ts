import type { CommandLine } from "../engine/options.ts"
import { folder } from "../files/entry.ts"
import { SystemError } from "../files/error.ts"
import type { Process, Run } from "../kernel/process.ts"
import { basename, dirname, join } from "./paths.ts"
import { attempt, complain } from "./tool.ts"
import { groupId, userOf } from "./users.ts"

export function* mkdir(process: Process, { options, operands }: CommandLine): Run<number> {
  const mode = options.has("m") ? Number.parseInt(options.get("m") ?? "", 8) : 0o777 & ~process.umask
  let status = 0
  for (const name of operands) {
    status |= yield* attempt(process, `can't create directory '${name}'`, () => {
      if (options.has("p")) makeFolders(process, process.path(name), mode)
      else process.files.makeFolder(process.path(name), mode)
      return undefined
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
    if (entry?.type === "folder" && !all) {
      yield* complain(process, `'${name}' is a directory`)
      status = 1
      continue
    }
    status |= yield* attempt(process, `can't remove '${name}'`, () => removeAll(process, path))
  }
  return status
}

/** Where something goes: into a folder that is there, or to the name itself. */
const targetOf = (process: Process, source: string, target: string): string =>
  process.files.find(process.path(target))?.type === "folder" ? join(target, basename(source)) : target

function* copyTo(process: Process, from: string, to: string, keep: boolean, follow: boolean): Run<void> {
  const { files } = process
  const entry = files.get(from, follow)
  yield* process.step()
  const own = keep ? {} : { ...process.user, time: process.kernel.now }
  if (entry.type !== "folder") {
    const before = files.find(to)
    if (before?.type === "file" && entry.type === "file" && !keep) return files.write(to, files.read(from))
    if (entry.type === "file") files.read(from)
    return files.put(to, { ...entry, ...own })
  }
  if (`${files.realPath(to)}/`.startsWith(`${files.realPath(from)}/`)) throw new SystemError("EINVAL")
  if (files.find(to) === undefined) files.put(to, folder({ ...entry, ...own }))
  for (const [name] of files.list(from)) yield* copyTo(process, join(from, name), join(to, name), keep, false)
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
      const to = /(^|\/)\.$/.test(source) ? target : targetOf(process, source, target)
      if (options.has("n") && process.files.find(process.path(to))) continue
      status |= yield* attempt(process, `can't create '${to}'`, () =>
        copyTo(
          process,
          process.path(source),
          process.path(to),
          keep,
          !options.has("a") && !options.has("d") && !options.has("P"),
        ),
      )
    }
  }
  return status
}

export function* mv(process: Process, { options, operands }: CommandLine): Run<number> {
  const target = options.get("t") ?? operands.at(-1) ?? ""
  let status = 0
  for (const source of options.has("t") ? operands : operands.slice(0, -1)) {
    const to = targetOf(process, source, target)
    if (process.files.find(process.path(source), false) === undefined) {
      yield* complain(process, `can't rename '${source}': No such file or directory`)
      status = 1
      continue
    }
    if (options.has("n") && process.files.find(process.path(to))) continue
    status |= yield* attempt(process, `can't rename '${source}'`, function* () {
      if (process.files.rename(process.path(source), process.path(to))) return
      yield* copyTo(process, process.path(source), process.path(to), true, false)
      yield* removeAll(process, process.path(source))
    })
  }
  return status
}

export function* ln(process: Process, { options, operands }: CommandLine): Run<number> {
  const [source = "", target = basename(source)] = operands
  const to = options.has("n") || options.has("T") ? target : targetOf(process, source, target)
  return yield* attempt(process, to, () => {
    const path = process.path(to)
    const before = process.files.find(path, false)
    if (options.has("f") && before) process.files.remove(path)
    if (options.has("s")) process.files.link(path, source)
    else if (process.files.find(path, false)) throw new SystemError("EEXIST")
    // Both names have the same content, and each its own from the first change on.
    else process.files.put(path, process.files.get(process.path(source)))
    return undefined
  })
}

export function* install(process: Process, { options, operands }: CommandLine): Run<number> {
  const mode = Number.parseInt(options.get("m") ?? "755", 8)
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
  const target = operands.at(-1) ?? ""
  for (const source of operands.slice(0, -1)) {
    const to = process.path(targetOf(process, source, target))
    if (options.has("D")) makeFolders(process, dirname(to))
    yield* copyTo(process, process.path(source), to, false, true)
    finish(to)
  }
  return 0
}
