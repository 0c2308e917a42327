import { spawn } from "node:child_process"
import { closeSync, openSync } from "node:fs"
import { createServer, Server } from "node:net"
import { fileURLToPath } from "node:url"
import type { NameSockets } from "./name-server.ts"

/** Sockets on port 53 of a new network namespace, which lives as long as this process has them open. */
export interface OpenedSockets {
  readonly sockets: NameSockets
  /** The file of the namespace. */
  readonly namespace: string
  readonly close: () => void
}

export const openSockets = (): Promise<OpenedSockets> =>
  new Promise((resolve, reject) => {
    const program = fileURLToPath(new URL("./open-sockets.js", import.meta.url))
    const child = spawn("unshare", ["--net", process.execPath, program], { stdio: ["ignore", "ignore", "pipe", "ipc"] })
    let errors = ""
    let udp: NameSockets["udp"] | undefined
    child.stderr?.on("data", (text) => {
      errors += text
    })
    child.on("error", reject)
    child.on("exit", (code) => reject(new Error(errors.trim() || `it exited with ${code}`)))
    child.on("message", (_, handle) => {
      if (handle instanceof Server && udp) {
        const file = openSync(`/proc/${child.pid}/ns/net`, "r")
        const sockets = { udp, tcp: createServer({ allowHalfOpen: true }).listen(handle) }
        const close = (): void => {
          sockets.udp.close()
          sockets.tcp.close()
          closeSync(file)
        }
        resolve({ sockets, namespace: `/proc/${process.pid}/fd/${file}`, close })
        child.send("taken")
      } else if (handle && !(handle instanceof Server)) udp = handle as NameSockets["udp"]
    })
  })
