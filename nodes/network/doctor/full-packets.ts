import { createSocket } from "node:dgram"
import { Prober, taskProbePort } from "../driver/prober.ts"

/** The UDP payload that fills a client's packet of 1,500 bytes. */
const full_bytes = 1_472
const small_bytes = 1
/** How long to wait for an ICMP "port unreachable". A kernel may refuse only one datagram a second. */
const wait_ms = 1_100

/**
 * Which packets from this host are lost on the way to a node's tasks on the ingress network. They take the route of a
 * published port, to a closed port of a task, whose kernel refuses those that arrive.
 */
export async function lostPackets(
  localAddress: string,
  tasks: ReadonlyArray<string>,
): Promise<"none" | "full" | "all"> {
  const arrives = (size: number): Promise<boolean> => isRefused(localAddress, tasks[0] ?? "", size)
  if (await arrives(full_bytes)) return "none"
  // Several tasks are probed, because a single one may just have exited, or have a firewall that drops datagrams.
  const prober = new Prober(tasks.map((host) => ({ host, port: taskProbePort, localAddress })))
  const isReachable = prober.mayBeReachable().then((answers) => answers || prober.mayBeReachable())
  if (await arrives(full_bytes)) return "none"
  if (await arrives(small_bytes)) return "full"
  return (await isReachable) ? "none" : "all"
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
