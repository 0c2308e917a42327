// Checks the generator of comments.test.ts against Docker. DRYDOCK_COMPOSE names another Compose than docker's plugin.
import { spawnSync } from "node:child_process"
import * as Result from "effect/Result"
import fc from "fast-check"
import { expect, it } from "vitest"
import { parseDocuments } from "../../compose/parse.ts"
import { randomRuns } from "../support/runs.ts"
import { commentedFile } from "./commented.ts"
import { plainDataOf } from "./helper.ts"

const compose = (process.env.DRYDOCK_COMPOSE ?? "docker compose").split(" ")
const commands = {
  swarm: ["docker", "stack", "config", "-c", "-"],
  spec: [...compose, "-p", "shop", "-f", "-", "config"],
}

for (const dialect of ["swarm", "spec"] as const) {
  const [program = "", ...args] = commands[dialect]
  const printed = (input: string) => spawnSync(program, args, { input, encoding: "utf8" })
  const extensionsOf = (text: string): unknown => {
    const [document] = Result.getOrThrow(parseDocuments({ path: "-", text }, dialect))
    return [...(document?.root.fields ?? [])].flatMap(([key, { node }]) =>
      key.startsWith("x-") ? [[key, plainDataOf(node)]] : [],
    )
  }

  it.skipIf(printed("services: {web: {image: nginx}}").status !== 0)(
    `Docker reads each generated file with comments as we read it without them, in the dialect ${dialect}`,
    () => {
      for (const { plain, commented } of fc.sample(commentedFile, randomRuns(100))) {
        const { stdout, stderr } = printed(commented)
        expect(stderr, commented).toBe("")
        expect(extensionsOf(stdout), commented).toEqual(extensionsOf(plain))
      }
    },
  )
}
