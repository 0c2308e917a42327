import { expect, it } from "vitest"
import { engineOf } from "../../../client/connection/in-process.ts"
import { stoppedLabel } from "../../../client/migrate/specs.ts"
import { SwarmClient } from "../../../client/migrate/swarm-client.ts"

it("removes a service of Docker's swarm only after its stopped tasks have been reaped", async () => {
  const reapedAt = 3_000
  let now = 0
  const removals: Array<number> = []
  const Spec = { Name: "a", Labels: { [stoppedLabel]: "1" }, TaskTemplate: {}, Mode: { Replicated: { Replicas: 0 } } }
  const engine = engineOf(async ({ method, url }) => {
    if (method === "DELETE") removals.push(now)
    if (!url.includes("/tasks")) return Response.json([{ ID: "1", Version: { Index: 1 }, Spec }])
    return Response.json(now < reapedAt ? [{ DesiredState: "remove", Status: { State: "shutdown" } }] : [])
  })
  const sleep = async (ms: number) => {
    now += ms
  }
  const client = new SwarmClient(engine, { clock: { now: () => now, sleep }, timeout_ms: 10_000 } as never)

  await client.removeAfterReaping({ name: "a" })

  expect(removals.map((at) => at >= reapedAt)).toEqual([true])
})
