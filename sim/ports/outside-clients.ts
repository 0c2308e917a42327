import type { Instant } from "../../core/instant.ts"
import type { Attempt } from "../docker/engine/networks/sandbox.ts"
import { formatRequest } from "../docker/http/message.ts"
import { LoadBalancer, type VisitedWorld } from "./entry.ts"
import { causeOfFailure, type OnEnd } from "./exchange.ts"
import type { PortInput } from "./input.ts"
import { Load } from "./load.ts"
import { OutsideStream, type StreamListener } from "./stream.ts"

/** A request that got no response, or a status from 400 up. */
export interface FailedRequest {
  readonly attempt: Attempt
  /** The cause as in a `TrafficReport`, such as "ECONNREFUSED" or "HTTP 502". */
  readonly cause: string
  /** The start of its request line, by which an access log's lines about it are known. */
  readonly line: string
  readonly endedAt: Instant
}

/** The clients at a world's published ports. Only inputs change them, so a replay has them too. */
export class OutsideClients {
  readonly streams = new Map<number, OutsideStream>()
  readonly loads = new Map<number, Load>()
  /** The request of `fetch` or of steady traffic that has failed last. It has no effect on the run. */
  lastFailure: FailedRequest | undefined
  readonly #world: VisitedWorld
  readonly #balancer: LoadBalancer
  #last = 0

  constructor(world: VisitedWorld) {
    this.#world = world
    this.#balancer = new LoadBalancer(world)
  }

  get nextNumber(): number {
    return this.#last + 1
  }

  readonly noteResult: OnEnd = (result, attempt, { method, path }) => {
    const cause = causeOfFailure(result)
    if (attempt && cause)
      this.lastFailure = { attempt, cause, line: `${method} ${path} `, endedAt: this.#world.queue.now }
  }

  deliver(input: PortInput, listener: StreamListener | undefined): void {
    const { client } = input
    this.#last = Math.max(this.#last, client)
    switch (input.type) {
      case "port-connect":
        this.streams.set(client, this.#connect(input, listener))
        break
      case "port-send":
        this.streams.get(client)?.send(input.data)
        break
      case "port-request":
        this.streams.get(client)?.send(formatRequest({ ...input.request, headers: input.headers }))
        break
      case "port-traffic": {
        const request = { ...input.request, headers: input.headers }
        let turn = 0
        const connect = (own: StreamListener): OutsideStream => this.#connect(input, own, turn++)
        this.loads.set(client, new Load(this.#world.queue, connect, request, input.rate, this.noteResult))
        break
      }
      case "port-close":
        this.streams.get(client)?.close()
        this.streams.delete(client)
        this.loads.get(client)?.stop()
        this.loads.delete(client)
    }
  }

  #connect(
    input: Extract<PortInput, { readonly port: number }>,
    listener: StreamListener | undefined,
    turn?: number,
  ): OutsideStream {
    return new OutsideStream(this.#world.queue, input, this.#balancer.connect(input, turn), listener, input.timeout_ms)
  }
}
