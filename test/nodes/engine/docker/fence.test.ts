import { mkdtempSync, rmSync } from "node:fs"
import { createServer, type ServerResponse } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import { expect, onTestFinished, test } from "vitest"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { Commands, type CommandsOptions } from "../../../../nodes/engine/docker/commands.ts"
import type { EngineEvent } from "../../../../nodes/engine/engine.ts"

/** Fences a stopped container. `connect` answers the request that would connect it to the missing network. */
async function fence(connect: (response: ServerResponse, state: { Running: boolean }) => void) {
  const folder = mkdtempSync(join(tmpdir(), "drydock-fence-"))
  const socketPath = join(folder, "engine.sock")
  const State = { Running: false }
  const engine = createServer(({ method }, response) => {
    response.setHeader("Content-Type", "application/json")
    if (method === "POST") connect(response, State)
    else response.end(JSON.stringify({ Name: "/db.1.old", State, NetworkSettings: {} }))
  })
  await new Promise<void>((resolve) => engine.listen(socketPath, resolve))
  onTestFinished(() => {
    engine.close()
    rmSync(folder, { recursive: true, force: true })
  })

  const events: Array<EngineEvent> = []
  const warnings: Array<string> = []
  const options: Partial<CommandsOptions> = {
    docker: new DockerClient({ socketPath }),
    emit: (event) => events.push(event),
    warn: (message) => warnings.push(message),
  }
  await Effect.runPromise(new Commands(options as CommandsOptions).execute(1, { op: "fence", containerId: "old" }))
  return { events, warnings }
}

test("an engine that refuses the fence causes a warning, and does not keep the successor waiting", async () => {
  expect(await fence((response) => response.writeHead(403).end('{"message":"denied by plugin"}'))).toMatchObject({
    events: [{ type: "done", reply: { isRunning: false } }],
    warnings: [expect.stringMatching(/db\.1\.old.*denied by plugin/)],
  })
})

test("a container that starts just before its fence is reported as running", async () => {
  const result = await fence((response, state) => {
    state.Running = true
    response.writeHead(404).end('{"message":"network not found"}')
  })
  expect(result).toMatchObject({ events: [{ type: "done", reply: { isRunning: true } }], warnings: [] })
})
