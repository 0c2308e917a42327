import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import { expect, it } from "vitest"
import { swarmBackend } from "../../../../nodes/api/docker/swarm-backend.ts"
import { SwarmNode } from "../../../../nodes/node/swarm-node.ts"

it("a manager that cannot open its database once it is unlocked ends the daemon, not only the request", async () => {
  const damaged = new Error("the database is damaged")
  const unlock = () => {
    throw damaged
  }
  const node: SwarmNode = Object.assign(Object.create(SwarmNode.prototype), { unlock })
  const failures: Array<unknown> = []
  const backend = swarmBackend(Effect.succeed(node), (error) => failures.push(error))
  const exit = await Effect.runPromiseExit(backend.unlock("SWMKEY-1-key"))
  expect(Exit.isFailure(exit)).toBe(true)
  expect(failures).toEqual([damaged])
})
