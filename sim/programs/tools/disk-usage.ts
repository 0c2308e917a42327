import type { CommandLine } from "../../docker/engine/options.ts"
import { humanSize, sizeOf } from "../../docker/engine/size.ts"
import type { Mount } from "../../docker/files/file-system.ts"
import { basename, join } from "../../docker/files/paths.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { patternExpression } from "../shell/pattern.ts"
import { bytesOf } from "./list.ts"
import { attempt, hasOption, isBusybox, valuesOf } from "./tool.ts"

const unitOf = ({ options }: CommandLine): string =>
  options.get("B") ?? (options.has("b") ? "1" : options.has("m") ? "1M" : "1K")

/** In the unit that the options name. One without a number, as in `-BM`, is shown. */
function sizeText(process: Process, line: CommandLine, bytes: number): string {
  if (line.options.has("h")) return humanSize(bytes, isBusybox(process))
  const unit = unitOf(line)
  const isBare = !/^\d/.test(unit)
  return Math.ceil(bytes / sizeOf(isBare ? `1${unit}` : unit)) + (isBare ? unit : "")
}

export function* du(process: Process, line: CommandLine): Run<number> {
  const { options, operands } = line
  const excluded = valuesOf(line, "exclude").map((pattern) => patternExpression(pattern))
  const depth_max = options.has("s") ? 0 : Number(options.get("d") ?? Number.POSITIVE_INFINITY)
  const show = (bytes: number, name: string): Run<void> =>
    process.write(`${sizeText(process, line, bytes)}\t${name}${options.has("0") ? "\0" : "\n"}`)
  /** With links followed, each place counts once. */
  const seen = new Set<string>()
  function* size(path: string, depth: number): Run<number> {
    if (excluded.some((pattern) => pattern.test(basename(path)) || pattern.test(path))) return 0
    const entry = process.files.get(process.path(path), options.has("L") || (depth === 0 && hasOption(line, "H", "D")))
    if (options.has("L") && seen.size === seen.add(process.files.realPath(process.path(path))).size) return 0
    const blocks = entry.type === "symlink" ? 0 : Math.ceil(bytesOf(entry) / 4_096)
    let sum = hasOption(line, "b", "apparent-size") ? bytesOf(entry) : blocks * 4_096
    if (entry.type === "folder")
      for (const [name] of process.files.list(process.path(path))) sum += yield* size(join(path, name), depth + 1)
    if (depth === 0 || (depth <= depth_max && (entry.type === "folder" || options.has("a")))) yield* show(sum, path)
    yield* process.step()
    return sum
  }
  let [status, total] = [0, 0]
  for (const name of operands.length > 0 ? operands : ["."])
    status |= yield* attempt(process, name, function* () {
      total += yield* size(name, 0)
    })
  if (options.has("c")) yield* show(total, "total")
  return status
}

/** What `df` and `stat -f` tell of a mount. Sizes are bytes. */
export function usageOf({ path, tmpfs }: Mount): { device: string; type: string; size: number; used: number } {
  if (tmpfs !== undefined)
    return { device: "tmpfs", type: "tmpfs", size: sizeOf(/size=(\w+)/.exec(tmpfs)?.[1] ?? "64m"), used: 0 }
  const [device, type] = path === "/" ? ["overlay", "overlay"] : ["/dev/sda1", "ext4"]
  return { device, type, size: 62_725_623 * 1_024, used: 18_349_112 * 1_024 }
}

const disksOf = ({ files }: Process): ReadonlyArray<Mount> =>
  files.mounts().filter(({ path }) => !/^\/(proc|sys\/(fs|class))$/.test(path))

export function mountOf(process: Process, name: string): Mount | undefined {
  const path = process.path(name)
  return disksOf(process).findLast((one) => one.path === "/" || path === one.path || path.startsWith(`${one.path}/`))
}

export function* df(process: Process, line: CommandLine): Run<number> {
  const { options, operands } = line
  const unit = unitOf(line).replace(/^(?=\D)/, "1")
  const blocks = options.has("h") ? "Size" : `${options.has("P") ? sizeOf(unit) : unit}-blocks`
  const titles = {
    source: "Filesystem",
    fstype: "Type",
    size: blocks,
    used: "Used",
    avail: options.has("output") ? "Avail" : "Available",
    pcent: options.has("P") ? "Capacity" : "Use%",
    target: "Mounted on",
  }
  const mounts = operands.length > 0 ? operands.flatMap((one) => mountOf(process, one) ?? []) : disksOf(process)
  const rows = mounts.map((mount) => {
    const { device, type, size, used } = usageOf(mount)
    const [all, taken, avail] = [size, used, size - used].map((bytes) => sizeText(process, line, bytes))
    const pcent = `${Math.ceil((100 * used) / size)}%`
    return { source: device, fstype: type, size: all, used: taken, avail, pcent, target: mount.path }
  })
  const columns = (options.get("output") || Object.keys(titles).join())
    .split(",")
    .filter((name) => name !== "fstype" || hasOption(line, "T", "output"))
  const cell = (row: Readonly<Record<string, string | undefined>>, name: string): string => {
    const text = row[name] ?? "-"
    return name === "target" ? text : name === "source" ? text.padEnd(20) : text.padStart(name === "pcent" ? 4 : 9)
  }
  for (const row of [titles, ...rows]) yield* process.write(`${columns.map((name) => cell(row, name)).join(" ")}\n`)
  return 0
}
