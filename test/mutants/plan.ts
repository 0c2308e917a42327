// What `npm run mutate` does with its arguments: which lines it changes, and which tests it runs.
import { readFileSync, statSync } from "node:fs"
import { posix, relative } from "node:path"
import { parseArgs } from "node:util"
import { isOptional, listTestFiles, usesHost } from "../tiers.ts"
import { loads } from "./imports.ts"

export const usage = `Usage: npm run mutate -- [--tests PATH]... [--jobs N] FILE[:FROM-TO]...

  FILE:FROM-TO   change only these lines
  --tests PATH   take the tests from this file or folder, instead of the folder that mirrors FILE
  --jobs N       try N mutants at a time (default: 1)`

/** One run of Stryker. */
export interface Run {
  /** Files, or lines of them. */
  readonly targets: ReadonlyArray<string>
  readonly tests: ReadonlyArray<string>
}

/** A surviving mutant runs every test that reaches it, and a whole cluster reaches nearly all. */
const wholeClusters = ["sim/world/world.ts", "sim/raft/cluster.ts", "sim/state-machine/group.ts"]

const fromRoot = (path: string): string => relative(".", path).replaceAll("\\", "/")

const isWithin = (path: string, place: string): boolean => path === place || path.startsWith(`${place}/`)

/** The test files in these places that load the source file, and need no process, engine or whole cluster. */
const testsIn = (places: ReadonlyArray<string>, file: string): ReadonlyArray<string> =>
  listTestFiles()
    .filter((path) => places.some((place) => isWithin(path, place)) && !isOptional(path) && !usesHost(path))
    .filter((path) => loads(path, file) && !wholeClusters.some((cluster) => loads(path, cluster)))

/** A folder with fewer test files than this leaves much of its source to the scenarios of the folder above. */
const tests_min = 5

/** The tests of the folder that mirrors the file's. If they are few, those of the nearest folder above with enough. */
function nearestTests(file: string): ReadonlyArray<string> {
  let tests: ReadonlyArray<string> = []
  for (let folder = posix.dirname(file); folder !== "." && tests.length < tests_min; folder = posix.dirname(folder))
    tests = testsIn([`test/${folder}`], file)
  return tests
}

function parseTarget(argument: string): { readonly file: string; readonly target: string } {
  const [, path = argument, lines] = /^(.*\.ts):(.*)$/.exec(argument) ?? []
  const file = fromRoot(path)
  const stats = statSync(path, { throwIfNoEntry: false })
  if (stats === undefined) throw new Error(`${path}: no such file`)
  if (stats.isDirectory()) throw new Error(`${path} is a folder; name its files`)
  if (!file.endsWith(".ts") || /^(\.\.|test|dist|node_modules)\//.test(file))
    throw new Error(`${path} is not a TypeScript source file of this project`)
  if (lines === undefined) return { file, target: file }

  const count = readFileSync(file, "utf8").trimEnd().split("\n").length
  const [from = 0, to = 0] = /^\d+-\d+$/.test(lines) ? lines.split("-").map(Number) : []
  if (from < 1 || from > to || to > count) throw new Error(`${argument}: lines must be FROM-TO, within 1-${count}`)
  return { file, target: `${file}:${from}-${to}` }
}

/** Files with the same tests share a run. Throws if an argument is wrong. */
export function planOf(args: Array<string>): { readonly runs: ReadonlyArray<Run>; readonly jobs: number } {
  const { values, positionals } = parseArgs({
    args,
    options: { tests: { type: "string", multiple: true }, jobs: { type: "string", default: "1" } },
    allowPositionals: true,
  })
  if (!/^[1-9]\d?$/.test(values.jobs)) throw new Error(`--jobs must be a number from 1 to 99, not "${values.jobs}"`)
  if (positionals.length === 0) throw new Error("name at least one source file")
  const places = values.tests?.map(fromRoot)
  const empty = places?.find((place) => !listTestFiles().some((path) => isWithin(path, place)))
  if (empty !== undefined) throw new Error(`--tests ${empty}: no such test file or folder`)

  const runs = new Map<string, Run>()
  for (const { file, target } of positionals.map(parseTarget)) {
    const tests = places ? testsIn(places, file) : nearestTests(file)
    if (tests.length === 0) {
      const searched = places?.join(", ") ?? `test/${file.split("/")[0]}`
      throw new Error(`no test in ${searched} loads ${file} without a process, an engine or a whole cluster`)
    }
    runs.set(tests.join(), { targets: [...(runs.get(tests.join())?.targets ?? []), target], tests })
  }
  return { runs: [...runs.values()], jobs: Number(values.jobs) }
}
