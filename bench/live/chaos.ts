// Real daemons in trouble: npm run chaos -- live --minutes 2 [--seed S] [--managers 3] [--workers 2] [--writers 4]
//   [--engine sim:|docker] [--setups tidied-rules] [--off 100]
// Kills (-9), stops, pauses processes, steps their wall clocks and cuts links at random while clients write; then heals
// everything and looks whether what was acknowledged is there, one manager leads, all managers hold the same, and every
// engine runs what is wanted and nothing else. Then it switches the cluster off for `--off` days, and checks again.
import { setTimeout as pause } from "node:timers/promises"
import { Random } from "../../core/random.ts"
import { check } from "../../testbed/chaos/checks.ts"
import { Faults } from "../../testbed/chaos/faults.ts"
import { Ledger } from "../../testbed/chaos/ledger.ts"
import { membership, rejoin, switchOff } from "../../testbed/chaos/long-outage.ts"
import { report } from "../../testbed/chaos/report.ts"
import { Writer } from "../../testbed/chaos/writer.ts"
import { LiveCluster, nodeName } from "../../testbed/cluster.ts"
import { type Dockerd, startDockerd } from "../../testbed/dockerd.ts"
import { missingFakeClock } from "../../testbed/fake-clock.ts"
import { Lan } from "../../testbed/lan.ts"
import { HostWithSetups, setupsNamed } from "../../testbed/setups/apply.ts"
import { interrupted } from "./interrupted.ts"
import { readOptions } from "./options.ts"

const usual = {
  minutes: 2,
  seed: String(Date.now() % 1_000_000),
  managers: 3,
  workers: 2,
  writers: 4,
  engine: "sim:",
  setups: "",
  off: 100,
}

/** How long the cluster may take to be well after everything is healed. */
const recovery_ms = 120_000

const options = readOptions(process.argv.slice(2), usual)
const began = performance.now()
const log = (line: string) => console.log(`${((performance.now() - began) / 1_000).toFixed(1).padStart(7)}  ${line}`)

async function run(): Promise<boolean> {
  log(
    `seed ${options.seed}: ${options.managers} managers, ${options.workers} workers, ${options.minutes} minutes, engine ${options.engine}`,
  )
  const lan = process.getuid?.() === 0 ? new Lan() : undefined
  if (!lan) log("links cannot be cut: that needs root")
  const noClocks = missingFakeClock()
  if (noClocks) log(`clocks cannot be set: ${noClocks}`)
  let dockerd: Dockerd | undefined
  let cluster: LiveCluster | undefined
  const chosen = setupsNamed(options.setups)
  const hosts: Array<HostWithSetups> = []
  let ok = false
  try {
    if (options.engine === "docker") dockerd = await startDockerd()
    const engine = dockerd ? `unix://${dockerd.socketPath}` : "sim:"
    const { managers, workers } = options
    const machines = Array.from({ length: managers + workers }, () => lan?.add())
    for (const [index, machine] of machines.entries())
      if (machine) hosts.push(new HostWithSetups(nodeName(index, managers), machine, chosen))
    for (const host of hosts) await host.boot().then(() => host.prepare())
    const place = (index: number) => ({
      engine,
      flags: hosts[index]?.daemonFlags ?? [],
      fakeClock: noClocks === undefined,
      ...(machines[index] && { machine: machines[index] }),
    })
    cluster = await LiveCluster.start({ managers, workers, place })
    for (const { formed } of chosen) await formed?.(cluster)
    for (const host of hosts) host.begin()
    ok = await Promise.race([play(cluster, lan), interrupted()])
  } catch (error) {
    log(`broken off: ${error instanceof Error ? error.stack : error}`)
  } finally {
    for (const host of hosts) await host.end().catch((error) => log(String(error)))
    await cluster?.end({ keep: !ok })
    await dockerd?.stop()
    lan?.remove()
  }
  if (!ok && cluster) log(`logs and data are left in ${cluster.folder}`)
  log(ok ? "all is well" : `FAILED: npm run chaos -- live --seed ${options.seed} --minutes ${options.minutes}`)
  return ok
}

async function play(cluster: LiveCluster, lan: Lan | undefined): Promise<boolean> {
  const random = new Random(options.seed)
  const ledger = new Ledger(performance.now())
  const done = new AbortController()
  const writers = Array.from(
    { length: options.writers },
    (_, at) => new Writer(`w${at}`, cluster, ledger, random.fork(`w${at}`)),
  )
  const writing = Promise.all(writers.map((writer) => writer.run(done.signal)))
  const faults = new Faults({ cluster, lan, random: random.fork("faults"), log })
  try {
    await faults.run(performance.now() + options.minutes * 60_000)
    log("healed; the writers go on for two seconds")
    await pause(2_000)
  } finally {
    done.abort()
    await writing
  }
  ledger.end(performance.now())
  const isWell = await recovers(cluster, ledger)
  for (const line of report(ledger, faults.counts)) log(line)
  const [manager] = cluster.managers
  if (!isWell || options.off === 0 || !manager?.clock) return isWell
  log(`all nodes are off for ${options.off} days`)
  await switchOff(cluster, options.off)
  for (const worker of cluster.nodes.slice(options.managers)) {
    if ((await membership(worker)).LocalNodeState === "error") await rejoin(worker, manager)
  }
  return await recovers(cluster, ledger)
}

async function recovers(cluster: LiveCluster, ledger: Ledger): Promise<boolean> {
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

// Whatever else goes on after an interruption ends here.
process.exit((await run()) ? 0 : 1)
