import type { Entry } from "../../../core/files/entry.ts"
import { sizeOf } from "../../docker/engine/size.ts"
import { basename, dirname, join } from "../../docker/files/paths.ts"
import { groupId, groupName, userName, userOf } from "../../docker/files/users.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { patternExpression } from "../shell/pattern.ts"
import { changedMode } from "./attributes.ts"
import { bytesOf } from "./list.ts"
import { unescaped } from "./print.ts"
import { NotSimulated } from "./refusal.ts"
import { basicExpression, extendedExpression } from "./regular-expression.ts"
import { attempt } from "./tool.ts"

const synonyms: ReadonlyMap<string, string> = new Map(
  Object.entries({ "-or": "-o", "-and": "-a", "-wholename": "-path", "-mount": "-xdev" }),
)

/** An entry in a format of `-printf`. */
function described({ files }: Process, format: string, root: string, path: string, entry: Entry): string {
  const values: Readonly<Record<string, string | number>> = {
    p: path,
    P: path.slice(join(root, "").length),
    f: basename(path),
    h: dirname(path),
    H: root,
    s: bytesOf(entry),
    m: entry.mode.toString(8),
    "T@": (entry.time / 1_000).toFixed(3).concat("0000000"),
    U: entry.uid,
    G: entry.gid,
    u: userName(files, entry.uid),
    g: groupName(files, entry.gid),
    y: { file: "f", folder: "d", symlink: "l", device: "c" }[entry.type],
    l: entry.type === "symlink" ? entry.target : "",
    "%": "%",
  }
  const [unknown] = [...format.matchAll(/%(T@|.)/g)].find(([, key = ""]) => values[key] === undefined) ?? []
  if (unknown) throw new NotSimulated(`the format ${unknown}`)
  return unescaped(format, "\\").text.replace(/%(T@|.)/g, (whole, key: string) => String(values[key] ?? whole))
}

export function* find(process: Process, args: ReadonlyArray<string>): Run<number> {
  const at = args.findIndex((arg) => /^[-!(]/.test(arg))
  const paths = at === 0 || args.length === 0 ? ["."] : at < 0 ? args : args.slice(0, at)
  const terms = at < 0 ? [] : args.slice(at).map((term) => synonyms.get(term) ?? term)
  const option = (name: string): number => (terms.includes(name) ? Number(terms[terms.indexOf(name) + 1]) : Number.NaN)
  const [deepest, first] = [option("-maxdepth"), option("-mindepth") || 0]
  const acts = terms.some((term) => /^-(exec|delete|print[0f]?|quit|ok)$/.test(term))
  const batches = new Map<number, Array<string>>()
  let status = 0
  let pruned = false
  let hasQuit = false
  /** The path that the search has begun at. */
  let root = ""

  const test = function* (path: string, entry: Entry, left: Array<string>, skip = false): Run<boolean> {
    let result = yield* every(path, entry, left, skip)
    while (left[0] === "-o") {
      left.shift()
      // What follows is read, even when it does not count.
      const other: boolean = yield* every(path, entry, left, skip || result)
      result ||= other
    }
    return result
  }
  const every = function* (path: string, entry: Entry, left: Array<string>, skip = false): Run<boolean> {
    let result = true
    while (left.length > 0 && left[0] !== "-o" && left[0] !== ")") {
      if (left[0] === "-a") left.shift()
      const one: boolean = yield* primary(path, entry, left, skip || !result)
      result &&= one
    }
    return result
  }
  const primary = function* (path: string, entry: Entry, left: Array<string>, skip: boolean): Run<boolean> {
    const word = left.shift() ?? ""
    const value = (): string => left.shift() ?? ""
    const compare = (given: string, actual: number): boolean =>
      given.startsWith("+")
        ? actual > sizeOf(given)
        : given.startsWith("-")
          ? actual < sizeOf(given)
          : actual === sizeOf(given)
    switch (word) {
      case "!":
      case "-not":
        return !(yield* primary(path, entry, left, skip))
      case "(": {
        const result = yield* test(path, entry, left, skip)
        left.shift()
        return result
      }
      case "-name":
        return patternExpression(value()).test(basename(path))
      case "-iname":
        return patternExpression(value().toLowerCase()).test(basename(path).toLowerCase())
      case "-path":
        return patternExpression(value()).test(path)
      case "-type":
        return { f: "file", d: "folder", l: "symlink", c: "device" }[value()] === entry.type
      case "-size": {
        // Sizes are rounded up to the unit, which is 512 bytes by default.
        const [count = "", unit] = value().split(/(?=[ckMG]$)/)
        return compare(count, Math.ceil(bytesOf(entry) / (unit === "c" ? 1 : sizeOf(unit ? `1${unit}` : "512"))))
      }
      case "-executable":
        return process.files.may(process.path(path), 1)
      case "-empty":
        return entry.type === "folder" ? entry.entries.size === 0 : entry.type === "file" && entry.data === ""
      case "-user":
        return userOf(process.files, value())?.uid === entry.uid
      case "-group":
        return groupId(process.files, value()) === entry.gid
      case "-perm": {
        const given = value()
        const bits = changedMode(given.replace(/^[-/]/, ""), { ...entry, mode: 0 })
        return given.startsWith("-")
          ? (entry.mode & bits) === bits
          : given.startsWith("/")
            ? (entry.mode & bits) !== 0
            : entry.mode === bits
      }
      case "-mtime":
        return compare(value(), Math.floor((process.kernel.wallClock - entry.time) / 86_400_000))
      case "-mmin":
        return compare(value(), Math.floor((process.kernel.wallClock - entry.time) / 60_000))
      case "-newer":
        return entry.time > (process.files.find(process.path(value()))?.time ?? Number.POSITIVE_INFINITY)
      case "-regextype":
      case "-maxdepth":
      case "-mindepth":
        value()
        return true
      case "-prune":
        if (!skip) pruned = true
        return true
      case "-print":
        if (!skip) yield* process.write(`${path}\n`)
        return true
      case "-print0":
        if (!skip) yield* process.write(`${path}\0`)
        return true
      case "-printf": {
        const format = value()
        if (!skip) yield* process.write(described(process, format, root, path, entry))
        return true
      }
      case "-quit":
        hasQuit ||= !skip
        return true
      case "-regex":
        return new RegExp(
          `^(?:${(terms.includes("-regextype") ? extendedExpression : basicExpression)(value())})$`,
        ).test(path)
      case "-readable":
        return process.files.may(process.path(path), 4)
      case "-writable":
        return process.files.may(process.path(path), 2)
      case "-uid":
        return compare(value(), entry.uid)
      case "-gid":
        return compare(value(), entry.gid)
      case "-delete":
        if (!skip && path !== ".")
          status |= yield* attempt(process, path, () => void process.files.remove(process.path(path)))
        return true
      case "-exec": {
        const end = left.findIndex((one) => one === ";" || one === "+")
        const command = left.splice(0, end + 1)
        const isBatch = command.pop() === "+"
        if (skip) return true
        if (isBatch) {
          const key = left.length
          batches.set(key, [...(batches.get(key) ?? command.filter((one) => one !== "{}")), path])
          return true
        }
        const child = process.spawn(command.map((one) => one.replaceAll("{}", path)))
        return (yield* process.wait(child)) === 0
      }
      case "-depth":
      case "-xdev":
      case "-follow":
        return true
      default:
        throw new NotSimulated(word)
    }
  }
  const visit = function* (path: string, depth: number): Run<void> {
    if (hasQuit) return
    if (depth === 0) root = path
    const follows = terms.includes("-follow") && process.files.find(process.path(path)) !== undefined
    const entry = process.files.get(process.path(path), follows)
    function* check(): Run<void> {
      if (depth >= first && (yield* test(path, entry, [...terms])) && !acts) yield* process.write(`${path}\n`)
    }
    yield* process.step()
    pruned = false
    const isDepthFirst = terms.includes("-depth") || terms.includes("-delete")
    if (!isDepthFirst) yield* check()
    if (!pruned && entry.type === "folder" && !(depth >= deepest) && process.files.find(process.path(path), false))
      for (const [name] of process.files.list(process.path(path))) yield* visit(join(path, name), depth + 1)
    if (isDepthFirst && !hasQuit) yield* check()
  }
  for (const path of paths) status |= yield* attempt(process, path, () => visit(path, 0))
  for (const command of batches.values()) status |= (yield* process.wait(process.spawn(command))) ?? 0
  return status
}
