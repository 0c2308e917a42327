import { mkdtempSync, rmSync } from "node:fs"
import { createServer } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { expect, test } from "vitest"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { watchEvents } from "../../../../nodes/engine/docker/container-events.ts"
import { until } from "../../../support/eventually.ts"

test("after each outage, an engine counts as up only once missed events are recovered", async () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-events-"))
  const socketPath = join(folder, "engine.sock")
  const heard: Array<string> = []
  const engine = createServer((_request, response) => {
    const isAway = heard.filter((what) => what === "flows").length === 1 && !heard.includes("away")
    if (isAway) {
      response.writeHead(503, { "Content-Type": "application/json" }).end('{"message":"no"}\n')
      return
    }
    response.writeHead(200).write('{"Action":"die","Actor":{"ID":"a","Attributes":{"exitCode":"3"}}}\n')
    // It breaks off once the watcher knows that it flows.
    const end = setInterval(() => {
      if (heard.at(-1) !== "flows") return
      clearInterval(end)
      response.end()
    }, 5)
    response.on("close", () => clearInterval(end))
  })
  await new Promise<void>((resolve) => engine.listen(socketPath, resolve))
  const watching = Effect.runFork(
    watchEvents(new DockerClient({ socketPath }), "label", {
      happened: ({ type }) => heard.push(type),
      catchUp: Effect.andThen(
        Effect.sleep("20 millis"),
        Effect.sync(() => heard.push("caught up")),
      ),
      flowing: (error) => heard.push(error === undefined ? "flows" : "away"),
    }),
  )
  await until(() => heard.filter((what) => what === "flows").length === 2)
  await Effect.runPromise(Fiber.interrupt(watching))
  engine.closeAllConnections()
  engine.close()
  rmSync(folder, { recursive: true, force: true })
  expect(heard.filter((what) => what !== "died").slice(0, 5)).toEqual([
    "caught up",
    "flows",
    "away",
    "caught up",
    "flows",
  ])
  expect(heard).toContain("died")
})
