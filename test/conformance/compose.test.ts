import { spawn } from "node:child_process"
import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { processContext } from "../../cli/process.ts"
import { main } from "../../cli/run.ts"
import { httpEngine } from "../../client/connection/http.ts"
import { labels } from "../../compose/engine/labels.ts"
import { missingDockerd, startDockerd } from "../support/dockerd.ts"
import { hang_ms } from "../support/eventually.ts"
import { main as program } from "../support/processes.ts"
import { scenarios } from "./compose/all.ts"
import { type Answer, type CommandLine, lines, type Scenario } from "./compose/scenario.ts"
import { words } from "./docker.ts"
import { startSimulated } from "./simulated.ts"

/**
 * Projects as people play with them. DRYDOCK_RECORD=1 plays them with `docker compose` on a real engine and keeps what it
 * answers; otherwise ours must answer the same, on a simulated engine and on a real one. DRYDOCK_ENGINE is the address of a
 * real one that is there already. The answers are those of 2.40, whose progress lines ours keeps.
 */
const recording = process.env.DRYDOCK_RECORD === "1"
const recorded = fileURLToPath(new URL("./compose/recorded.json", import.meta.url))
const expected: Record<string, ReadonlyArray<Answer>> = existsSync(recorded)
  ? JSON.parse(readFileSync(recorded, "utf8"))
  : {}

interface Engine {
  readonly host: string
  readonly stop: () => Promise<unknown>
}

const simulatedEngine = async (): Promise<Engine> => {
  const flags = ["sim", "--no-screen", "--port", "0", "--managers", "0", "--workers", "1", "--seed", "compose"]
  const { addresses, stop } = await startSimulated(flags)
  const [host = ""] = addresses
  // Real ones have these from the beginning.
  for (const image of ["busybox:1.36", "nginx:alpine"])
    await shell(`docker pull ${image}`, { PATH: process.env.PATH, DOCKER_HOST: host }, "/")
  return { host, stop }
}

const realEngine = async (): Promise<Engine> => {
  const given = process.env.DRYDOCK_ENGINE
  if (given !== undefined) return { host: given, stop: async () => {} }
  const dockerd = await startDockerd()
  return { host: `unix://${dockerd.socketPath}`, stop: () => dockerd.stop() }
}

interface Ran {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

/** Only a simulated engine prints these. It shares this machine's ports with the simulations of other test files. */
const simulationWarning = /the bind mount at \S+ is a copy|port \d+ is in use by another program on this machine/

const withoutSimulationWarnings = (answer: Answer): Answer => ({
  ...answer,
  stderr: answer.stderr.filter((line) => !simulationWarning.test(line)),
})

const theirs = "docker compose"
const ours = `${process.execPath} ${program} compose`

describe.each([
  ["a simulated engine", simulatedEngine, recording],
  ["a real engine", realEngine, missingDockerd() !== undefined],
])("drydock compose answers as docker compose does, on %s", (_, start, skipped) => {
  let engine: Engine | undefined
  const root = realpathSync(mkdtempSync(join(tmpdir(), "drydock-compose-")))
  beforeAll(async () => {
    if (!skipped) engine = await start()
  })
  afterAll(async () => {
    await engine?.stop()
    rmSync(root, { recursive: true, force: true })
    if (recording && !skipped) writeFileSync(recorded, `${JSON.stringify(expected, undefined, 1)}\n`)
  })

  const isSimulated = start === simulatedEngine
  const possible = scenarios.filter(({ realOnly, prints }) => !(isSimulated && realOnly) && !(recording && prints))
  for (const scenario of possible.toSorted((a, b) => Number(Boolean(a.alone)) - Number(Boolean(b.alone)))) {
    const { title, alone } = scenario
    it(title, { skip: skipped, concurrent: alone === undefined }, async () => {
      const answers = await play(scenario, engine?.host ?? "", join(root, scenario.name))
      if (recording) expected[title] = answers
      else if (scenario.prints) {
        expect(answers.filter(({ code }) => code !== 0)).toEqual([])
        expect(answers.flatMap(({ stdout }) => stdout)).toEqual(scenario.prints)
      } else expect(isSimulated ? answers.map(withoutSimulationWarnings) : answers).toEqual(expected[title])
    })
  }
})

/** The answers to all steps of a scenario; nothing of it is left. */
async function play({ name, files, steps }: Scenario, host: string, folder: string): Promise<ReadonlyArray<Answer>> {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), content)
  }
  const env = { PATH: process.env.PATH, LANG: "C", TZ: "UTC", HOME: folder, DOCKER_HOST: host }
  const answers: Array<Answer> = []
  try {
    for (const step of steps) {
      answers.push(await take(step, env, folder))
      await settle(host, name)
    }
  } finally {
    await run("compose down --volumes --remove-orphans --timeout 0", env, folder)
  }
  return answers
}

/** An engine tells of a container's end before its list shows that. To inspect the container waits for both. */
async function settle(host: string, project: string): Promise<void> {
  const engine = httpEngine(host, "conformance")
  const filters = [["label", `${labels.project}=${project}`]] as const
  const running = await engine.get<ReadonlyArray<{ readonly Id: string }>>("/containers/json", { filters })
  await Promise.allSettled(running.map(({ Id }) => engine.get(`/containers/${Id}/json`)))
}

type Environment = Readonly<Record<string, string | undefined>>

async function take(step: CommandLine, env: Environment, folder: string): Promise<Answer> {
  const [line, ...arbitrary] = typeof step === "string" ? [step] : step
  const { code, stdout, stderr } = await run(line, env, folder)
  // What is done at the same time is told in any order.
  const told = [...lines(stderr, folder, arbitrary)].sort()
  const printed = lines(stdout, folder, arbitrary)
  return { step: line, code, stdout: line.startsWith("compose up") ? [...printed].sort() : printed, stderr: told }
}

function run(line: string, env: Environment, folder: string): Promise<Ran> {
  const isPlain = !/[|<>&;$]/.test(line.replace(/'[^']*'/g, ""))
  if (recording || !line.startsWith("compose ") || !isPlain)
    return shell(line.replace(/^compose /, "$COMPOSE "), env, folder)
  return inProcess(words(line), env, folder)
}

/** Ours without a process of its own, which would take longer than what it does. */
async function inProcess(argv: ReadonlyArray<string>, env: Environment, cwd: string): Promise<Ran> {
  const out = { stdout: "", stderr: "" }
  const keep = (stream: "stdout" | "stderr") => (text: string | Uint8Array) => {
    out[stream] += typeof text === "string" ? text : Buffer.from(text).toString("utf8")
  }
  const streams = { out: keep("stdout"), err: keep("stderr") }
  const connect = () => ({ ...processContext.connect(env.DOCKER_HOST ?? ""), ...streams, env, cwd, isTerminal: false })
  const code = await main(argv, { ...streams, connect })
  return { code, ...out }
}

function shell(line: string, env: Environment, cwd: string): Promise<Ran> {
  const child = spawn("sh", ["-c", line], {
    cwd,
    env: { ...env, COMPOSE: recording ? theirs : ours },
    stdio: ["ignore", "pipe", "pipe"],
    timeout: hang_ms,
    killSignal: "SIGKILL",
  })
  const out = { stdout: "", stderr: "" }
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    out.stdout += text
  })
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    out.stderr += text
  })
  return new Promise((resolve, reject) => {
    child.on("error", reject)
    child.on("close", (code) => resolve({ code: code ?? -1, ...out }))
  })
}
