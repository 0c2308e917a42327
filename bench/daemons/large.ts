import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import type { JoinResult } from "../../nodes/transport/join/join.ts"
import { tokensOf } from "../../testbed/views.ts"
import { interrupted } from "../live/interrupted.ts"
import { actAsManyHosts } from "./light-links.ts"
import { joinLightNode, LightNode, SharedView } from "./light-nodes.ts"
import { Managers } from "./managers.ts"
import { cpu_ms, row, sum } from "./measure.ts"
import { allConnected, type Phase, phases, type Setting } from "./phases.ts"

export const largeDefaults = {
  nodes: 1_000,
  tasks: 100_000,
  clients: 32,
  /** Names in phases.ts, with commas. */
  phases: Object.keys(phases).join(),
  /** A folder in which the swarm is kept, so that a later run can go on with it. Default: a temporary one. */
  data: "",
  /** Seconds after which a phase is given up, and the next begins. */
  timeout: 300,
  /** 1: writes the managers' CPU profiles of each phase into `data`. */
  profile: 0,
  /** The dist/cli/main.js of another build, to measure its managers. */
  program: "",
}

type LargeOptions = typeof largeDefaults

/** Three real managers, and light workers on real links. Returns whether every phase has finished. */
export async function largeCluster(options: LargeOptions): Promise<boolean> {
  const unknown = options.phases.split(",").find((name) => !Object.hasOwn(phases, name))
  if (unknown !== undefined) throw new Error(`there is no phase "${unknown}": choose from ${largeDefaults.phases}`)
  actAsManyHosts()
  const folder = options.data === "" ? mkdtempSync(join(tmpdir(), "drydock-large-")) : resolve(options.data)
  mkdirSync(folder, { recursive: true })
  const managers = new Managers(folder, options.program)
  try {
    return (await Promise.race([runPhases(managers, folder, options), interrupted()])) === true
  } finally {
    await Promise.all(managers.all.map((manager) => manager.retire()))
    if (options.data === "") rmSync(folder, { recursive: true, force: true })
  }
}

async function runPhases(managers: Managers, folder: string, options: LargeOptions): Promise<boolean> {
  const workers: Array<LightNode> = []
  const view = new SharedView()
  const workersFile = join(folder, "workers.jsonl")
  let deadline = 0
  const until = async (condition: () => boolean): Promise<void> => {
    for (; !condition(); await pause(100)) if (Date.now() > deadline) throw new Error("its time is up")
  }
  let invitation: Promise<{ readonly address: string; readonly token: string }> | undefined
  const joinWorker = async (number: number): Promise<void> => {
    invitation ??= invite(managers)
    const { address, token } = await invitation
    const joined = await joinLightNode(number, address, token)
    appendFileSync(workersFile, `${JSON.stringify(joined)}\n`)
    workers.push(await LightNode.start(number, joined, view))
  }
  const setting: Setting = { ...options, managers, workers, joinWorker, until }

  const start: Phase = {
    title: "the managers start, and kept nodes connect",
    prepare: () => managers.start(),
    run: async () => {
      const lines = existsSync(workersFile) ? readFileSync(workersFile, "utf8").split("\n").slice(0, -1) : []
      const kept = lines.map((line): JoinResult => JSON.parse(line))
      for (const [number, joined] of kept.entries()) workers.push(await LightNode.start(number, joined, view))
      await allConnected(setting)
    },
  }
  row("", ...columns)
  let haveFinished = true
  for (const name of ["start", ...options.phases.split(",")]) {
    const phase = phases[name] ?? start
    const { term } = managers
    deadline = Date.now() + options.timeout * 1_000
    await phase.prepare?.(setting).catch((error: unknown) => console.error(`before "${name}": ${error}`))
    deadline = Date.now() + options.timeout * 1_000
    const measured = () => measure(phase, setting, term)
    if (!(await (options.profile ? managers.profile(name, measured) : measured()))) haveFinished = false
  }
  return haveFinished
}

async function invite({ leader }: Managers) {
  return { address: `${leader.address}:2377`, token: tokensOf(await leader.get("/swarm")).JoinTokens.Worker }
}

const columns = [
  "longest step, ms",
  "of that: running",
  "waiting for a core",
  "blocked",
  "collecting garbage",
  "leader's CPU, s",
  "workers' CPU, s",
  "elections",
  "nodes down",
  "new sessions",
  "leader's memory, MB",
  "took, s",
]

/** Prints what the managers went through in a phase. `term`: the last one before. Returns whether it has finished. */
async function measure({ title, run, remark }: Phase, setting: Setting, term: number): Promise<boolean> {
  const { managers, workers } = setting
  const nodesDown = () => managers.logged(/node is down node=light/g).length
  const sessions = () => sum(workers.map(({ counts }) => counts.sessions))
  const managersBefore = new Map(managers.all.map((manager) => [manager, cpu_ms(manager.pid)]))
  const before = { at: Date.now(), down: nodesDown(), sessions: sessions(), cpu: process.cpuUsage() }
  const failure = await run(setting).then(
    () => "",
    (error: unknown) => `: NOT FINISHED, ${error instanceof Error ? error.message : error}`,
  )
  const took_s = (Date.now() - before.at) / 1_000
  const { leader } = managers
  const leader_s = (cpu_ms(leader.pid) - (managersBefore.get(leader) ?? 0)) / 1_000
  const { user, system } = process.cpuUsage(before.cpu)
  // A step is logged a little after its end.
  await pause(200)
  row(
    title + failure,
    ...longestStep(managers, before.at),
    leader_s,
    (user + system) / 1e6,
    managers.term - term,
    nodesDown() - before.down,
    sessions() - before.sessions,
    memory_mb(leader.pid),
    took_s,
  )
  if (remark) console.log(await remark(setting))
  return failure === ""
}

/** The first five columns. */
function longestStep(managers: Managers, since: number): ReadonlyArray<string | number> {
  const [longest] = managers
    .logged(/^long step ([\d ]+)$/gm)
    .map(([, numbers = ""]) => numbers.split(" ").map(Number))
    .filter(([at = 0]) => at >= since - 10)
    .sort(([, a = 0], [, b = 0]) => b - a)
  if (longest === undefined) return ["under 20", "", "", "", ""]

  const [, ms = 0, running = 0, queued = 0, collecting = 0] = longest
  return [ms, running, queued, Math.max(0, ms - running - queued), collecting]
}

const memory_mb = (pid: number | undefined): number =>
  pid === undefined ? 0 : Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) / 1024
