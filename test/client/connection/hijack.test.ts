import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { createServer } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { httpEngine } from "../../../client/connection/http.ts"
import { runInTask } from "../../../client/tasks/task-exec.ts"

it("a manager without the route for exec is named as no Drydock, and its connection is closed", async () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-hijack-"))
  const body = '{"message":"page not found"}'
  const server = createServer()
  onTestFinished(() => {
    server.close()
    rmSync(folder, { recursive: true, force: true })
  })
  // The server keeps the connection open.
  const closed = once(server, "connection").then(([socket]) => {
    socket.once("data", () => socket.write(`HTTP/1.1 404 Not Found\r\nContent-Length: ${body.length}\r\n\r\n${body}`))
    return once(socket, "close")
  })
  await once(server.listen(join(folder, "api.sock")), "listening")
  const caller = { engine: httpEngine(`unix://${folder}/api.sock`, "test"), out: () => {}, err: () => {} }
  await expect(runInTask(caller, "task", { Cmd: ["true"] })).rejects.toThrow("that needs Drydock")
  await closed
})
