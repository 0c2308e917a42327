// Which test files run when. README.md describes the tiers, the gate and their budgets.
import { readdirSync, readFileSync } from "node:fs"

export type Tier = "quick" | "slow" | "engines" | "browser" | "planted" | "install"

/** A file that takes more CPU time is slow, unless quick.txt names it. */
const quickFile_s_max = 0.5

const linesOf = (path: string): Array<string> =>
  readFileSync(path, "utf8")
    .split(/\r?\n/)
    .filter((line) => line !== "" && !line.startsWith("#"))

/** The recorded CPU seconds of each file. */
export const times: ReadonlyMap<string, number> = new Map(
  linesOf("test/times.tsv")
    .map((line) => line.split("\t"))
    .map(([path = "", seconds]) => [path, Number(seconds)]),
)

export const quickList = linesOf("test/quick.txt")
export const gateList = linesOf("test/gate.txt")

export const listTestFiles = (): Array<string> =>
  readdirSync("test", { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".test.ts"))
    .map((name) => `test/${name.replaceAll("\\", "/")}`)
    .sort()

export const usesHost = (path: string): boolean => path.endsWith(".process.test.ts")

/** The tier of a test file, by its path from the root. */
export function tierOf(path: string, seconds = times.get(path) ?? 0): Tier {
  if (path.startsWith("test/install/")) return "install"
  if (path.includes("/planted-")) return "planted"
  if (path.endsWith(".browser.test.ts")) return "browser"
  if (path.endsWith(".docker.test.ts") || path.startsWith("test/conformance/")) return "engines"
  if (/^test\/(live|parity)\//.test(path) && !usesHost(path) && !path.endsWith(".unit.test.ts")) return "engines"
  if (quickList.includes(path)) return "quick"
  // However cheap they are, they leave the budget to the rules of the orchestrator.
  if (/^test\/sim\/(programs|docker)\//.test(path)) return "slow"
  return usesHost(path) || seconds > quickFile_s_max ? "slow" : "quick"
}

/** A line of gate.txt is a file or a folder. The gate runs the quick files anyway. */
const isInGate = (path: string): boolean => tierOf(path) !== "quick" && gateList.some((line) => path.startsWith(line))

/** Times are recorded with a fifth of the seeds, and a share runs all. */
function secondsWithAllSeeds(path: string): number {
  const hasSeeds = readFileSync(path, "utf8").includes('/support/runs.ts"')
  return (times.get(path) ?? 0) * (hasSeeds ? 5 : 1)
}

/** Divides files into shares of about the same time: the longest that is left goes to the shortest share. */
export function divide(
  files: ReadonlyArray<string>,
  count: number,
  secondsOf = secondsWithAllSeeds,
): Array<Array<string>> {
  const shares = Array.from({ length: count }, () => ({ seconds: 0, paths: [] as string[] }))
  const longestFirst = files.map((path) => ({ path, seconds: secondsOf(path) })).sort((a, b) => b.seconds - a.seconds)
  for (const { path, seconds } of longestFirst) {
    const shortest = shares.reduce((best, share) => (share.seconds < best.seconds ? share : best))
    shortest.seconds += seconds
    shortest.paths.push(path)
  }
  return shares.map(({ paths }) => paths)
}

/** The files of these tiers. `part` is "gate", a share such as "2/4", or "" for all. */
export function filesOf(tiers: ReadonlyArray<string>, part = ""): Array<string> {
  return filesIn(part).filter((path) => tiers.includes(tierOf(path)))
}

function filesIn(part: string): ReadonlyArray<string> {
  if (part === "") return listTestFiles()
  if (part === "gate") return listTestFiles().filter(isInGate)
  const [share = 1, count = 1] = part.split("/").map(Number)
  return divide(listTestFiles(), count)[share - 1] ?? []
}
