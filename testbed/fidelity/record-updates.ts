import assert from "node:assert/strict"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import type { Dockerd } from "../dockerd.ts"
import { eventually } from "../eventually.ts"
import { type Fleet, startFleet } from "../fleet.ts"
import { drydockIn } from "../guestbook.ts"
import type { LoadReport } from "../migration/load.ts"
import { importRealImage } from "../real-images.ts"
import { startClient } from "../volumes/database.ts"
import { type UpdateResult, type UpdateScenario, updateHosts, updateScenarios } from "./updates.ts"

// A program: runs the updates on real engines, and writes recorded-updates.json. Needs root and tools/real-images.sh.

/** By then, every earlier request has ended. */
const clientTimeout_ms = 10_000

async function record(fleet: Fleet, stack: string, { text }: UpdateScenario): Promise<UpdateResult> {
  const { folder, nodes } = fleet.cluster
  const env = { DOCKER_HOST: `unix://${nodes[0]?.socketPath}`, DOCKER_CONFIG: folder }
  const drydock = async (command: string, VERSION = ""): Promise<string> => {
    const ran = await drydockIn(folder, { ...env, VERSION }, ...command.split(" "))
    assert.equal(ran.code, 0, ran.text)
    return ran.text.trim()
  }
  const deploy = `stack deploy --resolve-image never -c stack.yml ${stack}`
  const readState = async (): Promise<string> =>
    JSON.parse(await drydock(`service inspect ${stack}_web`))[0].UpdateStatus?.State ?? ""

  writeFileSync(join(folder, "stack.yml"), text)
  await drydock(`${deploy} --detach=false`, "1")
  const load = startClient<LoadReport>(
    fleet,
    "migration/load.js",
    nodes.map(({ address }) => `http://${address}:8080/`),
  )
  try {
    await eventually("the first version loses no request", async () => {
      await pause(clientTimeout_ms)
      return (await load.report()).lost === 0
    })

    await drydock(`${deploy} --detach`, "2")
    await eventually("the update ends", async () => /completed|paused/.test(await readState()), { every_ms: 3_000 })
    await pause(clientTimeout_ms)
    const { asked, lost } = await load.report()
    return { sent: asked, failed: lost, state: await readState() }
  } finally {
    load.end()
    await drydock(`stack rm ${stack}`)
  }
}

async function loadNode(engine: Dockerd): Promise<void> {
  await importRealImage(engine, "node")
  await engine.docker("tag", "real/node", "node:22-alpine")
}

const fleet = await startFleet({
  ...updateHosts,
  prepare: (engines) => Promise.all(engines.map(loadNode)),
  settings: () => ({ env: { DOCKER_SERVICE_PREFER_OFFLINE_IMAGE: "1" } }),
})
try {
  const results: Record<string, UpdateResult> = {}
  for (const [i, scenario] of updateScenarios.entries()) {
    results[scenario.name] = await record(fleet, `update${i}`, scenario)
    console.log(scenario.name, results[scenario.name])
  }
  writeFileSync("testbed/fidelity/recorded-updates.json", `${JSON.stringify(results, null, 2)}\n`)
} finally {
  await fleet.end()
}
