import { createSocket, type RemoteInfo, type Socket } from "node:dgram"
import type { Duplex } from "node:stream"
import { reportUnless } from "../../../core/unexpected.ts"
import { reportConnectionError } from "../connection-errors.ts"
import type { Balancer } from "./balancer.ts"
import { Frames, frame } from "./datagram-frames.ts"
import type { PublishedPort } from "./published-port.ts"
import { reachFirst, type TaskDialer } from "./reach.ts"
import type { IngressTarget } from "./routes.ts"

/** One client's datagrams and the task that they go to. */
interface Flow {
  readonly client: RemoteInfo
  /** The datagrams that arrived before the task was reached. */
  early: Array<Buffer>
  bytes: number
  stream: Duplex | undefined
  target: IngressTarget | undefined
  last: number
}

/**
 * A published UDP port of this node: a client keeps its task until it has been silent for a while, or the task is gone.
 */
export class UdpPort implements PublishedPort {
  readonly #reach: TaskDialer
  readonly #balancer: Balancer
  readonly #flows = new Map<string, Flow>()
  /** The timer that expires idle flows. It runs only while there are flows. */
  #timer: NodeJS.Timeout | undefined
  #socket: Socket | undefined

  constructor(reach: TaskDialer, balancer: Balancer) {
    this.#reach = reach
    this.#balancer = balancer
  }

  get count(): number {
    return this.#flows.size
  }

  listen(host: string, port: number, listening: () => void, failed: (error: Error) => void): void {
    const socket = createSocket({ type: host.includes(":") ? "udp6" : "udp4" })
    this.#socket = socket
    socket.on("message", (message, client) => this.#received(message, client))
    socket.on("error", failed)
    socket.bind(port, host, listening)
  }

  close(): void {
    clearInterval(this.#timer)
    for (const key of [...this.#flows.keys()]) this.#end(key)
    try {
      this.#socket?.close()
    } catch (error) {
      // Closing fails if the socket was never bound.
      reportUnless("cannot close a UDP port", error, "ERR_SOCKET_DGRAM_NOT_RUNNING")
    }
  }

  #received(message: Buffer, client: RemoteInfo): void {
    const key = `${client.address} ${client.port}`
    let flow = this.#flows.get(key)
    if (flow?.target !== undefined && !this.#balancer.has(flow.target)) {
      this.#end(key)
      flow = undefined
    }
    if (flow === undefined) {
      if (this.#flows.size >= this.#reach.limits.connections) {
        this.#reach.full?.()
        return
      }
      flow = { client, early: [], bytes: 0, stream: undefined, target: undefined, last: 0 }
      this.#flows.set(key, flow)
      this.#timer ??= setInterval(() => this.#expire(), Math.max(this.#reach.limits.flow_ms / 4, 10)).unref()
      void this.#open(key, flow)
    }
    flow.last = performance.now()
    this.#send(flow, message)
  }

  #send(flow: Flow, message: Buffer): void {
    const waiting = flow.stream === undefined ? flow.bytes : flow.stream.writableLength
    if (waiting + message.length > this.#reach.limits.datagrams_bytes) return
    if (flow.stream !== undefined) flow.stream.write(frame(message))
    else {
      flow.early.push(message)
      flow.bytes += message.length
    }
  }

  async #open(key: string, flow: Flow): Promise<void> {
    const wanted = (): boolean => this.#flows.get(key) === flow
    const reached = await reachFirst(this.#reach, "udp", this.#balancer.order(), wanted)
    if (reached === undefined || !wanted()) {
      reached?.stream.on("error", reportConnectionError).destroy()
      if (wanted()) this.#flows.delete(key)
      return
    }
    const { stream, target } = reached
    const frames = new Frames()
    stream.on("data", (chunk: Buffer) => {
      flow.last = performance.now()
      for (const message of frames.take(chunk)) this.#socket?.send(message, flow.client.port, flow.client.address)
    })
    stream.on("error", reportConnectionError)
    stream.once("close", () => wanted() && this.#flows.delete(key))
    flow.target = target
    flow.stream = stream
    for (const message of flow.early) stream.write(frame(message))
    flow.early = []
  }

  #expire(): void {
    const before = performance.now() - this.#reach.limits.flow_ms
    for (const [key, flow] of this.#flows) if (flow.last < before) this.#end(key)
    if (this.#flows.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #end(key: string): void {
    this.#flows.get(key)?.stream?.destroy()
    this.#flows.delete(key)
  }
}
