import * as Result from "effect/Result"
import { limits } from "../../core/limits.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import type { Applied } from "../../core/store/change.ts"
import type { EngineCommand, EngineEvent } from "../engine/engine.ts"
import type { Manager } from "../manager/manager.ts"
import type { Envelope } from "../protocol/envelope.ts"
import type { Peer } from "../protocol/peer.ts"
import type { UploadQuery, UploadStatus } from "../protocol/shipping.ts"
import { Fetcher } from "../shipping/fetcher.ts"
import type { Done, ShippingContext } from "../shipping/host.ts"
import { type ImageLoader, startLoader } from "../shipping/image-loader.ts"
import { ImageServer } from "../shipping/image-server.ts"
import { type ImageSweeper, startSweeper } from "../shipping/image-sweeper.ts"
import type { OwnManager } from "../shipping/load.ts"
import type { ControlClient } from "./control-client.ts"
import { noManager } from "./errors.ts"
import type { Identity } from "./identity.ts"
import type { Platform } from "./platform.ts"

interface LocalNode {
  readonly identity: Identity | undefined
  readonly agent: { readonly manager: string | undefined } | undefined
  readonly engineEvent: (event: EngineEvent) => void
}

/** Connects a node's manager and agent with the code for shipped images. */
export class NodeShipping {
  readonly #platform: Platform
  readonly #node: LocalNode
  #server: ImageServer | undefined
  #loader: ImageLoader | undefined
  #sweeper: ImageSweeper | undefined
  #setWipeAlarm: ReturnType<Platform["alarm"]> | undefined

  constructor(platform: Platform, node: LocalNode) {
    this.#platform = platform
    this.#node = node
  }

  get #context(): ShippingContext {
    const { shipping, now, alarm, links } = this.#platform
    return { ...shipping, now, alarm, send: (to, envelope) => links.send(to, envelope) }
  }

  /**
   * Deletes the chunks of shipped images, which a worker does not need. A former manager first waits a while for a
   * promotion, because after a restore or a forced new cluster it may have the only copies.
   */
  runsAsWorker({ wasManager }: Identity): void {
    const { alarm, now, disk } = this.#context
    if (!wasManager) disk.wipe()
    else if (this.#setWipeAlarm === undefined) {
      this.#setWipeAlarm = alarm(() => disk.wipe())
      this.#setWipeAlarm(now() + limits.uploadKept_ms)
    }
  }

  #cancelWipe(): void {
    this.#setWipeAlarm?.(undefined)
    this.#setWipeAlarm = undefined
  }

  managerStarted(manager: Manager, member: number, client: ControlClient): void {
    this.#cancelWipe()
    this.#server = new ImageServer(this.#context, {
      member,
      store: () => manager.store,
      readsLocally: () => manager.isMember && !manager.status().diskRefuses && manager.store.count("clusters") > 0,
      isManager: (peer) => manager.isManager(peer),
      request: (request, done) => client.request(request, done),
    })
    this.#server.replica.wake()
  }

  applied(changes: ReadonlyArray<Applied>): void {
    this.#server?.applied(changes)
  }

  managerStopped(how: { readonly halted: boolean }): void {
    this.#server?.stop(how)
    this.#server = undefined
  }

  /** Starts the sweeper if the engine has shipped images. A node without any needs no sweeper until it pulls one. */
  agentStarted(): void {
    this.#platform.shipping.images.shipped((found) => {
      if (Result.isFailure(found) || found.success.length > 0) this.#startSweeper()
    })
  }

  #startSweeper(): void {
    const { identity, agent } = this.#node
    if (identity && agent) this.#sweeper ??= startSweeper(this.#context, identity.nodeId, () => this.#managers())
  }

  agentStopped(): void {
    this.#sweeper?.stop()
    this.#sweeper = undefined
    this.#cancelWipe()
    this.#loader?.stop()
    this.#loader = undefined
  }

  /** Passes an agent's command to the engine, unless it is the pull of a shipped image. */
  engine(number: number, command: EngineCommand): void {
    if (command.op === "pull-stop") this.#loader?.abandon(command.command)
    if (command.op !== "pull" || !isShipped(command.image)) {
      this.#platform.engine(number, command)
      return
    }

    this.#startSweeper()
    this.#sweeper?.pulling(command.image)
    this.#loader ??= startLoader(
      this.#context,
      () => this.#managers(),
      () => this.#ownManager(),
      (stage) => this.#sweeper?.staging(stage),
    )
    this.#loader.pull(number, command.image, command.reload ?? false, (answer) =>
      this.#node.engineEvent(
        Result.isSuccess(answer)
          ? { type: "done", command: number, reply: { op: "pull" } }
          : { type: "failed", command: number, error: answer.failure.message },
      ),
    )
  }

  receive(from: Peer, envelope: Extract<Envelope, { readonly kind: "fetch" | "fetched" }>): void {
    if (envelope.kind === "fetch") this.#server?.serve(from, envelope.request)
    else {
      const fetchers = [this.#loader, this.#sweeper, this.#server?.replica].flatMap((part) => part?.fetcher ?? [])
      Fetcher.deliver(fetchers, from.id, envelope.answer)
    }
  }

  status(query: UploadQuery, done: Done<UploadStatus>): void {
    if (this.#server) this.#server.status(query, done)
    else done(Result.fail(noManager))
  }

  get(image: string, hash: string, done: Done<Uint8Array | null>): void {
    if (this.#server) this.#server.get(image, hash, done)
    else done(Result.fail(noManager))
  }

  put(image: string, hash: string, packed: Uint8Array, done: Done<null>): void {
    if (this.#server) this.#server.put(image, hash, packed, done)
    else done(Result.fail(noManager))
  }

  #ownManager(): OwnManager | undefined {
    const { identity } = this.#node
    return identity && this.#server && { nodeId: identity.nodeId, server: this.#server }
  }

  /** The managers to fetch from, best first: the node's own needs no network, and the leader is known to be up. */
  #managers(): ReadonlyArray<string> {
    const { identity, agent } = this.#node
    const all = (identity?.managers ?? []).map(({ nodeId }) => nodeId)
    return [...new Set([this.#server && identity?.nodeId, agent?.manager, ...all])].filter((id) => id !== undefined)
  }
}
