import { once } from "node:events"
import { rmSync } from "node:fs"
import { createServer } from "node:net"
import { join } from "node:path"
import type { Duplex } from "node:stream"
import { disconnected, reportUnless } from "../../core/unexpected.ts"
import { createSocketFolder } from "./socket-folder.ts"

export interface Relay {
  /** The relay's address, as unix://PATH. */
  readonly host: string
  close(): void
}

/**
 * Gives a child process a private socket that forwards to our connection to an engine. Returns undefined on Windows, or
 * if no folder for the socket can be created.
 */
export async function startRelay(dial: () => Duplex): Promise<Relay | undefined> {
  const folder = createSocketFolder()
  if (folder === undefined) return undefined

  const clients = new Set<Duplex>()
  const server = createServer({ allowHalfOpen: true }, (client) => {
    const engine = dial()
    const fail = (error: Error): void => {
      reportUnless("the connection to the engine failed", error, ...disconnected)
      client.destroy()
    }
    clients.add(client)
    client.on("close", () => {
      clients.delete(client)
      engine.destroy()
    })
    client.on("error", fail).pipe(engine.on("error", fail)).pipe(client)
  })
  const path = join(folder, "engine.sock")
  await once(server.listen(path), "listening")

  return {
    host: `unix://${path}`,
    close() {
      server.close()
      for (const client of clients) client.destroy()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
