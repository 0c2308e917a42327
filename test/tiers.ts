import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"

/** CONTRIBUTING.md describes them. */
export type Tier =
  | "in-process"
  | "processes"
  | "engines"
  | "conformance"
  | "browser"
  | "planted"
  | "package"
  | "installers"
  | "hosts"

/** The tiers of a test file, by its path from the root. */
export function tiersOf(path: string): ReadonlyArray<Tier> {
  if (path.startsWith("test/install/hosts/")) return ["hosts"]
  if (path.startsWith("test/install/installers/")) return ["installers"]
  if (path.startsWith("test/install/")) return ["package"]
  if (path.startsWith("test/conformance/")) return ["conformance"]
  if (path.includes("/planted-")) return ["planted"]
  if (path.endsWith(".browser.test.ts")) return ["browser"]
  if (path.endsWith(".process.test.ts")) return ["processes"]
  // Contract suites have a half for simulated engines, which runs without real ones too.
  if (path.endsWith(".docker.test.ts")) return ["engines", "processes"]
  return /^test\/(live|parity)\//.test(path) && !path.endsWith(".unit.test.ts") ? ["engines"] : ["in-process"]
}

/** The tier "slow": files that take over two seconds. Tests of rules, and one journey of each larger feature, stay in `npm test`. */
const slowFiles = new Set(readFileSync("test/slow.txt", "utf8").split(/\s+/))

/** The tier "repeats": for each of its files, those that test the same rules in the short level of CI. */
export const repeats: ReadonlyMap<string, ReadonlyArray<string>> = new Map(
  readFileSync("test/repeats.txt", "utf8")
    .split(/\r?\n/)
    .filter((line) => line.startsWith("test/"))
    .map((line) => line.split(" "))
    .map(([path = "", ...others]) => [path, others]),
)

/** The tiers that run a file. A contract suite's half for real engines stays in "engines". */
export function runsIn(path: string): ReadonlyArray<string> {
  if (repeats.has(path)) return ["repeats"]
  return tiersOf(path).map((tier) => (slowFiles.has(path) && tier !== "engines" ? "slow" : tier))
}

/** The tier "seeds" repeats the files that do more with all seeds. They learn how much from support/runs.ts. */
const dependsOnSeeds = (path: string): boolean => readFileSync(path, "utf8").includes('/support/runs.ts"')

/** The test files of these tiers. */
export const filesOf = (tiers: ReadonlyArray<string>): Array<string> =>
  readdirSync("test", { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".test.ts"))
    .map((name) => join("test", name))
    .filter(
      (path) => runsIn(path).some((tier) => tiers.includes(tier)) || (tiers.includes("seeds") && dependsOnSeeds(path)),
    )
