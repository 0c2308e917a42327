import { setMaxListeners } from "node:events"
import { setTimeout as pause } from "node:timers/promises"
import { Random } from "../../core/random.ts"
import type { LiveCluster } from "../cluster.ts"
import { check } from "./checks.ts"
import { DaemonLogs } from "./daemon-logs.ts"
import type { Fault } from "./faults/fault.ts"
import { FaultSchedule } from "./faults/schedule.ts"
import { Clients } from "./history/clients.ts"
import { Ledger } from "./ledger.ts"
import { membership, rejoin, switchOff } from "./long-outage.ts"
import { reportFaults, reportHistories, reportWriters } from "./report.ts"
import { Writer } from "./writer.ts"

/** How long the cluster may take to be well after everything is healed. */
const recovery_ms = 120_000

export interface PlayOptions {
  readonly cluster: LiveCluster
  readonly faults: ReadonlyArray<Fault>
  readonly log: (line: string) => void
  /** Registers what must be done also if the run is broken off. */
  readonly beforeEnd: (action: () => void) => void
  readonly seed: string
  readonly minutes: number
  /** They change services of their own, which are checked at the end. */
  readonly writers: number
  /** They share objects, and each of their answers is judged. */
  readonly clients: number
  readonly rate: number
  /** Days for which all nodes are switched off at the end. */
  readonly off: number
}

/** Plays faults under load, and checks the cluster afterwards. Returns whether all is well. */
export async function play(options: PlayOptions): Promise<boolean> {
  const { cluster, log, off } = options
  const ledger = new Ledger(performance.now())
  if (!(await survivesFaults(options, ledger)) || !(await recovers(options, ledger))) return false

  const [manager] = cluster.managers
  if (off === 0 || !manager?.clock) return true
  log(`all nodes are off for ${off} days`)
  await switchOff(cluster, off)
  for (const worker of cluster.nodes.slice(cluster.managers.length)) {
    if ((await membership(worker)).LocalNodeState === "error") await rejoin(worker, manager)
  }
  return await recovers(options, ledger)
}

/** The first finding ends the faults. */
async function survivesFaults(options: PlayOptions, ledger: Ledger): Promise<boolean> {
  const { cluster, faults, log, rate } = options
  const random = new Random(options.seed)
  const [faultsEnd, loadEnd] = [new AbortController(), new AbortController()]
  setMaxListeners(0, loadEnd.signal)
  let findings = 0
  const found = (finding: string): void => {
    if (++findings <= 3) log(`FOUND: ${finding}`)
    faultsEnd.abort()
  }

  const logs = new DaemonLogs(cluster.nodes, found)
  const clients = new Clients({ cluster, count: options.clients, rate, random, signal: loadEnd.signal, found })
  options.beforeEnd(() => clients.saveUnjudged())
  const writers = Array.from({ length: options.writers }, (_, at) =>
    new Writer(`w${at}`, cluster, ledger, random.fork(`w${at}`)).run(loadEnd.signal),
  )
  const load = Promise.all([clients.run(), ...writers].map((running) => running.catch((error) => found(`${error}`))))

  const schedule = new FaultSchedule({ cluster, logs, faults, random, signal: faultsEnd.signal, log, found })
  setTimeout(() => faultsEnd.abort(), options.minutes * 60_000).unref()
  await schedule.run()
  log("healed; the clients go on for two seconds")
  await pause(2_000)
  loadEnd.abort()
  await load
  ledger.end(performance.now())
  logs.close()

  if (options.clients > 0 && clients.counts.writes === 0) found("no write succeeded, so the histories show nothing")
  if (logs.term === 0) found("the daemons' logs name no leader, so no fault was aimed at one")
  log(reportFaults(schedule.counts))
  log(`${logs.restarts} restarts of managers were compared with their votes and acknowledgements`)
  if (options.writers > 0) for (const line of reportWriters(ledger)) log(line)
  for (const line of reportHistories(clients.counts, logs.leaderChanges)) log(line)
  if (findings > 0) log(`findings: ${findings}`)
  else if (options.clients > 0) log("every history is linearizable")
  return findings === 0
}

async function recovers({ cluster, log }: PlayOptions, ledger: Ledger): Promise<boolean> {
  const healed = performance.now()
  let findings = await check(cluster, ledger).catch(asFinding)
  while (findings.length > 0 && performance.now() - healed < recovery_ms) {
    await pause(500)
    findings = await check(cluster, ledger).catch(asFinding)
  }
  log(findings.length === 0 ? `well after ${((performance.now() - healed) / 1_000).toFixed(1)} s` : "not well:")
  for (const finding of findings) log(`  ${finding}`)
  return findings.length === 0
}

const asFinding = (error: unknown): ReadonlyArray<string> => [String(error)]
