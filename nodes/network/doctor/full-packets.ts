import { createSocket } from "node:dgram"
import { taskProbePort } from "../driver/prober.ts"

/** What fills a visitor's packet of 1,500 bytes. */
const full_bytes = 1_472
const small_bytes = 1
/** A kernel may refuse only one datagram a second. */
const wait_ms = 1_100

/**
 * Whether a task on the ingress network gets small packets from this host, but not full ones. They take the route of a
 * published port, to a closed port of the task, whose kernel refuses those that arrive. If small ones get no response
 * either, the cause is not their size.
 */
export async function losesFullPackets(localAddress: string, task: string): Promise<boolean> {
  const arrives = (size: number): Promise<boolean> => isRefused(localAddress, task, size)
  if ((await arrives(full_bytes)) || (await arrives(full_bytes))) return false
  return arrives(small_bytes)
}

const isRefused = (localAddress: string, host: string, size: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = createSocket("udp4")
    let isSettled = false
    const settle = (error?: NodeJS.ErrnoException): void => {
      if (isSettled) return
      isSettled = true
      clearTimeout(late)
      socket.close()
      resolve(error?.code === "ECONNREFUSED")
    }
    // After a stall of this process, timers fire before the responses that are waiting have been read.
    const late = setTimeout(() => setImmediate(settle), wait_ms)
    socket.on("error", settle)
    socket.on("connect", () => socket.send(Buffer.alloc(size)))
    socket.bind(0, localAddress, () => socket.connect(taskProbePort, host))
  })
