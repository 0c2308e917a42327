import * as Result from "effect/Result"
import { wantedStack } from "../../../client/wanted-stack.ts"
import type { Answer } from "../../../core/errors.ts"
import type { Instant } from "../../../core/instant.ts"
import { limits } from "../../../core/limits.ts"
import { releasesOf } from "../../../nodes/manager/stacks/records.ts"
import type { Deployed } from "../../../nodes/protocol/release.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import { type Release, shopSpecs } from "./shop.ts"

/** One run of the deploy command. */
interface Client {
  readonly release: Release
  /** The last release that the client saw before its first attempt. */
  after?: number
  attempts: number
  retryAt: Instant
  outcome?: "committed" | "refused"
}

/** Clients that deploy while time passes, perhaps several at once. One that gets no answer tries the next manager. */
export class Deployer {
  /** The release whose deploy began last. */
  release: Release = { number: 0, database: 1, fails: false, isInvalid: false }
  readonly #clients: Array<Client> = []

  beginNext(changes: Partial<Release> = {}): void {
    this.begin({ ...this.release, number: this.release.number + 1, fails: false, isInvalid: false, ...changes })
  }

  begin(release: Release): void {
    this.release = release
    this.#clients.push({ release, attempts: this.#clients.length, retryAt: 0 })
  }

  /** Whether every client that deployed this release got a refusal. False if no client has deployed it. */
  wasRefused(number: number): boolean {
    const clients = this.#clients.filter(({ release }) => release.number === number)
    return clients.length > 0 && clients.every(({ outcome }) => outcome === "refused")
  }

  proceed(cluster: Cluster): void {
    for (const client of this.#clients) if (!client.outcome && cluster.now >= client.retryAt) attempt(cluster, client)
  }
}

function attempt(cluster: Cluster, client: Client): void {
  const store = cluster.world.bestStore()
  const managers = cluster.world.hosts.filter(({ manager }) => manager !== undefined)
  const host = managers[client.attempts++ % managers.length]
  if (store === undefined || host === undefined) return
  client.after ??= releasesOf(store, "shop").at(-1)?.Release.Number ?? 0
  // The client retries long before a manager gives up, so earlier attempts can still arrive.
  client.retryAt = cluster.now + limits.requestTimeout_ms / 10
  const answer = (given: Answer<unknown>): void => {
    if (Result.isFailure(given)) return
    // This is the answer to "stack.deploy".
    client.outcome ??= (given.success as Deployed).Refusals.length > 0 ? "refused" : "committed"
  }
  const request = { op: "stack.deploy", stack: wantedStack(shopSpecs(client.release)), after: client.after } as const
  cluster.apply({ type: "request", host: host.name, request }, { answer })
}
