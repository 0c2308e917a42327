// Builds, then runs tests: npm test -- [--tier NAME,...|all] [--part gate|K/N] [--record] [SOURCE_PATH] [VITEST'S ARGUMENTS]
// test/README.md describes the options, and test/tiers.ts chooses the files.
import { spawn } from "node:child_process"
import { once } from "node:events"
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, relative } from "node:path"
import { ensure, runNode } from "./run-built.mjs"
import { testsOf } from "./tests-of.mjs"

/** Tiers that share one run of vitest have the same arguments. */
const argumentsOf = {
  quick: "",
  slow: "",
  engines: "",
  browser: "",
  // They replace modules, which the files of one worker otherwise share.
  planted: "--isolate",
  install: "--config=test/install/vitest.config.ts",
}

const args = process.argv.slice(2)

/** Whether an argument names source. A single word, such as `raft`, stays vitest's filter on the names of files. */
function isSource(arg) {
  const path = relative(".", arg)
  if (arg.startsWith("-") || !/[\\/]/.test(arg) || /^(test|\.\.)([\\/]|$)/.test(path)) return false
  if (existsSync(path)) return true
  return /(?<!\.test)\.tsx?$/.test(path) && refuse(`${arg}: no such file`)
}

/** Replaces a source path by its test files, and says if they are not simply its own. */
async function withTestsOfSource(arg) {
  if (!isSource(arg)) return [arg]
  // Node 20 cannot import TypeScript.
  const { runnerImport } = await import("vite")
  const { listTestFiles, tierOf } = (await runnerImport("./test/tiers.ts")).module
  const { chosen, folder, leftOut } = testsOf(arg, listTestFiles(), (test) => tiers.includes(tierOf(test)))

  for (const tier of new Set(leftOut.map(tierOf))) {
    const count = leftOut.filter((test) => tierOf(test) === tier).length
    console.error(`${arg} has ${count} test ${count === 1 ? "file" : "files"} that only --tier ${tier} runs.`)
  }
  const within = `in the tier ${tiers.join(" or ")}`
  if (chosen.length === 0) refuse(`no test ${within} mirrors or imports ${arg}`)
  if (folder) console.error(`No test ${within} mirrors ${arg}, so those of test/${folder} run too.`)
  return chosen
}

function refuse(message) {
  console.error(message)
  process.exit(2)
}

/** Removes an option from the arguments, and returns its value. */
function takeOption(name) {
  const at = args.indexOf(name)
  return at < 0 ? undefined : args.splice(at, 2)[1] || refuse(`${name} needs a value`)
}

function takePart() {
  const part = takeOption("--part") ?? ""
  const [, share, count] = /^([1-9]\d?)\/([1-9]\d?)$/.exec(part) ?? []
  if (part === "" || part === "gate" || Number(share) <= Number(count)) return part
  return refuse(`unknown part "${part}"; use "gate", or a share such as 2/4`)
}

function takeTiers(part) {
  const all = Object.keys(argumentsOf)
  const named = takeOption("--tier") ?? (part === "" ? undefined : "all")
  if (named === "all") return all
  // A file that is asked for by name runs even if it is slow.
  if (named === undefined) return args.some((arg) => !arg.startsWith("-")) ? ["quick", "slow"] : ["quick"]

  const unknown = named.split(",").find((tier) => !all.includes(tier))
  return unknown === undefined ? named.split(",") : refuse(`unknown tier "${unknown}"; there are ${all.join(", ")}`)
}

/** Returns the file to which test/support/cpu-time.ts appends. At the end, its rows replace those of test/times.tsv. */
function beginRecording() {
  const folder = mkdtempSync(join(tmpdir(), "drydock-times-"))
  const log = join(folder, "times.tsv")
  writeFileSync(log, readFileSync("test/times.tsv"))
  process.on("exit", (code) => {
    const rows = readFileSync(log, "utf8").trim().split(/\r?\n/)
    const newest = new Map(rows.map((row) => [row.split("\t")[0], `${row}\n`]))
    const kept = [...newest.keys()].filter((path) => existsSync(path)).sort()
    rmSync(folder, { recursive: true })
    if (code === 0) writeFileSync("test/times.tsv", kept.map((path) => newest.get(path)).join(""))
    else console.error("No times were recorded, because the run has failed.")
  })
  return log
}

const part = takePart()
const tiers = takeTiers(part)
const timesLog = args.includes("--record") ? beginRecording() : ""

const isCi = process.env.CI === "true"
// CI's log keeps the time of each file. Elsewhere only progress and failures are printed.
const usualReporters = isCi ? ["default"] : ["./test/support/progress-reporter.ts", "minimal"]
const hasReporter = args.some((arg) => arg.startsWith("--reporter"))
const vitestArguments = [
  ...(hasReporter ? [] : usualReporters.map((name) => `--reporter=${name}`)),
  // A part need not have files of every tier.
  ...(part === "" ? [] : ["--passWithNoTests"]),
]

ensure("packages")
for (const [at, arg] of args.entries()) {
  const isTestName = ["-t", "--testNamePattern"].includes(args[at - 1])
  if (arg !== "--record") vitestArguments.push(...(isTestName ? [arg] : await withTestsOfSource(arg)))
}
// SQLite is compiled beside the build, and beside the tests that do not need it (test/support/sqlite.ts).
const compiler = spawn(process.execPath, ["tools/ensure.mjs", "sqlite"], { stdio: "inherit" })
const compiled = once(compiler, "exit")
const built = await runNode(["tools/ensure.mjs", "build"])
if (built !== 0) {
  await compiled
  process.exit(built)
}

// runNode leaves a signal to the current run of vitest. The later ones must not begin.
let isInterrupted = false
for (const signal of ["SIGINT", "SIGTERM"])
  process.on(signal, () => {
    isInterrupted = true
    process.exitCode ||= 1
  })

for (const own of new Set(tiers.map((tier) => argumentsOf[tier]))) {
  const env = {
    DRYDOCK_TIERS: tiers.filter((tier) => argumentsOf[tier] === own).join(),
    DRYDOCK_PART: part,
    DRYDOCK_TIMES: timesLog,
    ...(compiler.exitCode === null && { DRYDOCK_SQLITE: "compiling" }),
  }
  const code = await runNode(["node_modules/vitest/vitest.mjs", "run", ...(own ? [own] : []), ...vitestArguments], env)
  if (code !== 0) process.exitCode = code
  if (isInterrupted) break
}

if (!isCi && !process.exitCode && process.argv.length === 2)
  console.log("These were the quick tests. For more of one area: npm test -- client/deploy. See test/README.md.")
