// npm run chaos -- redeploy --minutes 10 [--faults 8] [--seed S] [--managers 1] [--workers 4] [--services 10] [--users 3]
//   [--setups tidied-rules]: on hosts with these set-ups (setups/index.ts); otherwise the seed draws some
//   [--as swarm --faults 0]: the calm part on Docker's own swarm; [--mode dnsrr]: on Drydock in the same way
// Hosts with a real engine each. Users deploy, scale and drain all the time, while clients ask every service by name and
// on its published port. In calm times no request may fail. Then hosts fail, and only what was at them may.
// While only a daemon or an engine is away, its containers have to go on serving.

import { Random } from "../../core/random.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { startFleet } from "../../testbed/fleet.ts"
import { liveRestoreAt } from "../../testbed/redeploy/faults.ts"
import { play } from "../../testbed/redeploy/play.ts"
import { drawSetups } from "../../testbed/setups/apply.ts"
import { interrupted } from "./interrupted.ts"
import { readOptions } from "./options.ts"

const seed = String(Date.now() % 1_000_000)
const usual = {
  minutes: 2,
  faults: 7,
  seed,
  managers: 1,
  workers: 4,
  services: 10,
  users: 3,
  as: "drydock",
  mode: "vip",
  setups: "drawn",
}

async function main(): Promise<boolean> {
  const options = readOptions(process.argv.slice(2), usual)
  const began = performance.now()
  const log = (line: string) => console.log(`${((performance.now() - began) / 1_000).toFixed(1).padStart(7)}  ${line}`)
  const setups = options.setups === "drawn" ? drawSetups(new Random(`${options.seed} set-ups`), 0.5) : options.setups
  log(`seed ${options.seed}, set-ups: ${setups || "none"}`)
  const as = options.as === "swarm" ? "swarm" : "drydock"
  const isPublished = as === "drydock" && options.mode === "vip"
  const fleet = await startFleet({ ...options, as, setups, ...(as === "drydock" && { engineFlagsAt: liveRestoreAt }) })
  let ok = false
  try {
    const random = new Random(options.seed)
    const findings = await Promise.race([
      play(fleet, { ...options, isPublished, random, log, calm_ms: options.minutes * 60_000 }),
      interrupted(),
    ])
    ok = findings.length === 0
  } catch (error) {
    log(`broken off: ${error instanceof Error ? error.stack : error}`)
  } finally {
    await fleet.end({ keep: !ok })
    log(ok ? "all is well" : `FAILED; logs are in ${fleet.cluster.folder}`)
  }
  return ok
}

if (missingDockerd() === undefined) process.exit((await main()) ? 0 : 1)
