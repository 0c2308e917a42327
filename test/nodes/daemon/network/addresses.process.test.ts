import { afterAll, beforeAll, expect, it } from "vitest"
import type { Info } from "../../../../client/api/index.ts"
import { httpEngine } from "../../../../client/connection/http.ts"
import { LiveWorld } from "../live-world.ts"

const world = new LiveWorld(1)
beforeAll(() => world.start())
afterAll(() => world.end())

it("swarm init with a listen address advertises that address instead of the daemon's default", async () => {
  const [machine] = world.machines
  if (!machine) throw new Error("no machine")
  const engine = httpEngine(machine.host, "test")
  const other = machine.address.replace(/\d+$/, "77")
  await engine.post("/swarm/init", { body: { ListenAddr: `${other}:2377`, Spec: {} } })
  expect((await engine.get<Info>("/info")).Swarm?.RemoteManagers).toMatchObject([{ Addr: `${other}:2377` }])
})
