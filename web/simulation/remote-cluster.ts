import type { Handler } from "../../client/request.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { leaderOf } from "../cluster/narration.ts"
import { RemoteStage } from "./remote-stage.ts"
import type { Scene } from "./scene.ts"

/** A cluster that runs elsewhere. This page's server passes requests on to its API. */
export class RemoteCluster {
  readonly #token: string
  readonly #stage = new RemoteStage()
  #status: ClusterStatus
  #scene: Scene

  private constructor(token: string, status: ClusterStatus) {
    this.#token = token
    this.#status = status
    this.#scene = this.#stage.next(status)
  }

  static async connect(token: string): Promise<RemoteCluster> {
    return new RemoteCluster(token, await statusOf(handlerOf(token)))
  }

  get now(): number {
    return this.#status.now
  }

  get leader(): string | undefined {
    return leaderOf(this.#status.managers)?.name
  }

  async refresh(): Promise<ClusterStatus> {
    this.#status = await statusOf(handlerOf(this.#token))
    this.#scene = this.#stage.next(this.#status)
    return this.#status
  }

  scene(): Scene {
    return this.#scene
  }

  /** Only the host that was asked for is reached. */
  async handler(name: string): Promise<Handler | undefined> {
    return name === "" ? handlerOf(this.#token) : undefined
  }

  engine(): undefined {}

  /** The ports of a cluster elsewhere are not reached from here. */
  async visit(): Promise<undefined> {}
}

const handlerOf =
  (token: string): Handler =>
  async (request) => {
    const { pathname, search } = new URL(request.url)
    const headers = new Headers(request.headers)
    headers.set("X-Drydock-Token", token)
    const body = request.method === "GET" ? undefined : await request.arrayBuffer()
    const target = `/api${pathname}${search}`
    return fetch(target, { method: request.method, headers, signal: request.signal, ...(body?.byteLength && { body }) })
  }

async function statusOf(handler: Handler): Promise<ClusterStatus> {
  const response = await handler(new Request("/drydock/status?said=1"))
  if (!response.ok) throw new Error(`the cluster answers ${response.status}`)
  return (await response.json()) as ClusterStatus
}
