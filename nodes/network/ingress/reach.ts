import type { Duplex } from "node:stream"
import { reportConnectionError } from "../connection-errors.ts"
import { dial, type TaskAddress } from "./dial.ts"
import type { IngressLimits } from "./limits.ts"
import type { IngressTarget } from "./routes.ts"
import { accepted, headerOf, type Tunnel } from "./tunnel.ts"

/** What a node provides for connecting to tasks. */
export interface TaskDialer {
  readonly nodeId: string
  /** Where this host reaches the container of a task of its own; undefined while it does not run. */
  readonly addressOf: (taskId: string) => TaskAddress | undefined
  readonly tunnel: Tunnel
  readonly limits: IngressLimits
  /** Called when a client is turned away, because its port has reached its limit. */
  readonly full?: () => void
}

/** Connects to the first reachable target, if any. `wanted` returns false once the client has left. */
export async function reachFirst(
  reach: TaskDialer,
  protocol: "tcp" | "udp",
  targets: ReadonlyArray<IngressTarget>,
  wanted: () => boolean,
): Promise<{ readonly stream: Duplex; readonly target: IngressTarget } | undefined> {
  for (const target of targets) {
    if (!wanted()) return undefined
    const stream = await reachOne(reach, protocol, target)
    if (stream !== undefined) return { stream, target }
  }
  return undefined
}

function reachOne(reach: TaskDialer, protocol: "tcp" | "udp", target: IngressTarget): Promise<Duplex | undefined> {
  return new Promise((resolve) => {
    let stream: Duplex | undefined
    const settle = (reached: boolean): void => {
      clearTimeout(late)
      stream?.off("error", failed)
      stream?.off("close", failed)
      if (reached) resolve(stream)
      else {
        stream?.on("error", reportConnectionError)
        stream?.destroy()
        resolve(undefined)
      }
    }
    const failed = (): void => settle(false)
    const late = setTimeout(failed, reach.limits.dial_ms)

    if (target.nodeId === reach.nodeId) {
      const address = reach.addressOf(target.taskId)
      if (address === undefined) return failed()
      stream = dial(protocol, { host: address, port: target.port, limits: reach.limits }, () => settle(true))
    } else {
      stream = reach.tunnel.open(target.nodeId, headerOf(protocol, target))
      awaitAcceptance(stream, settle)
    }
    stream.once("error", failed)
    stream.once("close", failed)
  })
}

/** Waits for the first byte, which reports whether the other end has reached the container. */
function awaitAcceptance(stream: Duplex, settle: (reached: boolean) => void): void {
  const readable = (): void => {
    const first: Buffer | null = stream.read(1)
    if (first === null) return
    stream.off("readable", readable)
    settle(first[0] === accepted)
  }
  stream.on("readable", readable)
}
