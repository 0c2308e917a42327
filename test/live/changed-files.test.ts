import { randomBytes } from "node:crypto"
import { mkdirSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { gzipSync } from "node:zlib"
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest"
import { inspectSwarm } from "../../client/api/index.ts"
import { httpEngine } from "../../client/connection/http.ts"
import type { Engine, RequestOptions } from "../../client/engine-client.ts"
import { measureLink } from "../../client/shipping/patches/link.ts"
import { type ShipOptions, type Shipped, shipFiles, shipImage } from "../../client/shipping/ship.ts"
import { joined } from "../../client/shipping/tar-stream.ts"
import { file } from "../../core/files/entry.ts"
import { limits } from "../../core/limits.ts"
import { isChunkHash } from "../../core/model/shipped-image.ts"
import { fileHeader, filePieces, pack } from "../../core/tar/tar.ts"
import { reportUnexpectedTo } from "../../core/unexpected.ts"
import { EngineLoad } from "../../nodes/daemon/shipping/engine-images.ts"
import { hashOf } from "../../nodes/shipping/chunk-store.ts"
import { archiveEnd, blobPath } from "../../nodes/shipping/load-archive.ts"
import { type CountingProxy, startCountingProxy } from "../../testbed/counting-proxy.ts"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { eventually } from "../support/eventually.ts"
import { mustBeBuilt } from "../support/processes.ts"

const stores = ["classic", "containerd"] as const
type Store = (typeof stores)[number]

let fleet: Fleet
let link: CountingProxy
let names = 0

const manager = (): Engine => httpEngine(`unix://${link.socketPath}`, "test")
const engineWith = (store: Store): Dockerd => fleet.engines[stores.indexOf(store)] ?? expect.unreachable()

const chunkFiles = (): ReadonlyArray<string> =>
  fleet.cluster.nodes.flatMap(({ dataDir }) => {
    const folder = join(dataDir, "shipped")
    return readdirSync(folder)
      .filter(isChunkHash)
      .map((hash) => join(folder, hash))
  })

/** `uploaded` is counted at the socket. */
async function ship(
  store: Store,
  name: string,
  more: Partial<ShipOptions> = {},
): Promise<Shipped & { uploaded: number }> {
  const before = link.bytesUp()
  const engine = httpEngine(`unix://${engineWith(store).socketPath}`, "test")
  const shipped = await shipImage(engine, name, { manager: manager(), stack: "shop", name, usesThreads: true, ...more })
  return { ...shipped, uploaded: link.bytesUp() - before }
}

/** An image with 4 MB of files in one layer. */
class App {
  readonly name = `app${++names}`
  readonly files = new Map(Array.from({ length: 40 }, (_, at) => [`file${10 + at}`, randomBytes(100_000)]))
  readonly #store: Store

  constructor(store: Store) {
    this.#store = store
  }

  static async shipped(store: Store): Promise<App> {
    const app = new App(store)
    await app.build()
    expect((await app.ship()).uploaded).toBeGreaterThan(4e6)
    return app
  }

  /** Replaces the first file, which shifts all others. */
  change(bytes = 1_000, steps = ""): Promise<void> {
    this.files.set("file10", randomBytes(bytes))
    return this.build(steps)
  }

  /** From a fresh clone, unless the files keep their times. */
  async build(steps = "", keepsTimes = false): Promise<void> {
    const { folder, docker } = engineWith(this.#store)
    const context = join(folder, `clone${++names}`)
    mkdirSync(join(context, "app"), { recursive: true })
    for (const [name, content] of this.files) writeFileSync(join(context, "app", name), content)
    if (keepsTimes) for (const name of this.files.keys()) utimesSync(join(context, "app", name), 1e9, 1e9)
    writeFileSync(join(context, "Dockerfile"), `FROM busybox\n${steps}\nCOPY app /app\nCMD ["sleep", "1d"]\n`)
    await docker("build", "-q", "--no-cache", "-t", this.name, context)
  }

  ship(more: Partial<ShipOptions> = {}): ReturnType<typeof ship> {
    return ship(this.#store, this.name, more)
  }

  async expectToRun({ image: Image }: Shipped): Promise<void> {
    const TaskTemplate = { ContainerSpec: { Image, StopSignal: "SIGKILL" } }
    const Name = `web${++names}`
    await manager().post("/services/create", { body: { Name, Mode: { Global: {} }, TaskTemplate } })
    for (const { docker } of fleet.engines) {
      const container = () => docker("ps", "-q", "--filter", `label=com.docker.swarm.service.name=${Name}`)
      await eventually(`${Name} runs`, async () => (await container()) !== "")
      const sum = await docker("exec", await container(), "sh", "-c", "cat /app/* | sha256sum")
      expect(sum).toContain(hashOf(Buffer.concat([...this.files.values()])))
    }
    await manager().delete(`/services/${Name}`)
  }
}

/** Loads an image with one gzip layer into containerd's store. Its file may be left out. */
async function load(name: string, tar: Buffer, blob: Buffer, hasBlob = true): Promise<void> {
  const DiffID = `sha256:${hashOf(tar)}`
  const platform = { os: "linux", architecture: process.arch.replace("x64", "amd64") }
  const config = Buffer.from(
    JSON.stringify({ ...platform, config: { Cmd: [name] }, rootfs: { type: "layers", diff_ids: [DiffID] } }),
  )
  const partOf = (bytes: Buffer) => ({
    Digest: `sha256:${hashOf(bytes)}`,
    Size: bytes.length,
    Chunks: [],
    Fingerprint: "",
  })
  const Name = `docker.io/library/${name}:latest`

  const loading = new EngineLoad(engineWith("containerd"), Name)
  for (const bytes of hasBlob ? [config, blob] : [config])
    await loading.write([Buffer.concat(filePieces(blobPath(partOf(bytes)), [bytes]))])
  await loading.write([
    archiveEnd({ Name, Fingerprint: "", Config: partOf(config), Layers: [{ ...partOf(blob), DiffID }] }),
  ])
  await loading.end()
}

/** The file /page of a shipped image, once the node with this store has loaded it. */
async function pageIn(store: Store, { image: Image }: Shipped): Promise<string> {
  const { docker, folder } = engineWith(store)
  const TaskTemplate = { ContainerSpec: { Image }, RestartPolicy: { Condition: "none" } }
  await manager().post("/services/create", { body: { Name: `web${++names}`, Mode: { Global: {} }, TaskTemplate } })
  await eventually("the image is loaded", async () => {
    await docker("cp", `${await docker("create", "--pull", "never", Image)}:/page`, join(folder, "page"))
  })
  return readFileSync(join(folder, "page"), "utf8")
}

/** Options of an upload that is interrupted after so many chunks. */
function interruptedAfter(chunks: number): Partial<ShipOptions> {
  const interrupt = new AbortController()
  const puts: Array<Promise<void>> = []
  const put: Engine["put"] = async (path, options) => {
    if (puts.length < chunks) {
      puts.push(manager().put(path, options))
      return puts.at(-1)
    }
    await Promise.all(puts)
    interrupt.abort()
    interrupt.signal.throwIfAborted()
  }
  return { manager: { ...manager(), put }, signal: interrupt.signal }
}

/** Rejects as the request does, once the manager is back. */
async function killManagerDuring(path: string, body: RequestOptions["body"]): Promise<never> {
  const node = fleet.cluster.nodes[0] ?? expect.unreachable()
  const onOpen = () => node.signal("SIGKILL")
  try {
    await joined(manager().stream(path, { method: "POST", body, signal: new AbortController().signal, onOpen }))
    return expect.unreachable()
  } finally {
    await node.end("SIGKILL")
    node.start()
    await eventually("the manager is back", async () => void (await inspectSwarm(manager())))
  }
}

describe.skipIf(missingDockerd() !== undefined)("two managers, one with each image store", () => {
  beforeAll(async () => {
    mustBeBuilt()
    const engineFlagsAt = (index: number) => ["--feature", `containerd-snapshotter=${index === 1}`]
    fleet = await startFleet({ managers: 2, workers: 0, engineFlagsAt })
    link = await startCountingProxy(
      join(engineWith("classic").folder, "link.sock"),
      fleet.cluster.nodes[0]?.socketPath ?? "",
    )
  })
  afterAll(async () => {
    link?.close()
    await fleet?.end()
  })

  it.each(stores)("a build in the %s store uploads only its changed files, as its dry run says", async (store) => {
    const app = await App.shipped(store)
    await app.change()
    const planned = await app.ship({ dryRun: true })
    const second = await app.ship()
    expect(second).toMatchObject({ image: planned.image, bytesSent: planned.bytesSent })
    expect(second.uploaded).toBeLessThan(30_000)
    await app.expectToRun(second)

    const unchanged = { image: second.image, isUnchanged: true, bytesSent: 0 }
    expect(await app.ship()).toMatchObject(unchanged)
    await app.build()
    expect(await app.ship()).toMatchObject(unchanged)

    // The base is now a rebuilt layer, and has another place in its image.
    app.files.delete("file30")
    await app.change(5_000, "COPY Dockerfile /")
    const third = await app.ship()
    expect(third.uploaded).toBeLessThan(30_000)
    await app.expectToRun(third)
  })

  it.each(stores)(
    "a fast link gets the whole layer of the %s store, and another link later keeps that image",
    async (store) => {
      const [fast, slow] = [true, false].map((isFast) => ({ isLinkFast: async () => isFast }))
      const app = await App.shipped(store)
      for (const [now, later, bytes] of [
        [fast, slow, 1_000],
        [slow, fast, 5_000],
      ] as const) {
        await app.change(bytes)
        const otherwise = await app.ship({ ...later, dryRun: true })
        const shipped = await app.ship(now)
        expect([shipped.uploaded > 3.9e6, otherwise.bytesSent > 3.9e6]).toEqual([now === fast, later === fast])
        await app.expectToRun(shipped)

        const layersOf = (image: string) => engineWith(store).docker("inspect", "-f", "{{.RootFS.Layers}}", image)
        expect(await layersOf(shipped.image)).toBe(await layersOf(app.name))
        expect(await app.ship(later)).toMatchObject({ image: shipped.image, isUnchanged: true, bytesSent: 0 })
        await app.build()
        expect(await app.ship(later)).toMatchObject({ image: shipped.image, isUnchanged: true, bytesSent: 0 })
      }
    },
  )

  it("a manager takes every probe of its link", async () => {
    const before = link.bytesUp()
    // With a clock that stands, only an error could end the probes early.
    expect(await measureLink(manager(), new AbortController().signal, () => 0)).toBe(true)
    expect(link.bytesUp() - before).toBeGreaterThan(2 ** 20)
  })

  it.each(stores)(
    "a change that moves no other file in the %s store is one chunk, and needs no rebuild",
    async (store) => {
      const app = await App.shipped(store)
      const replace = async (name: string, bytes: number): Promise<void> => {
        app.files.set(name, randomBytes(bytes))
        await app.build("", true)
      }
      // The manager has a plain archive from here on.
      await replace("file10", 1_000)
      await app.ship()

      await replace("file10", 1_001)
      const planned = await app.ship({ dryRun: true })
      const before = link.requests.length
      const shipped = await app.ship()
      expect(shipped).toMatchObject({ image: planned.image, bytesSent: planned.bytesSent })
      expect(shipped.uploaded).toBeLessThan(1.1 * limits.chunkBytes)
      expect(link.requests.slice(before).filter(({ line }) => line.includes("/rebuild"))).toEqual([])
      await app.expectToRun(shipped)
      expect(await app.ship()).toMatchObject({ image: shipped.image, isUnchanged: true })
    },
  )

  it("project files upload only those that have changed", async () => {
    const photo = file(randomBytes(3e6).toString("latin1"))
    const shipWith = (page: string) =>
      shipFiles(
        pack([
          ["page", file(page)],
          ["photo", photo],
        ]),
        { manager: manager(), stack: "shop", name: "files" },
      )
    await shipWith("one")
    const second = await shipWith("two".repeat(500))
    expect(second.bytesSent).toBeLessThan(5_000)
    expect(await pageIn("classic", second)).toBe("two".repeat(500))
  })

  it("an interrupted patch resumes, and a rebuild is repeated when its manager is killed", async () => {
    const app = await App.shipped("containerd")
    await app.change(2.5 * 2 ** 20)
    await expect(app.ship(interruptedAfter(2))).rejects.toThrow("aborted")

    let rebuilds = 0
    const post: Engine["post"] = (path, options) =>
      path.endsWith("/rebuild") && ++rebuilds === 1
        ? killManagerDuring(path, options?.body)
        : manager().post(path, options)
    const resumed = await app.ship({ manager: { ...manager(), post } })
    expect(resumed.uploaded).toBeLessThan(1.1 * 2 ** 20)
    expect(rebuilds).toBe(2)
    await app.expectToRun(resumed)
  })

  it.each(["index", "rebuild"])("a layer is uploaded whole if its base is lost before the %s", async (job) => {
    await App.shipped("containerd")
    const others = chunkFiles()
    const app = await App.shipped("containerd")
    const base = chunkFiles().filter((path) => !others.includes(path))
    const post: Engine["post"] = (path, options) => {
      if (path.endsWith(job)) for (const chunk of base) rmSync(chunk)
      return manager().post(path, options)
    }
    const reasons: Array<string> = []
    const usual = reportUnexpectedTo((_, reason) => reasons.push(reason))
    onTestFinished(() => void reportUnexpectedTo(usual))

    await app.change()
    const shipped = await app.ship({ manager: { ...manager(), post } })
    expect(reasons).toEqual([expect.stringContaining("lacks chunk")])
    expect(shipped.uploaded).toBeGreaterThan(3.9e6)
    await app.expectToRun(shipped)
  })

  it("a gzip layer is uploaded whole if its plain archive is too large to store", async () => {
    const app = await App.shipped("containerd")
    const limit = vi.spyOn(limits, "layerBytes", "get").mockReturnValue(5e6)
    onTestFinished(() => limit.mockRestore())
    app.files.set("file10", Buffer.alloc(2e6))
    await app.build()
    expect((await app.ship()).uploaded).toBeGreaterThan(3.9e6)
  })

  // The classic store runs such an image, but cannot export it.
  it("an image is shipped although a folder in it states a size", async () => {
    const folder = fileHeader("folder/", 4_096)
    folder.write("5", 156)
    const checksum = folder.fill(" ", 148, 156).reduce((sum, byte) => sum + byte, 0)
    folder.write(`${checksum.toString(8).padStart(6, "0")}\0`, 148)
    const tar = Buffer.concat([folder, pack([["page", file("sized")]])])
    await load("sized", tar, gzipSync(tar))
    expect(await pageIn("classic", await ship("containerd", "sized"))).toBe("sized")
  })

  it("a layer without its blob is read from another image that has it, also to resume", async () => {
    const tar = pack([["page", file("shared")]])
    await load("lender", tar, gzipSync(tar))
    await load("borrower", tar, gzipSync(tar, { level: 0 }), false)
    await expect(ship("containerd", "borrower", interruptedAfter(0))).rejects.toThrow("aborted")
    expect(await pageIn("classic", await ship("containerd", "borrower"))).toBe("shared")
  })

  it("with autolock, a patch and its layer are stored encrypted", async () => {
    const { Version, Spec } = await inspectSwarm(manager())
    const body = { ...Spec, EncryptionConfig: { AutoLockManagers: true } }
    await manager().post("/swarm/update", { query: { version: Version.Index }, body })
    const app = await App.shipped("containerd")
    const unencrypted = () => chunkFiles().filter((path) => readFileSync(path)[0] === 0x1f)
    await eventually("all chunks are encrypted", () => unencrypted().length === 0)

    await app.change()
    const shipped = await app.ship()
    expect(shipped.uploaded).toBeLessThan(30_000)
    expect(unencrypted()).toEqual([])
    await app.expectToRun(shipped)
  })
})
