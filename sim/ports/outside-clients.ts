import { formatRequest } from "../docker/http/message.ts"
import { LoadBalancer, type VisitedWorld } from "./entry.ts"
import type { PortInput } from "./input.ts"
import { Load } from "./load.ts"
import { OutsideStream, type StreamListener } from "./stream.ts"

/** The clients at a world's published ports. Only inputs change them, so a replay has them too. */
export class OutsideClients {
  readonly streams = new Map<number, OutsideStream>()
  readonly loads = new Map<number, Load>()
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
        this.loads.set(client, new Load(this.#world.queue, connect, request, input.rate))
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
    return new OutsideStream(this.#world.queue, this.#balancer.connect(input, turn), listener, input.timeout_ms)
  }
}
