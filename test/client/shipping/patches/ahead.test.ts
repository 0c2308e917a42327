import { describe, expect, it, vi } from "vitest"
import type { Engine, RequestOptions } from "../../../../client/engine-client.ts"
import { ResponseError } from "../../../../client/errors.ts"
import { BaseIndexes, likelyBases } from "../../../../client/shipping/patches/bases.ts"
import { linkMeter, measureLink } from "../../../../client/shipping/patches/link.ts"
import type { ShippedImage, ShippedLayer } from "../../../../core/model/shipped-image.ts"
import { type IndexRequest, patchFormat } from "../../../../nodes/protocol/patches.ts"
import type { KnownImages } from "../../../../nodes/protocol/shipping.ts"
import { eventually } from "../../../support/eventually.ts"

const managerWith = (post: (path: string, options: RequestOptions) => Promise<unknown>) => ({ post }) as Engine

describe("the link to a manager", () => {
  it.each([
    { link: "a LAN", mbits: 1_000, roundTrip_ms: 1, burst: 0, isFast: true, sent_max: 1.4e6 },
    { link: "a wireless LAN", mbits: 50, roundTrip_ms: 2, burst: 0, isFast: true, sent_max: 1.4e6 },
    { link: "a slow uplink nearby", mbits: 20, roundTrip_ms: 1, burst: 0, isFast: false, sent_max: 66e3 },
    { link: "a rate limit with a burst", mbits: 20, roundTrip_ms: 1, burst: 5e5, isFast: false, sent_max: 1.4e6 },
    { link: "a distant server", mbits: 1_000, roundTrip_ms: 40, burst: 0, isFast: false, sent_max: 0 },
  ])("$link counts as fast: $isFast", async ({ mbits, roundTrip_ms, burst, isFast, sent_max }) => {
    let sent = 0
    let requests = 0
    const manager = managerWith(async (_, { body }) => {
      sent += (body as Uint8Array).length
      requests++
    })
    const now = () => requests * roundTrip_ms + (8 * Math.max(0, sent - burst)) / (1_000 * mbits)
    expect(await measureLink(manager, new AbortController().signal, now)).toBe(isFast)
    expect(sent).toBeLessThanOrEqual(sent_max)
  })

  it("is measured once, and a manager before 0.10.0 gets patches as before", async () => {
    const post = vi.fn(() => Promise.reject(new ResponseError(404, "page not found")))
    const { isFast } = linkMeter(managerWith(post))
    expect([await isFast(), await isFast()]).toEqual([false, false])
    expect(post).toHaveBeenCalledOnce()
  })

  it("is not waited for once the deploy has ended", async () => {
    const signals: Array<AbortSignal | undefined> = []
    const link = linkMeter(
      managerWith((_, { signal }) => {
        signals.push(signal)
        return new Promise((_, reject) => signal?.addEventListener("abort", reject))
      }),
    )
    const measured = link.isFast()
    link.close()
    expect(signals.map((signal) => signal?.aborted)).toEqual([true])
    expect(await measured).toBe(false)
  })
})

const layer = (Digest: string): ShippedLayer => ({ Digest, Size: 2e6, Chunks: ["a", "b"], Fingerprint: "" })
const image = (digests: string): ShippedImage => ({
  Name: `shop/web:${digests}`,
  Fingerprint: "",
  Config: layer("config"),
  Layers: digests.split(" ").map(layer),
})
const knowing = (...images: Array<string>): KnownImages => ({
  Images: images.map(image),
  Layers: [],
  PatchFormat: patchFormat,
})
const digestsOf = ({ Layers }: IndexRequest): string => Layers.map(({ Digest }) => Digest).join(" ")

it.each([
  { images: [], likely: [] },
  { images: ["os modules app"], likely: ["app"] },
  { images: ["os modules app2", "os modules app"], likely: ["app2"] },
  { images: ["os modules2 app2", "os modules app"], likely: ["app2", "modules2"] },
])("after the images $images, a build probably replaces $likely", ({ images, likely }) => {
  expect(likelyBases(knowing(...images)).map(digestsOf)).toEqual(likely)
})

describe.concurrent("while an image is built", () => {
  /** `fates`: what becomes of the first requests for an index. The others succeed. */
  function startBuild(fates: Array<"fails" | "hangs" | "succeeds"> = [], isFast = false) {
    const requests: Array<string> = []
    const manager = managerWith(async (path, { body, signal }) => {
      if (path.endsWith("/find")) return knowing("os modules2 app2", "os modules app")
      requests.push(digestsOf(body as IndexRequest))
      const fate = fates.shift()
      if (fate === "hangs") await new Promise((_, reject) => signal?.addEventListener("abort", reject))
      if (fate === "fails") return { error: "the manager lacks a chunk" }
      return { indexes: (body as IndexRequest).Layers.map(({ Digest }) => `files of ${Digest}`) }
    })
    const indexes = new BaseIndexes(manager)
    const isLinkFast = vi.fn(async () => isFast)
    let end = (): void => {}
    const built = indexes.during(new Promise<void>((resolve) => (end = resolve)), ["shop/web"], isLinkFast)
    const ship = async (digests: string, signal = new AbortController().signal) => {
      end()
      await built
      return indexes.of({ Image: "", Layers: image(digests).Layers }, signal)
    }
    const untilRequested = (count: number) => eventually("the manager is asked", () => requests.length === count)
    return { requests, isLinkFast, ship, untilRequested }
  }

  it("the manager lists the likely bases, and afterwards only the others", async () => {
    const { requests, ship, untilRequested } = startBuild()
    await untilRequested(2)
    expect(await ship("os modules2 app2")).toEqual(["files of os", "files of modules2", "files of app2"])
    expect(requests).toEqual(["app2", "modules2", "os"])
  })

  it("a listing that has failed is requested again", async () => {
    const { requests, ship, untilRequested } = startBuild(["fails"])
    await untilRequested(2)
    expect(await ship("app2")).toEqual(["files of app2"])
    expect(requests).toEqual(["app2", "modules2", "app2"])
  })

  it("the upload does not wait for the listing of a layer that has not changed", async () => {
    const { ship, untilRequested } = startBuild(["succeeds", "hangs"])
    await untilRequested(2)
    expect(await ship("app2")).toEqual(["files of app2"])
  })

  it("Ctrl-C ends the wait for a listing that hangs", async () => {
    const { ship, untilRequested } = startBuild(["hangs", "hangs"])
    await untilRequested(1)
    const interrupt = new AbortController()
    const shipping = ship("app2", interrupt.signal)
    setImmediate(() => interrupt.abort())
    await expect(shipping).rejects.toThrow("aborted")
  })

  it("nothing is listed over a fast link", async () => {
    const { requests, isLinkFast } = startBuild([], true)
    await eventually("the link is measured", () => isLinkFast.mock.calls.length > 0)
    await new Promise(setImmediate)
    expect(requests).toEqual([])
  })
})
