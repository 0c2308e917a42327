import { readdirSync, readFileSync } from "node:fs"
import { reportUnless } from "../../core/unexpected.ts"

const tick_ms = 10

function readProcess(
  pid: number,
): { readonly pid: number; readonly parent: number; readonly cpu_ms: number } | undefined {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8")
      .replace(/^.*\) /s, "")
      .split(" ")
      .map(Number)
    // User and system time, its own and that of the children that it has waited for.
    const ticks = fields.slice(11, 15).reduce((sum, part) => sum + part)
    return { pid, parent: fields[1] ?? 0, cpu_ms: ticks * tick_ms }
  } catch (error) {
    return reportUnless("cannot read a process", error, "ENOENT", "ESRCH")
  }
}

/** Milliseconds of CPU that this process's descendants have used. Containers are not among them. */
export function descendantsCpu(): number {
  const all = readdirSync("/proc")
    .map(Number)
    .filter(Number.isInteger)
    .flatMap((pid) => readProcess(pid) ?? [])
  const tree = all.filter(({ pid }) => pid === process.pid)
  for (const { pid } of tree) tree.push(...all.filter(({ parent }) => parent === pid))

  const { user, system } = process.cpuUsage()
  return tree.reduce((sum, { cpu_ms }) => sum + cpu_ms, 0) - (user + system) / 1_000
}
