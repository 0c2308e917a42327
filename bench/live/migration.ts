import assert from "node:assert/strict"
import { spawn } from "node:child_process"
import { createHash } from "node:crypto"
import { once } from "node:events"
import { existsSync, readFileSync } from "node:fs"
import { loadavg } from "node:os"
import { fileURLToPath } from "node:url"
import { within } from "../../testbed/lan.ts"
import type { LoadReport } from "../../testbed/migration/load.ts"
import { Site, type SiteHost } from "../../testbed/migration/site.ts"
import { bank, password, ports, shop } from "../../testbed/migration/stacks.ts"
import { interrupted } from "./interrupted.ts"
import { readOptions } from "./options.ts"

/*
 * `drydock migrate` on real engines under load: there, back, and there again while it is killed five times. Fails if a stateless service loses a request.
 *
 *   npm run bench -- migration --managers 3 --workers 2
 */

const { managers, workers } = readOptions(process.argv.slice(2), { managers: 2, workers: 1 })
const interruptions = [
  /\] copy networks/,
  /\] shop: stop /,
  /\] shop: give /,
  /\] bank: stop bank_db/,
  /\] the engine of /,
]
const echo = (text: string): void => void process.stderr.write(text)

function startLoad(site: Site, hosts: ReadonlyArray<SiteHost>, port: number): () => Promise<LoadReport> {
  const program = fileURLToPath(new URL("../../testbed/migration/load.js", import.meta.url))
  const urls = hosts.map(({ daemon }) => `http://${daemon.address}:${port}/`)
  const child = spawn(...within(site.fleet.outside.namespace, process.execPath, [program, ...urls]))
  return async () => {
    child.stdin.write("\n")
    return JSON.parse(String(await once(child.stdout, "data")))
  }
}

async function play(site: Site): Promise<void> {
  const last = site.hosts.at(-1) ?? site.first
  site.write("greeting.txt", "hello")
  site.write("password.bin", password)
  await site.docker("node", "update", "--label-add", "disk=ssd", last.daemon.name)
  await site.deploy({ shop, bank })
  const hasMesh = existsSync("/proc/net/ip_vs")
  if (!hasMesh)
    console.log("This kernel has no IPVS, so Swarm's routing mesh does not answer: api is asked only afterwards.")
  const loads = {
    web: startLoad(site, site.hosts, ports.web),
    db: startLoad(site, [last], ports.db),
    ...(hasMesh && { api: startLoad(site, site.hosts, ports.api) }),
  }
  let lostInAll = 0
  const measure = async (what: string, args: ReadonlyArray<string>, kills: ReadonlyArray<RegExp> = []) => {
    const begun = performance.now()
    for (const killAt of kills) assert.equal((await site.migrate(args, { echo, killAt })).exitCode, null)
    assert.equal((await site.migrate(args, { echo })).exitCode, 0)
    console.log(`${what}: ${Math.round((performance.now() - begun) / 1_000)} s, load average ${loadavg()[0]}`)
    for (const [name, take] of Object.entries(loads)) {
      const { asked, lost, longestGap_ms } = await take()
      console.log(`  ${name}: lost ${lost} of ${asked}, longest gap ${(longestGap_ms / 1_000).toFixed(1)} s`)
      if (name !== "db") lostInAll += lost
    }
  }
  const specs = () =>
    site.docker("service", "inspect", "-f", "{{json .Spec}}", "shop_web", "shop_api", "bank_db", "bank_teller")
  const before = await specs()
  await measure("there", [])
  await measure("back", ["--back"])
  assert.equal(await specs(), before)
  await measure("there and finished, killed five times", ["--finish"], interruptions)

  const starts = Array(4).fill(createHash("md5").update(password).digest("hex")).join("\n")
  const teller = await site.docker("ps", "-qf", "name=bank_teller")
  assert.equal(await site.docker("exec", teller, "wget", "-qO-", "http://database/"), starts)
  assert.match(await site.drydock("service", "ps", "shop_seed", "--format", "{{.CurrentState}}"), /^Pending[^\n]*$/)
  for (const host of site.hosts) {
    assert.equal(await site.fetch(host, ports.api), "hello")
    assert.equal(await host.engine.docker("info", "-f", "{{.Swarm.LocalNodeState}}"), "inactive")
  }
  await site.drydock(
    "stack",
    "deploy",
    "--detach=false",
    "--resolve-image=never",
    "-c",
    site.write("bank.yml", bank),
    "bank",
  )
  assert.equal(await site.fetch(last, ports.db), starts, "deploying the same file restarts nothing")
  assert.equal(lostInAll, 0)
  for (const { daemon } of site.hosts) {
    await daemon.end("SIGTERM")
    assert.match(daemon.log(), /ended\n$/)
  }
  console.log("The volume never had two writers, the secret is the same, the job has not run again, and names resolve.")
}

const site = await Site.start(managers, workers, { links: "fast" })
try {
  await Promise.race([play(site), interrupted()])
} catch (error) {
  for (const { daemon } of site.hosts) echo(`--- ${daemon.name}\n${daemon.log().slice(-3_000)}`)
  console.error(error)
  process.exitCode = 1
}
for (const { engine } of site.hosts)
  echo(/panic.{0,3000}/s.exec(readFileSync(`${engine.folder}/log`, "utf8"))?.[0] ?? "")
await site.end()
process.exit()
