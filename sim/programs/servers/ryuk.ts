import { durationOf } from "../../docker/engine/duration.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import type { Socket } from "../../docker/kernel/socket.ts"
import { fail } from "../tools/tool.ts"

/** The reaper of Testcontainers: clients name labels, and what has them is removed once the last client has gone. */
export function* ryuk(process: Process): Run<number> {
  const { kernel, env } = process
  const engine = kernel.host?.engine
  if (engine === undefined)
    return yield* fail(process, "Cannot connect to the Docker daemon at unix:///var/run/docker.sock")
  const listener = process.listen(Number(env.get("RYUK_PORT")) || 8080)
  yield* process.write(`level=INFO msg=Started address=[::]:${listener.port}\nStarted!\n`)
  /** Each with the line that it has begun. */
  const clients = new Map<Socket, string>()
  const filters = new Set<string>()
  const after = (variable: string, usual: string) => kernel.now + (durationOf(env.get(variable) || usual) ?? 0)
  for (let end = after("RYUK_CONNECTION_TIMEOUT", "60s"); clients.size > 0 || kernel.now < end; ) {
    yield* process.poll([listener, ...clients.keys()], clients.size > 0 ? undefined : end)
    for (let socket = listener.accept(); socket; socket = listener.accept()) clients.set(process.adopt(socket), "")
    for (const [socket, begun] of clients) {
      const lines = (begun + (socket.take(2 ** 30) ?? "")).split(/\r?\n/)
      clients.set(socket, lines.pop()?.slice(0, 65_536) ?? "")
      for (const line of lines) filters.add(line)
      socket.send("ACK\n".repeat(lines.length))
      if (socket.take(1) !== "") continue
      clients.delete(socket)
      process.close(socket)
      end = after("RYUK_RECONNECTION_TIMEOUT", "10s")
    }
  }
  for (const labels of [...filters].map((filter) => new URLSearchParams(filter).getAll("label")))
    if (labels.length > 0) engine.removeLabelled(labels)
  yield* process.write("level=INFO msg=done\n")
  return 0
}
