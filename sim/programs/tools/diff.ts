import type { CommandLine } from "../../docker/engine/options.ts"
import { basename, join } from "../../docker/files/paths.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { patternExpression } from "../shell/pattern.ts"
import { formatTime } from "./date.ts"
import { hasOption, isBusybox, linesOf, readInputs, valuesOf } from "./tool.ts"

type Lines = ReadonlyArray<string>
/** From a line up to another, counted from 0. */
type Range = readonly [from: number, to: number]

interface Change {
  readonly old: Range
  readonly now: Range
}

/** Beyond so many pairs of lines, all between the common beginning and the common end is one change. */
const pairs_max = 2 ** 20

/** What is left beside a longest common subsequence. */
function changesOf(old: Lines, now: Lines): ReadonlyArray<Change> {
  let [begin, oldEnd, nowEnd] = [0, old.length, now.length]
  while (begin < oldEnd && begin < nowEnd && old[begin] === now[begin]) begin++
  while (begin < oldEnd && begin < nowEnd && old[oldEnd - 1] === now[nowEnd - 1])
    [oldEnd, nowEnd] = [oldEnd - 1, nowEnd - 1]
  const width = nowEnd - begin + 1
  const size = (oldEnd - begin + 1) * width
  if (size > pairs_max) return [{ old: [begin, oldEnd], now: [begin, nowEnd] }]
  const lengths = new Uint16Array(size)
  const common = (i: number, j: number): number => lengths[(i - begin) * width + j - begin] ?? 0
  for (let i = oldEnd - 1; i >= begin; i--)
    for (let j = nowEnd - 1; j >= begin; j--)
      lengths[(i - begin) * width + j - begin] =
        old[i] === now[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1))
  const changes: Array<Change> = []
  for (let [i, j] = [begin, begin]; i < oldEnd || j < nowEnd; i++, j++) {
    const [oldFrom, nowFrom] = [i, j]
    while (i < oldEnd && j < nowEnd ? old[i] !== now[j] : i < oldEnd || j < nowEnd)
      if (j === nowEnd || (i < oldEnd && common(i + 1, j) >= common(i, j + 1))) i++
      else j++
    if (i > oldFrom || j > nowFrom) changes.push({ old: [oldFrom, i], now: [nowFrom, j] })
  }
  return changes
}

/** A line without what the options say to ignore. */
function keyOf(line: string, { options }: CommandLine): string {
  let key = options.has("strip-trailing-cr") ? line.replace(/\r\n$/, "\n") : line
  if (options.has("i")) key = key.toLowerCase()
  if (options.has("w")) return key.replace(/[ \t-\r]/g, "")
  if (options.has("b")) key = key.replace(/[ \t-\r]+/g, " ")
  return options.has("b") || options.has("Z") ? key.trimEnd() : key
}

const marked = (mark: string, lines: Lines, [from, to]: Range): string =>
  lines
    .slice(from, to)
    .map((line) => mark + (line.endsWith("\n") ? line : `${line}\n\\ No newline at end of file\n`))
    .join("")

function normalHunk(old: Lines, now: Lines, change: Change): string {
  const range = ([from, to]: Range): string => (to - from > 1 ? `${from + 1},${to}` : `${to}`)
  const [gone, come] = [marked("< ", old, change.old), marked("> ", now, change.now)]
  const kind = gone && come ? "c" : gone ? "d" : "a"
  return `${range(change.old)}${kind}${range(change.now)}\n${gone}${kind === "c" ? "---\n" : ""}${come}`
}

function unifiedHunks(old: Lines, now: Lines, changes: ReadonlyArray<Change>, context: number): string {
  const range = (from: number, count: number): string =>
    count === 1 ? `${from + 1}` : `${count === 0 ? from : from + 1},${count}`
  let text = ""
  let hunk: { readonly first: Change; body: string } | undefined
  for (const [at, change] of changes.entries()) {
    hunk ??= { first: change, body: marked(" ", old, [Math.max(0, change.old[0] - context), change.old[0]]) }
    const [end, next = Number.POSITIVE_INFINITY] = [change.old[1], changes[at + 1]?.old[0]]
    const isLast = next - end > 2 * context
    const after = isLast ? Math.min(context, old.length - end) : next - end
    hunk.body += marked("-", old, change.old) + marked("+", now, change.now) + marked(" ", old, [end, end + after])
    if (!isLast) continue
    const { first, body } = hunk
    const before = Math.min(context, first.old[0])
    const [left, right] = (["old", "now"] as const).map((side) =>
      range(first[side][0] - before, change[side][1] - first[side][0] + before + after),
    )
    text += `@@ -${left} +${right} @@\n${body}`
    hunk = undefined
  }
  return text
}

/** `title`: goes before the changes of files in folders. */
function* compareFiles(process: Process, line: CommandLine, paths: Lines, title: string): Run<number> {
  const { options } = line
  const texts: Array<string> = []
  for (const path of paths) {
    const isAbsent = options.has("N") && path !== "-" && process.files.find(process.path(path)) === undefined
    const { text, failed } = isAbsent ? { text: "", failed: false } : yield* readInputs(process, [path])
    if (failed) return 2
    texts.push(text)
  }
  const [old = [], now = []] = texts.map((text) => linesOf(text))
  const [oldKeys = [], nowKeys = []] = [old, now].map((lines) => lines.map((one) => keyOf(one, line)))
  const isBlank = (keys: Lines, range: Range): boolean => keys.slice(...range).every((key) => /^\n?$/.test(key))
  const changes = changesOf(oldKeys, nowKeys).filter(
    (change) => !(options.has("B") && isBlank(oldKeys, change.old) && isBlank(nowKeys, change.now)),
  )
  const both = paths.join(" and ")
  if (changes.length === 0) {
    if (options.has("s")) yield* process.write(`Files ${both} are identical\n`)
    return 0
  }
  const isBinary = !options.has("a") && texts.some((text) => text.includes("\0"))
  if (options.has("q") || isBinary)
    yield* process.write(`${options.has("q") || isBusybox(process) ? "Files" : "Binary files"} ${both} differ\n`)
  else if (hasOption(line, "u", "U", "unified") || isBusybox(process)) {
    const [from, to] = paths.map((path, at) => {
      const time = formatTime("\t%F %T.%N %z", process.files.find(process.path(path))?.time ?? 0)
      return valuesOf(line, "L")[at] ?? (isBusybox(process) ? path : path + time)
    })
    const context = Number(options.get("U") ?? (options.get("unified") || 3))
    yield* process.write(`${title}--- ${from}\n+++ ${to}\n${unifiedHunks(old, now, changes, context)}`)
  } else yield* process.write(title + changes.map((change) => normalHunk(old, now, change)).join(""))
  return 1
}

const isFolder = (process: Process, path: string): boolean => process.files.find(process.path(path))?.type === "folder"

function* compareFolders(process: Process, line: CommandLine, folders: Lines): Run<number> {
  const excluded = valuesOf(line, "x").map((pattern) => patternExpression(pattern))
  const lists = folders.map(
    (path) => new Set(isFolder(process, path) ? process.files.list(process.path(path)).map(([name]) => name) : []),
  )
  const command = ["diff", ...process.argv.slice(1).filter((word) => !line.operands.includes(word))].join(" ")
  let status = 0
  for (const name of [...new Set(lists.flatMap((list) => [...list]))].sort()) {
    if (excluded.some((pattern) => pattern.test(name))) continue
    const paths = folders.map((path) => join(path, name))
    const holders = folders.filter((_, at) => lists[at]?.has(name))
    if (holders.length === 1 && !line.options.has("N")) {
      yield* process.write(`Only in ${holders[0]}: ${name}\n`)
      status ||= 1
    } else if (!paths.some((path) => isFolder(process, path))) {
      const title = isBusybox(process) ? "" : `${command} ${paths.join(" ")}\n`
      status = Math.max(status, yield* compareFiles(process, line, paths, title))
    } else if (line.options.has("r")) status = Math.max(status, yield* compareFolders(process, line, paths))
    else yield* process.write(`Common subdirectories: ${paths.join(" and ")}\n`)
  }
  return status
}

/** Busybox's always has the unified format. */
export function diff(process: Process, line: CommandLine): Run<number> {
  const [a = "", b = "-"] = line.operands
  if (isFolder(process, a) && isFolder(process, b)) return compareFolders(process, line, [a, b])
  const within = (path: string, other: string): string => (isFolder(process, path) ? join(path, basename(other)) : path)
  return compareFiles(process, line, [within(a, b), within(b, a)], "")
}
