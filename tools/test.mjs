// Builds, then runs tiers of tests: npm test -- [--tier NAME,...] [VITEST'S ARGUMENTS]
// test/tiers.ts says which tests each tier has.
import { spawn } from "node:child_process"
import { once } from "node:events"
import { ensure, runNode } from "./run-built.mjs"

const installing = "--config=test/install/vitest.config.ts"

/** Tiers that share one run of vitest have the same arguments. */
const argumentsOf = {
  "in-process": "",
  processes: "",
  slow: "",
  seeds: "",
  repeats: "",
  engines: "",
  conformance: "",
  browser: "",
  // They replace modules, which the files of one worker otherwise share.
  planted: "--isolate",
  package: installing,
  installers: installing,
  hosts: installing,
}

const vitest = ["node_modules/vitest/vitest.mjs", "run"]

const args = process.argv.slice(2)
const at = args.indexOf("--tier")
// A file that is asked for by name runs even if it is slow.
const usual = ["in-process", "processes", ...(args.some((arg) => !arg.startsWith("-")) ? ["slow"] : [])]
const named = at < 0 ? usual : (args.splice(at, 2)[1] ?? "").split(",")
const tiers = named.flatMap((name) => (name === "install" ? ["package", "installers", "hosts"] : [name]))
const unknown = tiers.find((tier) => !Object.hasOwn(argumentsOf, tier))
if (unknown !== undefined) {
  console.error(`unknown tier "${unknown}"; there are ${Object.keys(argumentsOf).join(", ")}`)
  process.exit(2)
}

const isCi = process.env.CI === "true"
// CI's log keeps the time of each file. Elsewhere only progress and failures are printed.
const usualReporters = isCi ? ["default"] : ["./test/support/progress-reporter.ts", "minimal"]
const hasReporter = args.some((arg) => arg.startsWith("--reporter"))
const reporters = hasReporter ? [] : usualReporters.map((name) => `--reporter=${name}`)

ensure("packages")
// SQLite is compiled beside the build, and beside the tests that do not need it (test/support/sqlite.ts).
const compiler = spawn(process.execPath, ["tools/ensure.mjs", "sqlite"], { stdio: "inherit" })
const compiled = once(compiler, "exit")
const built = await runNode(["tools/ensure.mjs", "build"])
if (built !== 0) {
  await compiled
  process.exit(built)
}

for (const own of new Set(tiers.map((tier) => argumentsOf[tier]))) {
  const chosen = tiers.filter((tier) => argumentsOf[tier] === own)
  const hasEngines = chosen.some((tier) => ["engines", "conformance", "seeds", "repeats", "hosts"].includes(tier))
  const env = {
    DRYDOCK_TIERS: chosen.join(),
    DRYDOCK_ENGINES: hasEngines ? "real" : "simulated",
    ...(compiler.exitCode === null && { DRYDOCK_SQLITE: "compiling" }),
    ...(chosen.includes("seeds") && { DRYDOCK_ALL_SEEDS: "1" }),
  }
  const code = await runNode([...vitest, ...(own ? [own] : []), ...reporters, ...args], env)
  if (code !== 0) process.exitCode = code
}

if (!isCi && process.argv.length === 2) {
  console.log('Skipped tests need real engines, or what a line "skipped:" above names.')
  console.log("More scenarios: npm test -- --tier slow. CONTRIBUTING.md describes the other tiers.")
}
