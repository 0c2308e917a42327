// @ts-check
// Has Stryker make small changes to source files, and lists those that no test notices. See test/README.md.
import { spawnSync } from "node:child_process"
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { ensure, runNode } from "../run-built.mjs"

/** Version 10 needs Node 22. */
const strykerVersion = "9.6.1"

/** Returns the path of its command. It has a folder of its own, so that the project's packages stay as they are. */
function installStryker() {
  const folder = resolve(`node_modules/.cache/stryker-${strykerVersion}`)
  const command = join(folder, "node_modules/@stryker-mutator/core/bin/stryker.js")
  const finishedMark = join(folder, "installed")
  if (existsSync(finishedMark)) return command

  console.error(`drydock: installing Stryker ${strykerVersion} (once) ...`)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  const manifest = { private: true, dependencies: { "@stryker-mutator/core": strykerVersion } }
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest))
  const install = "npm install --prefix . --ignore-scripts --no-audit --no-fund"
  if (spawnSync(install, { cwd: folder, shell: true, stdio: ["ignore", 2, 2] }).status !== 0) {
    console.error("drydock: Stryker could not be installed. The first run needs the npm registry.")
    process.exit(1)
  }
  writeFileSync(finishedMark, "")
  return command
}

/**
 * @param {ReadonlyArray<string>} targets
 * @param {number} jobs
 * @param {string} folder Stryker copies the checkout into it.
 */
const strykerOptions = (targets, jobs, folder) => ({
  mutate: targets,
  concurrency: jobs,
  plugins: [resolve("tools/mutate/stryker-plugin.mjs")],
  testRunner: "resident-vitest",
  // As in vitest.config.ts: the tests make many short-lived objects.
  testRunnerNodeArgs: ["--min-semi-space-size=64", "--max-semi-space-size=64"],
  tempDirName: join(folder, "copy"),
  ignorePatterns: ["dist", "/release"],
  // Stryker would rewrite these with the compiler's API, which TypeScript 7 lacks. Vitest checks no types.
  tsconfigFile: "none",
  disableTypeChecks: false,
  // The source is loaded only once, so a change in what runs at that time would have no effect.
  ignoreStatic: true,
  // Most strings are states, whose spelling the compiler checks.
  mutator: { excludedMutations: ["StringLiteral"] },
  // A timeout counts as a kill, so a busy machine must not cause one. Most endless loops exceed the runner's hit limit sooner.
  timeoutFactor: 2,
  timeoutMS: 5_000,
  reporters: ["progress", "json"],
  jsonReporter: { fileName: join(folder, "report.json") },
  logLevel: "error",
})

ensure("packages")
// Node 20 cannot import TypeScript.
const { runnerImport } = await import("vite")
/** @type {{ module: typeof import("../../test/mutants/plan.ts") }} */
const { module: planning } = await runnerImport("./test/mutants/plan.ts")
/** @type {{ module: typeof import("../../test/mutants/report.ts") }} */
const { module: reporting } = await runnerImport("./test/mutants/report.ts")

function readPlan() {
  try {
    return planning.planOf(process.argv.slice(2))
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n\n${planning.usage}`)
    process.exit(2)
  }
}

if (process.argv.includes("--help") || process.argv.includes("-h")) {
  console.log(planning.usage)
  process.exit(0)
}
const { runs, jobs } = readPlan()
const stryker = installStryker()

// On Ctrl-C, runNode waits for Stryker, so this process exits normally.
const folder = mkdtempSync(join(tmpdir(), "drydock-mutate-"))
process.on("exit", () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))

for (const { targets, tests } of runs) {
  console.error(`drydock: mutating ${targets.join(", ")} (test files: ${tests.length}) ...`)
  const options = strykerOptions(targets, jobs, folder)
  const optionsFile = join(folder, "stryker.json")
  writeFileSync(optionsFile, JSON.stringify(options))
  const code = await runNode([stryker, "run", optionsFile], { DRYDOCK_MUTANT_TESTS: JSON.stringify(tests), TZ: "UTC" })
  if (code !== 0) process.exit(code)
  console.log(reporting.describeReport(JSON.parse(readFileSync(options.jsonReporter.fileName, "utf8"))))
}
