import { mkdtempSync, rmSync } from "node:fs"
import { createServer } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import { afterEach, expect, test, vi } from "vitest"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { pullImage } from "../../../../nodes/engine/docker/pull.ts"

afterEach(() => vi.unstubAllEnvs())

const id = `sha256:${"a".repeat(64)}`

test.each([
  ["app:1", "", true, true],
  ["app:1", "1", true, false],
  ["app:1", "1", false, true],
  ["app:1", "0", true, true],
  [`app@${id}`, "", true, false],
  [`app@${id}`, "", false, true],
  [id, "", false, false],
])(
  "pulling %s (prefer offline images: %j, present locally: %s) contacts the registry: %s",
  async (image, prefer, there, asked) => {
    vi.stubEnv("DOCKER_SERVICE_PREFER_OFFLINE_IMAGE", prefer)
    const folder = mkdtempSync(join(tmpdir(), "drydock-pull-"))
    const socketPath = join(folder, "engine.sock")
    let pulled = false
    const engine = createServer(({ method }, response) => {
      if (method === "POST") pulled = true
      response.writeHead(method === "POST" || there ? 200 : 404, { "Content-Type": "application/json" }).end("{}\n")
    })
    await new Promise<void>((resolve) => engine.listen(socketPath, resolve))
    await Effect.runPromise(pullImage(new DockerClient({ socketPath }), image, undefined))
    engine.close()
    rmSync(folder, { recursive: true, force: true })
    expect(pulled).toBe(asked)
  },
)

test("registry credentials without base64 padding are padded for the engine", async () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-pull-"))
  const socketPath = join(folder, "engine.sock")
  const heard: Array<unknown> = []
  const engine = createServer(({ headers }, response) => {
    heard.push(headers["x-registry-auth"])
    response.writeHead(200, { "Content-Type": "application/json" }).end("{}\n")
  })
  await new Promise<void>((resolve) => engine.listen(socketPath, resolve))
  await Effect.runPromise(pullImage(new DockerClient({ socketPath }), "app:1", "eyJwYXNzd29yZCI6Ij8_In0"))
  engine.close()
  rmSync(folder, { recursive: true, force: true })
  expect(heard).toEqual(["eyJwYXNzd29yZCI6Ij8_In0="])
})

test.each([{ error: "denied", errorDetail: { message: "denied" } }, { errorDetail: { message: "denied" } }])(
  "a pull fails when its stream says so: %j",
  async (line) => {
    const folder = mkdtempSync(join(tmpdir(), "drydock-pull-"))
    const socketPath = join(folder, "engine.sock")
    const engine = createServer((_, response) => {
      response.writeHead(200, { "Content-Type": "application/json" }).end(`${JSON.stringify(line)}\n`)
    })
    await new Promise<void>((resolve) => engine.listen(socketPath, resolve))
    const pulling = Effect.runPromise(pullImage(new DockerClient({ socketPath }), "app:1", undefined))
    await expect(pulling).rejects.toThrow("denied")
    engine.close()
    rmSync(folder, { recursive: true, force: true })
  },
)
