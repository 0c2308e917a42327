import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { createServer } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import { expect, onTestFinished, test } from "vitest"
import { frame } from "../../../../nodes/api/docker/log-frames.ts"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { LogReaders } from "../../../../nodes/engine/docker/log-readers.ts"

test("a log emits nothing while it is paused, then every line, and fails with the engine's error", async () => {
  const line = frame("stdout", Buffer.from(`2026-01-01T00:00:00Z ${"x".repeat(1_000)}\n`))
  const log = Buffer.concat([...Array(1_000).fill(line), frame("systemerr", Buffer.from("disk error"))])
  const engine = createServer(({ url }, response) =>
    response.end(url?.includes("/logs") ? log : '{"Config":{},"HostConfig":{}}'),
  )
  const folder = mkdtempSync(join(tmpdir(), "drydock-logs-"))
  const socketPath = join(folder, "engine.sock")
  await once(engine.listen(socketPath), "listening")
  onTestFinished(() => {
    engine.close()
    rmSync(folder, { recursive: true })
  })

  const readers = new LogReaders(new DockerClient({ socketPath }))
  const counts = { paused: 0, flowing: 0 }
  let state: keyof typeof counts = "flowing"
  const become = (next: typeof state): void => {
    state = next
    readers.pause(1, next === "paused")
  }
  const reading = readers.read(1, { op: "logs", containerId: "web", follow: true }, (entries) => {
    counts[state] += entries.length
    become("paused")
    setTimeout(() => become("flowing"), 10)
  })

  await expect(Effect.runPromise(reading)).rejects.toThrow("disk error")
  expect(counts).toEqual({ paused: 0, flowing: 1_000 })
})
