import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { parse } from "../../../compose/parse.ts"
import { chooseTarget } from "../../../rehearsal/stack/target.ts"

const restarting = "services: { db: { image: redis, restart: always } }"

it.each([
  ["docker-stack.yml", restarting, "stack"],
  ["deploy/docker-compose.swarm.yml", restarting, "stack"],
  ["compose.yaml", restarting, "compose"],
  ["stack/compose.yaml", restarting, "compose"],
  ["localstack.yml", restarting, "compose"],
  ["media-stack.yml", `${restarting}\nnetworks: { default: { driver: bridge } }`, "compose"],
])("%s with %j is first read as %s", (path, text, runner) => {
  const file = { path, text }
  expect(chooseTarget([file], [Result.getOrThrow(parse(file)).root], undefined, undefined).runners[0]).toBe(runner)
})
