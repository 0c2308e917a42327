import { execFile, spawnSync } from "node:child_process"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import * as Effect from "effect/Effect"
import { expect, test } from "vitest"
import { apiError } from "../../../core/errors.ts"
import { hasRequirement } from "../../support/requirement.ts"
import { serve } from "./served.ts"

const script = fileURLToPath(new URL("docker-py.py", import.meta.url))
const installed = hasRequirement("docker-py", spawnSync("python3", ["-c", "import docker"]).status === 0)

test.runIf(installed)("docker-py's requests work, although it spells field names in another case", async () => {
  const asked: Array<unknown> = []
  const note =
    <A>(answer: A) =>
    (request: unknown) =>
      Effect.sync(() => {
        asked.push(request)
        return answer
      })
  const swarm = {
    init: note("m1"),
    join: note(null),
    leave: () => Effect.fail(apiError(503, "no machine")),
    unlock: note(null),
    update: note(null),
  }
  const served = await serve({ local: { apiVersion: "1.47" }, gateway: { swarm } })
  const { stdout } = await promisify(execFile)("python3", [script, served.docker])
  await served.close()
  const said = Object.fromEntries(
    stdout
      .trim()
      .split("\n")
      .map((line): [string, unknown] => JSON.parse(line)),
  )
  expect(said).toMatchObject({
    created: { Replicated: { Replicas: 5 } },
    labels: { Name: "kept", MODE: "kept" },
    scaled: { Replicated: { Replicas: 8 } },
    updated: [{ Replicated: { Replicas: 3 } }, ["A=b"]],
    global: { Global: {} },
    secret: { Name: "s", Labels: { a: "b" } },
    config: { Name: "c", Labels: { a: "b" }, Data: "YQ==", Templating: { Name: "golang", Options: { c: "d" } } },
    network: [true, { a: "b" }],
    node: { Availability: "drain", Role: "worker", Labels: { a: "b" } },
  })
  expect(asked).toMatchObject([
    {
      advertiseAddr: "10.0.0.1",
      defaultAddrPool: ["10.20.0.0/16"],
      subnetSize: 26,
      spec: { Orchestration: { TaskHistoryRetentionLimit: 3 } },
    },
    { remoteAddrs: ["10.0.0.1:2377"], token: "token" },
    "key",
  ])
})
