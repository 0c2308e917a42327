import { spawn } from "node:child_process"
import { once } from "node:events"
import { connect, type Socket } from "node:net"
import { fileURLToPath } from "node:url"
import type { ContainerInspect } from "../../engine/docker/api-types.ts"
import { isProcessOf } from "../../engine/docker/processes.ts"
import { addressOf } from "../../engine/docker/summary.ts"

const timeout_ms = 10_000

/**
 * Connects to a TCP port of a container. As root, it connects from inside the container, which also reaches a server on
 * the container's loopback or on an internal network. Anybody else can only use the container's address.
 */
export async function connectToContainer(container: ContainerInspect, port: number): Promise<Socket> {
  const { Id, State, NetworkSettings } = container
  if (!State.Running) throw new Error("the container is not running")
  if (process.getuid?.() === 0 && isProcessOf(Id, State.Pid)) {
    const own = Object.values(NetworkSettings.Networks).flatMap(({ IPAddress }) => IPAddress || [])
    return connectInside(State.Pid, port, ["127.0.0.1", "::1", ...own])
  }

  const host = addressOf(container)
  if (host === undefined) throw new Error("the container has no address")
  const socket = connect({ host, port })
  await once(socket, "connect", { signal: AbortSignal.timeout(timeout_ms) }).catch((error: Error) => {
    socket.destroy()
    throw error.name === "AbortError" ? new Error(`${host} does not respond`) : error
  })
  return socket
}

const connectInside = (pid: number, port: number, hosts: ReadonlyArray<string>): Promise<Socket> =>
  new Promise((resolve, reject) => {
    const program = fileURLToPath(new URL("./connect-inside.js", import.meta.url))
    const args = [`--net=/proc/${pid}/ns/net`, process.execPath, program, `${port}`, ...hosts]
    const child = spawn("nsenter", args, { stdio: ["ignore", "ignore", "pipe", "ipc"], timeout: timeout_ms })
    let errors = ""
    child.stderr?.on("data", (text) => {
      errors += text
    })
    child.on("error", reject)
    child.on("close", () => reject(new Error(errors.trim() || "it does not respond")))
    child.on("message", (_, socket) => resolve(socket as Socket))
  })
