// Runs a shell script against the `drydock` command of any release, and collects the facts that it reports.

import { spawn } from "node:child_process"
import { once } from "node:events"
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { basename, delimiter, dirname, join, resolve } from "node:path"
import { fileURLToPath } from "node:url"
import { eventually } from "../../support/eventually.ts"

/** What a script has found, by the name that it gave each fact. */
export type Facts = Readonly<Record<string, string>>

export interface Result {
  readonly facts: Facts
  /** What each `step` printed. */
  readonly outputs: Readonly<Record<string, string>>
  /** All that the script printed. */
  readonly log: string
}

export interface Cluster {
  /** Its DOCKER_HOST. */
  readonly host: string
  stop(): Promise<void>
}

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url))

export const scripts = readdirSync(pathOf("cases"))
  .map((file) => basename(file, ".sh"))
  .sort()

/** Nothing listens at this port. It is the proxy, so that no release reaches a public registry. */
const closedPort = "127.0.0.1:1"

/** `main` is the file dist/cli/main.js of a built release. */
async function startCluster(main: string): Promise<Cluster> {
  const args = "sim --no-screen --port 0 --seed 1 --managers 1 --workers 1 --speed 30".split(" ")
  const env = { HTTPS_PROXY: `http://${closedPort}` }
  const child = spawn(process.execPath, [main, ...args], { env, stdio: ["ignore", "pipe", "inherit"] })
  const exited = once(child, "exit")
  const stop = async (): Promise<void> => {
    child.kill("SIGTERM")
    await exited
  }

  let output = ""
  child.stdout.on("data", (chunk) => {
    output += chunk
  })
  try {
    const host = await eventually("the cluster serves", () => /DOCKER_HOST=(tcp:\S+)\s/.exec(output)?.[1] ?? false)
    return { host, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

export async function startSharedCluster(main: string): Promise<Cluster> {
  const cluster = await startCluster(main)
  try {
    await runFile(main, pathOf("start-registries.sh"), cluster)
    return cluster
  } catch (error) {
    await cluster.stop()
    throw error
  }
}

const sourceOf = (script: string): string => readFileSync(pathOf(`cases/${script}.sh`), "utf8")

/** A script that would disturb others has the line "# Needs its own cluster." */
export async function runScript(main: string, name: string, shared: Cluster, signal: AbortSignal): Promise<Result> {
  const file = pathOf(`cases/${name}.sh`)
  if (!sourceOf(name).includes("# Needs its own cluster.")) return runFile(main, file, shared, signal)

  const own = await startCluster(main)
  try {
    return await runFile(main, file, own, signal)
  } finally {
    await own.stop()
  }
}

async function runFile(main: string, file: string, cluster: Cluster, signal?: AbortSignal): Promise<Result> {
  const stack = basename(file, ".sh")
  const home = createHome(main, stack)
  const results = join(home, "results")
  const env = {
    PATH: [join(home, "bin"), dirname(process.execPath), process.env.PATH].join(delimiter),
    HOME: home,
    TMPDIR: home,
    LC_ALL: "C",
    DOCKER_HOST: cluster.host,
    DOCKER_BUILDKIT: "0",
    HTTPS_PROXY: `http://${closedPort}`,
    RESULTS: results,
    stack,
    // Only simulated hosts connect to these ports, so it does not matter whether the simulation can also open them on this host.
    public: "manager1:18501",
    private: "manager1:18502",
  }
  try {
    const log = await runBash(file, join(home, stack), env, signal)
    return { facts: readFacts(results), outputs: readOutputs(results), log }
  } finally {
    rmSync(home, { recursive: true, force: true })
  }
}

/** A user's home folder, in which the release is installed as a command and as a library. */
function createHome(main: string, project: string): string {
  const home = mkdtempSync(join(tmpdir(), "drydock-script-"))
  for (const folder of [project, "results", "bin", "node_modules"]) mkdirSync(join(home, folder))
  writeFileSync(join(home, "results/facts"), "")
  symlinkSync(main, join(home, "bin/drydock"))
  symlinkSync(resolve(main, "../../.."), join(home, "node_modules/drydock"))
  symlinkSync(pathOf("../../../node_modules/fast-check"), join(home, "node_modules/fast-check"))
  return home
}

/** Returns what the script printed, and throws if it fails. */
async function runBash(file: string, cwd: string, env: NodeJS.ProcessEnv, signal?: AbortSignal): Promise<string> {
  const program = 'set -euo pipefail; exec 2>&1; source "$1"; source "$2"'
  const args = ["-c", program, "bash", pathOf("helpers.sh"), file]
  // In a process group of its own, so that a test that times out can also stop the command that hangs.
  const child = spawn("bash", args, { cwd, env, detached: true, stdio: ["ignore", "pipe", "inherit"] })
  const kill = (): void => {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, "SIGKILL")
  }
  signal?.addEventListener("abort", kill)

  let log = ""
  child.stdout.on("data", (chunk) => {
    log += chunk
  })
  const [code] = await once(child, "close")
  signal?.removeEventListener("abort", kill)
  if (code !== 0) throw new Error(`${basename(file)} stopped with exit code ${code}:\n${log}`)
  return log
}

function readFacts(folder: string): Facts {
  const facts: Record<string, string> = {}
  for (const [, name = "", value = ""] of readFileSync(join(folder, "facts"), "utf8").matchAll(/(.*?)\0(.*?)\0/gs)) {
    if (name in facts) throw new Error(`the fact "${name}" is reported twice`)
    facts[name] = value
  }
  return facts
}

function readOutputs(folder: string): Result["outputs"] {
  const files = readdirSync(folder).filter((file) => file.endsWith(".output"))
  return Object.fromEntries(files.map((file) => [basename(file, ".output"), readFileSync(join(folder, file), "utf8")]))
}
