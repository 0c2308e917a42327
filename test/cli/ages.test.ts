import { createServer } from "node:http"
import { expect, it } from "vitest"
import { httpEngine } from "../../client/connection/http.ts"
import { engineNow } from "../../client/engine-client.ts"

it.each([
  ["ahead", 3_600_000, 3_600_000],
  ["behind", -3_600_000, -3_600_000],
  ["as good as ours", 900, 0],
])("ages are counted from the engine's clock when that is %s", async (_, ahead_ms, expected) => {
  const server = createServer((__, response) => {
    response.setHeader("Date", new Date(Date.now() + ahead_ms).toUTCString())
    response.end("{}")
  })
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve))
  const address = server.address()
  const port = typeof address === "object" && address !== null ? address.port : 0
  const engine = httpEngine(`tcp://127.0.0.1:${port}`, "test")
  expect(engineNow({ engine, now: () => 7 })).toBe(7)
  await engine.get("/info")
  expect(Math.abs(engineNow({ engine, now: () => 7 }) - 7 - expected)).toBeLessThan(expected === 0 ? 1 : 60_000)
  server.closeAllConnections()
  server.close()
})
