import type { Entry } from "../../../core/files/entry.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { humanSize } from "../../docker/engine/size.ts"
import { join } from "../../docker/files/paths.ts"
import { groupName, userName } from "../../docker/files/users.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { patternExpression } from "../shell/pattern.ts"
import { formatTime } from "./date.ts"
import { refuse } from "./refusal.ts"
import { attempt, isBusybox, valuesOf } from "./tool.ts"

const kinds: Readonly<Record<Entry["type"], string>> = { file: "-", folder: "d", symlink: "l", device: "c" }

/** "drwxr-xr-x" */
export function modeText({ type, mode }: Entry): string {
  const bits = [..."rwxrwxrwx"].map((letter, at) => (mode & (0o400 >> at) ? letter : "-"))
  if (mode & 0o1000) bits[8] = bits[8] === "x" ? "t" : "T"
  if (mode & 0o2000) bits[5] = bits[5] === "x" ? "s" : "S"
  if (mode & 0o4000) bits[2] = bits[2] === "x" ? "s" : "S"
  return kinds[type] + bits.join("")
}

export function bytesOf(entry: Entry): number {
  if (entry.type === "file") return entry.data.length
  return entry.type === "symlink" ? entry.target.length : entry.type === "folder" ? 4_096 : 0
}

export const linksOf = (entry: Entry): number =>
  entry.type === "folder" ? 2 + [...entry.entries.values()].filter(({ type }) => type === "folder").length : 1

const timeText = (time: number, now: number): string =>
  formatTime(Math.abs(now - time) < 180 * 86_400_000 ? "%b %e %R" : "%b %e  %Y", time)

export function* ls(process: Process, line: CommandLine): Run<number> {
  const { options, operands } = line
  const { files } = process
  const isLong = [..."lgon"].some((letter) => options.has(letter))
  const order = options.get("sort")
  if (order && !/^(time|size|version)$/.test(order)) refuse(process, `--sort=${order}`)
  const ignored = valuesOf(line, "I").map((pattern) => patternExpression(pattern))
  let status = 0
  const shown = (entries: ReadonlyArray<readonly [string, Entry]>): string => {
    const sorted =
      options.has("t") || order === "time"
        ? entries.toSorted(([, a], [, b]) => b.time - a.time)
        : options.has("S") || order === "size"
          ? entries.toSorted(([, a], [, b]) => bytesOf(b) - bytesOf(a))
          : options.has("v") || order === "version"
            ? entries.toSorted(([a], [b]) => a.localeCompare(b, "en", { numeric: true }))
            : [...entries]
    if (options.has("r")) sorted.reverse()
    const mark = ({ type, mode }: Entry): string => {
      const marks = { folder: "/", symlink: isLong ? "" : "@", file: mode & 0o111 ? "*" : "", device: "" }
      return options.has("F") || (options.has("p") && type === "folder") ? marks[type] : ""
    }
    if (!isLong) {
      const names = sorted.map(([name, entry]) => `${name}${mark(entry)}`)
      if (options.has("m")) return names.length > 0 ? `${names.join(", ")}\n` : ""
      return process.terminal === process.descriptors.get(1) && process.terminal && !options.has("1")
        ? inColumns(names, process.terminal.columns)
        : names.map((name) => `${name}\n`).join("")
    }
    const rows = sorted.map(([name, entry]) => {
      const owner = options.has("n") ? entry.uid : userName(files, entry.uid)
      const group = options.has("n") ? entry.gid : groupName(files, entry.gid)
      const size = options.has("h") ? humanSize(bytesOf(entry), isBusybox(process)) : bytesOf(entry)
      const end = `${timeText(entry.time, process.kernel.wallClock)} ${name}${mark(entry)}${entry.type === "symlink" ? ` -> ${entry.target}` : ""}\n`
      return [modeText(entry), linksOf(entry), owner, group, size, end].map(String)
    })
    // Busybox has fixed widths. Numbers are aligned to the right.
    const widths = [0, 4, 8, 8, 9].map((fixed, at) =>
      isBusybox(process) ? fixed : Math.max(...rows.map((row) => row[at]?.length ?? 0)),
    )
    const cell = (text: string, at: number) =>
      at % 3 === 1 ? text.padStart(widths[at] ?? 0) : text.padEnd(widths[at] ?? 0)
    const isShown = (_: string, at: number): boolean =>
      !(at === 2 && options.has("g")) && !(at === 3 && options.has("o"))
    return rows.map((row) => row.map(cell).filter(isShown).join(" ")).join("")
  }
  const listed = (path: string): ReadonlyArray<readonly [string, Entry]> => {
    const all = files
      .list(process.path(path))
      .filter(([name]) => options.has("a") || options.has("A") || !name.startsWith("."))
      .filter(([name]) => !ignored.some((pattern) => pattern.test(name)))
    const dots = [".", ".."].map((name) => [name, files.get(`${process.path(path)}/${name}`)] as const)
    return options.has("a") ? [...dots, ...all] : all
  }
  const plain: Array<readonly [string, Entry]> = []
  const folders: Array<string> = []
  for (const name of operands.length > 0 ? operands.toSorted() : ["."]) {
    // Its own words are not the other tools'.
    status =
      (yield* attempt(process, name, () => {
        const entry = files.get(process.path(name), !isLong || options.has("L") || name.endsWith("/"))
        if (entry.type === "folder" && !options.has("d")) folders.push(name)
        else plain.push([name, entry])
        return undefined
      })) || status
  }
  if (plain.length > 0) yield* process.write(shown(plain))
  const isMany = folders.length + plain.length > 1 || options.has("R")
  for (let path = folders.shift(), at = 0; path !== undefined; path = folders.shift(), at++) {
    const current = path
    status |= yield* attempt(process, path, function* () {
      const entries = listed(current)
      if (isMany) yield* process.write(`${at > 0 || plain.length > 0 ? "\n" : ""}${current}:\n`)
      if (isLong)
        yield* process.write(
          `total ${entries.reduce((sum, [, entry]) => sum + Math.ceil(bytesOf(entry) / 4_096) * 4, 0)}\n`,
        )
      yield* process.write(shown(entries))
      if (options.has("R"))
        folders.unshift(
          ...entries.flatMap(([name, entry]) =>
            entry.type === "folder" && !/^\.\.?$/.test(name) ? [join(current, name)] : [],
          ),
        )
    })
  }
  return isBusybox(process) ? status : 2 * status
}

function inColumns(names: ReadonlyArray<string>, width: number): string {
  const column = Math.max(0, ...names.map(({ length }) => length)) + 2
  const columns = Math.max(1, Math.floor(width / column))
  const rows = Math.ceil(names.length / columns)
  return Array.from(
    { length: rows },
    (_, row) =>
      `${names
        .filter((_, at) => at % rows === row)
        .map((name, at, all) => (at === all.length - 1 ? name : name.padEnd(column)))
        .join("")}\n`,
  ).join("")
}
