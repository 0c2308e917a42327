import * as Result from "effect/Result"
import type { Handler } from "../../client/connection/request.ts"
import { CliError } from "../../client/errors.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import type { HttpResult } from "../../sim/ports/exchange.ts"
import { leaderOf } from "../cluster/narration.ts"
import type { Question } from "../dashboard/effects.ts"
import type { Facts } from "../dashboard/facts.ts"
import { poll_ms, RemoteStage } from "./remote-stage.ts"
import type { Scene } from "./scene.ts"

/** What only a real cluster needs. It is loaded when one is shown. */
interface RealCluster {
  readonly facts: (status: ClusterStatus) => Facts
  readonly guard: (handler: Handler) => Handler
}

/** A cluster that runs elsewhere. This page's server passes requests on to its API. */
export class RemoteCluster {
  readonly #token: string
  readonly #real: RealCluster | undefined
  readonly #stage = new RemoteStage()
  #status: ClusterStatus
  #scene: Scene

  private constructor(token: string, status: ClusterStatus, real: RealCluster | undefined) {
    this.#token = token
    this.#real = real
    this.#status = status
    this.#scene = this.#sceneOf(status)
  }

  /**
   * Connects once a manager answers, and calls `onOutage` until then. `confirm` is asked before each request that would
   * change a real cluster.
   */
  static async connect(
    token: string,
    confirm: (question: Question) => Promise<boolean>,
    onOutage: (why: string) => void,
  ): Promise<RemoteCluster> {
    const status = await firstStatus(handlerOf(token), onOutage)
    if (status.simulation) return new RemoteCluster(token, status, undefined)
    const { dashboardFacts } = await import("../dashboard/facts.ts")
    const { guarded } = await import("../dashboard/guard.ts")
    return new RemoteCluster(token, status, { facts: dashboardFacts, guard: (handler) => guarded(handler, confirm) })
  }

  #sceneOf(status: ClusterStatus): Scene {
    return { ...this.#stage.next(status), ...(this.#real && { facts: this.#real.facts(status) }) }
  }

  get now(): number {
    return this.#status.now
  }

  get leader(): string | undefined {
    return leaderOf(this.#status.managers)?.name
  }

  async refresh(): Promise<ClusterStatus> {
    this.#status = await statusOf(handlerOf(this.#token))
    this.#scene = this.#sceneOf(this.#status)
    return this.#status
  }

  scene(): Scene {
    return this.#scene
  }

  /** Only the host that was asked for is reached. */
  async handler(name: string): Promise<Handler | undefined> {
    return name === "" ? handlerOf(this.#token) : undefined
  }

  /** The handler for the requests of one command. */
  guarded(handler: Handler): Handler {
    return this.#real?.guard(handler) ?? handler
  }

  engine(): undefined {}

  /** A browser cannot hijack an HTTP connection. */
  async hijack(): Promise<never> {
    throw new CliError("this terminal cannot attach to containers: use --detach, or docker on your machine")
  }

  /** The ports of a cluster elsewhere are not reached from here. */
  async visit(): Promise<HttpResult> {
    return Result.fail("ECONNREFUSED")
  }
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

/** The page's server is there, but has no status from a manager. */
class Outage extends Error {}

/** The present status, or else the last one that the page's server has seen. Without either, it keeps asking. */
async function firstStatus(handler: Handler, onOutage: (why: string) => void): Promise<ClusterStatus> {
  for (;;) {
    try {
      return await statusOf(handler).catch((error: Error) =>
        statusOf(handler, "/last-status").catch(() => Promise.reject(error)),
      )
    } catch (error) {
      if (!(error instanceof Outage)) throw error
      onOutage(error.message)
      await new Promise((resolve) => setTimeout(resolve, poll_ms))
    }
  }
}

async function statusOf(handler: Handler, path = "/drydock/status?said=1&usage=1"): Promise<ClusterStatus> {
  const response = await handler(new Request(path)).catch(() => {
    throw new Error("drydock watch --web is not running any more")
  })
  if (!response.ok) {
    const { message } = Object(await response.json().catch(() => undefined))
    const Failure = response.status >= 500 ? Outage : Error
    throw new Failure(typeof message === "string" ? message : `the server answered with status ${response.status}`)
  }
  return (await response.json()) as ClusterStatus
}
