import { spawn } from "node:child_process"
import { once } from "node:events"
import { existsSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { parseArgs } from "node:util"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { within } from "../../testbed/lan.ts"
import { exitWhenInterrupted } from "../live/interrupted.ts"
import { differences } from "./differences.ts"
import { readReport, type Suite, suites } from "./suites.ts"
import { addImages, startReal, startSimulated } from "./targets.ts"

const usage = `Usage: npm run bench -- clients [--reports FOLDER] [--only PATTERN] NAME=FOLDER...

Runs the own test suites of client libraries against a real engine and a simulated one, and lists what passes only with
the real one. NAME: ${Object.keys(suites).join(", ")}. FOLDER: its repository, with its dependencies installed.
Reports that are in the folder of --reports already are used, not made again. Needs root and dockerd.`

const suite_ms_max = 30 * 60_000

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { reports: { type: "string" }, only: { type: "string" } },
})

async function run(suite: Suite, cwd: string, report: string, isReal: boolean): Promise<void> {
  const target = await (isReal ? startReal() : startSimulated())
  const home = mkdtempSync(join(tmpdir(), "drydock-client-"))
  try {
    addImages(target, home, isReal)
    // Clients prefer /var/run/docker.sock, and the suites prune: this host's own engine must be out of their reach.
    const isolated = [
      "--mount",
      "sh",
      "-c",
      'mount -t tmpfs none /run && exec "$@"',
      "sh",
      ...suite.command(report, values.only),
    ]
    const log = openSync(report.replace(/xml$/, "log"), "w")
    const env = { PATH: process.env.PATH, HOME: home, TMPDIR: home, ...target.env }
    await once(
      spawn(...within(target.namespace, "unshare", isolated), {
        cwd,
        env,
        stdio: ["ignore", log, log],
        timeout: suite_ms_max,
      }),
      "exit",
    )
  } finally {
    await target.stop()
    rmSync(home, { recursive: true, force: true })
  }
}

/** Whether all differences are known. */
async function compare(name: string, suite: Suite, folder: string, reports: string): Promise<boolean> {
  const resultsOf = async (engine: "real" | "simulated") => {
    const report = join(reports, `${name}.${engine}.xml`)
    if (!existsSync(report)) await run(suite, folder, report, engine === "real")
    return readReport(existsSync(report) ? readFileSync(report, "utf8") : "")
  }
  const [real, simulated] = await Promise.all([resultsOf("real"), resultsOf("simulated")])
  const passed = (results: typeof real) =>
    [...results].flatMap(([test, failure]) => (failure === undefined ? test : []))
  const [wanted, got] = [passed(real), passed(simulated)]
  const lost = wanted.filter((test) => !got.includes(test))
  console.log(
    `${name}: ${real.size} tests; real ${wanted.length}, simulated ${got.length}, both ${wanted.length - lost.length}`,
  )
  const reasonOf = (test: string) => differences.find(([tests]) => tests.test(test))?.[1]
  for (const test of lost)
    console.log(
      `  ${test}\n    ${reasonOf(test) ?? `NEW: ${(simulated.get(test) ?? "did not run").replace(/\s+/g, " ").slice(0, 200)}`}`,
    )
  return wanted.length > 0 && lost.every(reasonOf)
}

const given = positionals.flatMap((word) => {
  const [name = "", folder = ""] = word.split(/=(.*)/s)
  const suite = suites[name]
  return suite && existsSync(folder) ? [{ name, suite, folder }] : []
})
if (given.length === 0 || given.length < positionals.length || missingDockerd()) {
  console.error(usage)
  process.exit(2)
}
exitWhenInterrupted()
const reports = resolve(values.reports ?? mkdtempSync(join(tmpdir(), "drydock-clients-")))
mkdirSync(reports, { recursive: true })
for (const { name, suite, folder } of given) if (!(await compare(name, suite, folder, reports))) process.exitCode = 1
console.log(`Reports and logs are in ${reports}`)
