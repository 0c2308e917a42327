import { gzipSync } from "node:zlib"
import { onTestFinished } from "vitest"
import { httpEngine } from "../../../client/connection/http.ts"
import type { Engine } from "../../../client/engine-client.ts"
import { type ShipOptions, type Shipped, shipFiles, shipImage } from "../../../client/shipping/ship.ts"
import { joined, tarEntries } from "../../../client/shipping/tar-stream.ts"
import { progressOf } from "../../../client/stream.ts"
import { file } from "../../../core/files/entry.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { ShippedImage } from "../../../core/model/shipped-image.ts"
import { namespaceLabel } from "../../../core/model/stack.ts"
import { filePieces, pack } from "../../../core/tar/tar.ts"
import type { Deployed, ReleaseOptions } from "../../../nodes/protocol/release.ts"
import { hashOf } from "../../../nodes/shipping/chunk-store.ts"
import { AsyncCluster } from "../../../sim/async/index.ts"
import type { Host } from "../../../sim/world/host.ts"

/** Text that fills so many different chunks. */
export const filler = (chunks: number): string =>
  Array.from({ length: chunks }, (_, at) => String(at).padEnd(2 ** 20, "x")).join("")

export const webSpec = (Image: string, node = "worker1"): ServiceSpec => ({
  Name: "shop_web",
  Labels: { [namespaceLabel]: "shop" },
  TaskTemplate: { ContainerSpec: { Image }, Placement: { Constraints: [`node.hostname==${node}`] } },
})

/** A cluster, and a laptop that builds the stack "shop" for it. */
export class Shipper {
  readonly cluster: AsyncCluster

  constructor(managers = 3, workers = 1) {
    this.cluster = new AsyncCluster({ seed: "shipping", managers, workers })
    this.cluster.addHost("laptop")
    onTestFinished(() => this.cluster.close())
  }

  client(host: string): Engine {
    return httpEngine(this.cluster.url(host), "test")
  }

  host(name: string): Host {
    const host = this.cluster.world.host(name)
    if (host === undefined) throw new Error(`there is no host ${name}`)
    return host
  }

  /** Builds the image "web": a base of two chunks, and a page. With a time, the cache is not used. */
  build(page: string, time = 0): Promise<void> {
    const body = pack([
      ["Dockerfile", file("FROM nginx:alpine\nCOPY base /base\nCOPY page /page\n")],
      ["base", file(filler(1))],
      ["page", file(page, { time })],
    ])
    return this.cluster.call(async () => {
      const request = {
        method: "POST",
        query: { t: "web", nocache: time > 0 },
        body,
        signal: new AbortController().signal,
      } as const
      for await (const _ of progressOf(this.client("laptop").stream("/build", request)));
    })
  }

  ship(more: Partial<ShipOptions> = {}): Promise<Shipped> {
    return this.cluster.call(() => shipImage(this.client("laptop"), "web", this.#options(more)))
  }

  /** Ships "web" as containerd's store saves it, with the gzip file that `compress` makes of each layer. */
  shipCompressed(more: Partial<ShipOptions> = {}, compress: (tar: Buffer) => Buffer = gzipSync): Promise<Shipped> {
    const laptop = this.client("laptop")
    const stream: Engine["stream"] = async function* (path, options) {
      for await (const { name, read } of tarEntries(laptop.stream(path, options))) {
        const content = await joined(read())
        const blob = content.includes(0) && compress(content)
        yield* blob ? filePieces(`blobs/sha256/${hashOf(blob)}`, [blob]) : filePieces(name, [content])
      }
    }
    return this.cluster.call(() => shipImage({ ...laptop, stream }, "web", this.#options(more)))
  }

  recorded({ image }: Pick<Shipped, "image">): ShippedImage {
    const record = this.cluster.world.bestStore()?.get("images", image)
    if (record === undefined) throw new Error(`there is no record of ${image}`)
    return record.Image
  }

  shipFiles(text: string, more: Partial<ShipOptions> = {}, time = 0): Promise<Shipped> {
    const tar = pack([["file", file(text, { time })]])
    return this.cluster.call(() => shipFiles(tar, this.#options({ name: "files", ...more })))
  }

  release(spec: ServiceSpec, options: ReleaseOptions = {}): Deployed {
    const stack = { Name: "shop", Networks: [], ExternalNetworks: [], Secrets: [], Configs: [], Services: [spec] }
    return this.cluster.request({ op: "stack.deploy", stack, ...options })
  }

  async deploy(page: string): Promise<Shipped> {
    await this.build(page)
    const shipped = await this.ship()
    this.release(webSpec(shipped.image))
    await this.cluster.untilConverged()
    return shipped
  }

  /** Read in the running container. */
  async page(): Promise<string> {
    await this.cluster.untilConverged()
    return this.cluster.exec(this.cluster.running("shop_web")[0], "cat /page").stdout
  }

  #options(more: Partial<ShipOptions>): ShipOptions {
    return { manager: this.client("manager1"), stack: "shop", name: "web", ...more }
  }
}
