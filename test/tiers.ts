// Which test files run when. README.md describes the tiers and the gate.
import { readdirSync, readFileSync } from "node:fs"

export type Tier = "quick" | "slow" | "engines" | "browser" | "planted" | "install"

/** `npm test` runs these folders, except for their tests with processes and their long chaos. */
export const ruleFolders = [
  "test/core/",
  "test/raft/",
  "test/scheduler/",
  "test/compose/",
  "test/nodes/agent/",
  "test/nodes/manager/",
]

/** The parts of those folders that it leaves to the gate: scenarios of whole clusters, and a library that no node uses. */
const slowFolders = ["/scenarios/", "test/raft/machine/"]

/** It also runs these files, which use no program of the host but sh and git. */
export const quickFiles = [
  // A journey for each use: a deploy, a cluster in a test, chaos in an election, the terminal
  "test/client/deploy/images/published.test.ts",
  "test/sim/examples.test.ts",
  "test/sim/chaos/cluster/headline.test.ts",
  "test/cli/watch/app/frames.test.ts",
  // The simulated group that the tests of Raft rely on
  "test/sim/raft/cluster.test.ts",
  // What depends on the user and the machine: permissions, the set-up, the built library
  "test/client/files/unpack.test.ts",
  "test/client/registry/credentials.test.ts",
  "test/cli/code-cache.test.ts",
  "test/cli/up/existing.test.ts",
  "test/nodes/daemon/platform/identity-file.test.ts",
  "test/nodes/daemon/api/listen.test.ts",
  "test/ensure.process.test.ts",
  "test/sim/chaos/election/output.process.test.ts",
]

const linesOf = (path: string): Array<string> =>
  readFileSync(path, "utf8")
    .split(/\r?\n/)
    .filter((line) => line !== "" && !line.startsWith("#"))

/** The recorded CPU seconds of files. They only order a run and divide it into shares, so a file need not have any. */
export const times: ReadonlyMap<string, number> = new Map(
  linesOf("test/times.tsv")
    .map((line) => line.split("\t"))
    .map(([path = "", seconds]) => [path, Number(seconds)]),
)

export const gateList = linesOf("test/gate.txt")

export const listTestFiles = (): Array<string> =>
  readdirSync("test", { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".test.ts"))
    .map((name) => `test/${name.replaceAll("\\", "/")}`)
    .sort()

export const usesHost = (path: string): boolean => path.endsWith(".process.test.ts")

export const isLongChaos = (path: string): boolean => /[./]chaos\.test\.ts$/.test(path)

/** The tier of a test file, by its path from the root. */
export function tierOf(path: string): Tier {
  if (path.startsWith("test/install/")) return "install"
  if (path.includes("/planted-")) return "planted"
  if (path.endsWith(".browser.test.ts")) return "browser"
  if (path.endsWith(".docker.test.ts") || path.startsWith("test/conformance/")) return "engines"
  if (/^test\/(live|parity)\//.test(path) && !usesHost(path) && !path.endsWith(".unit.test.ts")) return "engines"
  if (quickFiles.includes(path)) return "quick"
  if (usesHost(path) || isLongChaos(path) || slowFolders.some((folder) => path.includes(folder))) return "slow"
  return ruleFolders.some((folder) => path.startsWith(folder)) ? "quick" : "slow"
}

/** Whether the gate runs a file only if gate.txt names it or its folder. */
export function isOptional(path: string): boolean {
  const tier = tierOf(path)
  return tier === "slow" ? usesHost(path) || isLongChaos(path) : tier !== "quick"
}

/** Without the quick files, which another job of the gate runs. */
const isInGate = (path: string): boolean =>
  isOptional(path) ? gateList.some((line) => path.startsWith(line)) : tierOf(path) !== "quick"

/** The time to assume for a file that has no recorded time, or none that counts. Even such a file has to be loaded. */
const seconds_min = 0.2

/** Times are recorded with a fifth of the seeds, and a share runs all. */
function secondsWithAllSeeds(path: string): number {
  const hasSeeds = readFileSync(path, "utf8").includes('/support/runs.ts"')
  return Math.max(times.get(path) ?? 0, seconds_min) * (hasSeeds ? 5 : 1)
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
