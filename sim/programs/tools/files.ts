import { type CommandLine, pairOf } from "../../docker/engine/options.ts"
import { sizeOf } from "../../docker/engine/size.ts"
import { SystemError } from "../../docker/files/error.ts"
import { basename, dirname, join, relativePath } from "../../docker/files/paths.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { gzip, tar } from "./archives.ts"
import { chmod, chown, touch } from "./attributes.ts"
import { cp, install, ln, mkdir, mv, rm } from "./copy.ts"
import { df, du } from "./disk-usage.ts"
import { find } from "./find.ts"
import { ls } from "./list.ts"
import { refuse } from "./refusal.ts"
import { stat } from "./stat.ts"
import { attempt, hasOption, lineEndOf, told, tool } from "./tool.ts"

function* mktemp(process: Process, { options, operands: [given] }: CommandLine): Run<number> {
  const template = given ?? "tmp.XXXXXX"
  const folder = options.get("p") || options.get("tmpdir") || process.env.get("TMPDIR") || "/tmp"
  const isWithin = given === undefined || ["t", "p", "tmpdir"].some((name) => options.has(name))
  const path = isWithin ? join(folder, template) : template
  const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
  const made =
    path.replace(/X{3,}(?=[^X/]*$)/, (all) =>
      [...all].map(() => letters.charAt(process.kernel.random.int(letters.length))).join(""),
    ) + (options.get("suffix") ?? "")
  if (!options.has("u")) {
    if (options.has("d")) process.files.makeFolder(process.path(made), 0o700)
    else process.files.write(process.path(made), "", { mode: 0o600 })
  }
  yield* process.write(`${made}\n`)
  return 0
}

function* dd(process: Process, { operands }: CommandLine): Run<number> {
  const values = new Map(operands.map(pairOf))
  for (const word of operands)
    if (!/^((if|of|bs|count|seek|skip|status|[io]flag)=|conv=(,?(notrunc|f(data)?sync))+$)/.test(word))
      refuse(process, word)
  const block = sizeOf(values.get("bs") ?? "512")
  const blocks = Number(values.get("count") ?? Number.POSITIVE_INFINITY)
  const [from, to] = [values.get("if"), values.get("of")]
  if (from) process.setDescriptor(0, process.open(from, "read"))
  const before = to ? process.files.find(process.path(to)) : undefined
  const old = before?.type === "file" ? before.data : ""
  const seek = Math.min(2 ** 26, Number(values.get("seek") ?? 0) * block)
  if (to) process.setDescriptor(1, process.open(to, "write"))
  if (seek > 0) yield* process.write(old.slice(0, seek).padEnd(seek, "\0"))
  for (let left = Number(values.get("skip") ?? 0) * block; left > 0; ) {
    const { length } = yield* process.read(0, Math.min(65_536, left))
    left = length === 0 ? 0 : left - length
    yield* process.step(10)
  }
  // Its buffer counts against the limit of the container.
  if (block > process.kernel.memoryLimit) yield* process.hold(block)
  let copied = 0
  while (copied < blocks * block) {
    const data = yield* process.read(0, Math.min(65_536, blocks * block - copied))
    if (data === "") break
    yield* process.write(data)
    yield* process.step(10)
    copied += data.length
  }
  if (values.get("conv")?.includes("notrunc")) yield* process.write(old.slice(seek + copied))
  if (values.get("status") === "none") return 0
  const records = `${Math.floor(copied / block)}+${copied % block > 0 ? 1 : 0}`
  yield* process.write(`${records} records in\n${records} records out\n`, 2)
  return 0
}

function* realpath(process: Process, line: CommandLine): Run<number> {
  const { files } = process
  const base = line.options.get("relative-to")
  let status = 0
  for (const name of line.operands)
    status |= yield* attempt(process, name, () => {
      if (hasOption(line, "e")) files.get(process.path(name))
      const path = files.realPath(process.path(name))
      return process.write((base ? relativePath(files.realPath(process.path(base)), path) : path) + lineEndOf(line))
    })
  return status
}

function* readlink(process: Process, line: CommandLine): Run<number> {
  const { files } = process
  let status = 0
  for (const name of line.operands) {
    const path = process.path(name)
    const link = files.find(path, false)
    const isMissing = hasOption(line, "e") && files.find(path) === undefined
    const target = hasOption(line, "f", "e", "m") ? files.realPath(path) : link?.type === "symlink" && link.target
    if (isMissing || !target) status = 1
    else yield* process.write(target + (hasOption(line, "n") ? "" : lineEndOf(line)))
  }
  return status
}

/** Tools that look at files, or change them. */
export const fileTools: ReadonlyMap<string, Program> = new Map([
  ["ls", tool(ls, [..."wI", "sort"])],
  ["mkdir", tool(mkdir, "m")],
  ["rm", tool(rm)],
  ["cp", tool(cp, "t")],
  ["mv", tool(mv, "t")],
  ["ln", tool(ln)],
  ["chmod", chmod],
  ["chown", tool(chown)],
  ["chgrp", tool(chown)],
  ["touch", tool(touch, "drt")],
  ["find", (process, args) => find(process, args)],
  ["stat", tool(stat, ["c", "printf"])],
  ["du", tool(du, [..."dB", "exclude"])],
  ["mktemp", tool(mktemp, ["p", "suffix"])],
  ["dd", tool(dd)],
  ["tar", tar],
  ...["gzip", "gunzip", "zcat"].map((name) => [name, gzip] as const),
  ["install", tool(install, "mogt")],
  [
    "basename",
    told((_, line) => {
      const { options, operands } = line
      const isMany = options.has("a") || options.has("s")
      const suffix = (isMany ? options.get("s") : operands[1]) ?? ""
      const bare = (name: string): string =>
        suffix !== "" && name !== suffix && name.endsWith(suffix) ? name.slice(0, -suffix.length) : name
      return (isMany ? operands : [operands[0] ?? ""]).map((path) => bare(basename(path)) + lineEndOf(line)).join("")
    }, "s"),
  ],
  ["dirname", told((_, line) => line.operands.map((path) => dirname(path) + lineEndOf(line)).join(""))],
  ["realpath", tool(realpath, ["relative-to"])],
  ["readlink", tool(readlink)],
  [
    "rmdir",
    tool(function* (process, { options, operands }) {
      let status = 0
      for (const name of operands) {
        status |= yield* attempt(process, `'${name}'`, () => {
          for (let path = process.path(name); path !== "/"; path = dirname(path)) {
            if (process.files.get(path).type !== "folder") throw new SystemError("ENOTDIR")
            if (options.has("ignore-fail-on-non-empty") && process.files.list(path).length > 0) break
            process.files.remove(path)
            if (!options.has("p")) break
          }
          return undefined
        })
      }
      return status
    }),
  ],
  [
    "unlink",
    tool(function* (process, { operands: [name = ""] }) {
      return yield* attempt(process, `can't remove file '${name}'`, () => {
        process.files.remove(process.path(name))
        return undefined
      })
    }),
  ],
  [
    "truncate",
    tool(function* (process, { options, operands }) {
      const model = options.get("r")
      const given = options.get("s") ?? String(model ? process.files.read(process.path(model)).length : 0)
      for (const name of operands) {
        const entry = process.files.find(process.path(name))
        const data = entry?.type === "file" ? entry.data : ""
        if (entry === undefined && options.has("c")) continue
        const sign = { "+": 1, "-": -1 }[given.charAt(0)]
        const size = sign ? Math.max(0, data.length + sign * sizeOf(given)) : sizeOf(given)
        process.files.write(process.path(name), data.slice(0, size).padEnd(Math.min(size, 2 ** 26), "\0"))
        yield* process.step()
      }
      return 0
    }, "sr"),
  ],
  ["sync", told(() => "")],
  ["df", tool(df, "Btx")],
])
