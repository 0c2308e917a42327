import { spawnSync } from "node:child_process"
import { request } from "node:http"
import { afterAll, beforeAll, describe } from "vitest"
import { type Dockerd, missingDockerd, startDockerd } from "../../../support/dockerd.ts"
import { type Ask, apiContract } from "../api-contract.ts"

/** Older engines have other words. */
const oldest = 28

function missing(): string | undefined {
  const reason = missingDockerd()
  if (reason !== undefined) return reason
  const version = spawnSync("dockerd", ["--version"], { encoding: "utf8" }).stdout.trim()
  if (Number(/version (\d+)/.exec(version)?.[1]) >= oldest) return undefined
  process.stderr.write(`skipped: the engine's API is compared with Docker ${oldest} or later, here is ${version}\n`)
  return version
}

describe.skipIf(missing() !== undefined)("with a real engine", () => {
  let dockerd: Dockerd
  beforeAll(async () => {
    dockerd = await startDockerd()
  })
  afterAll(() => dockerd.stop())

  const ask: Ask = (method, path, body) =>
    new Promise((resolve, reject) => {
      const headers = { "content-type": "application/json" }
      const sent = request({ socketPath: dockerd.socketPath, method, path, headers }, (response) => {
        let text = ""
        response.setEncoding("utf8")
        response.on("data", (chunk: string) => {
          text += chunk
        })
        response.on("end", () =>
          resolve({ status: response.statusCode ?? 0, text, body: text === "" ? undefined : JSON.parse(text) }),
        )
      })
      sent.on("error", reject)
      sent.end(body === undefined ? undefined : JSON.stringify(body))
    })

  apiContract("a real engine", ask)
})
