import { spawn, spawnSync } from "node:child_process"
import { randomBytes } from "node:crypto"
import { once } from "node:events"
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { connect, createServer } from "node:net"
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { gzipSync } from "node:zlib"
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { inspectSwarm } from "../../client/api/index.ts"
import { findShippedImages } from "../../client/api/shipping.ts"
import { httpEngine } from "../../client/connection/http.ts"
import type { Engine } from "../../client/engine-client.ts"
import { ConnectionError } from "../../client/errors.ts"
import { describeCompressedLayer } from "../../client/shipping/describe.ts"
import { importImage } from "../../client/shipping/import.ts"
import { readImage } from "../../client/shipping/local-image.ts"
import { type Shipped, shipImage } from "../../client/shipping/ship.ts"
import { filesImage } from "../../client/shipping/source.ts"
import { joined } from "../../client/shipping/tar-stream.ts"
import { file } from "../../core/files/entry.ts"
import { repositoryOf } from "../../core/image-name.ts"
import { type ImagePart, isChunkHash, isCompressed } from "../../core/model/shipped-image.ts"
import { filePieces, pack } from "../../core/tar/tar.ts"
import {
  EngineLoad,
  layersOf,
  removeUnused,
  shippedNames,
  similarLayers,
} from "../../nodes/daemon/shipping/engine-images.ts"
import { hashOf } from "../../nodes/shipping/chunk-store.ts"
import { archiveEnd, blobPath } from "../../nodes/shipping/load-archive.ts"
import { startCountingProxy } from "../../testbed/counting-proxy.ts"
import { type Dockerd, missingDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { drydockIn } from "../../testbed/guestbook.ts"
import { main } from "../../testbed/node-process.ts"
import { eventually } from "../support/eventually.ts"
import { mustBeBuilt } from "../support/processes.ts"

const shipper = fileURLToPath(new URL("../../dist/testbed/ship-image.js", import.meta.url))
const stores = ["classic", "containerd"] as const
type Store = (typeof stores)[number]

describe.skipIf(missingDockerd() !== undefined)(
  "a manager with the classic image store, and a worker with containerd's",
  () => {
    let fleet: Fleet
    let services = 0

    beforeAll(async () => {
      mustBeBuilt()
      const engineFlagsAt = (index: number) => [
        "--feature",
        `containerd-snapshotter=${index === 1}`,
        "--log-opt",
        index === 1 ? "max-size=1g" : "labels=team",
      ]
      fleet = await startFleet({ managers: 1, workers: 1, engineFlagsAt })
    })
    afterAll(() => fleet?.end())

    const manager = () => httpEngine(`unix://${fleet.cluster.nodes[0]?.socketPath}`, "test")

    function engineWith(store: Store): Dockerd {
      const engine = fleet.engines[stores.indexOf(store)]
      if (engine === undefined) throw new Error("there is no such engine")
      return engine
    }

    async function ship(
      store: Store,
      page: string,
      { layers = 1, hasGrpc = true, flags = ["--no-cache"] } = {},
    ): Promise<Shipped & { readonly exports: number }> {
      const engine = engineWith(store)
      const context = join(engine.folder, "web")
      const more = Array.from({ length: layers - 1 }, (_, index) => `COPY page /${index}\n`)
      mkdirSync(context, { recursive: true })
      writeFileSync(join(context, "Dockerfile"), `FROM busybox\nCOPY page /\n${more.join("")}CMD ["sleep", "1d"]\n`)
      writeFileSync(join(context, "page"), page)
      await engine.docker("build", "-q", ...flags, "-t", "web", context)

      const args = [shipper, engine.socketPath, fleet.cluster.nodes[0]?.socketPath ?? "", store, hasGrpc ? "" : "/grpc"]
      return JSON.parse(await engine.inNamespace(process.execPath, ...args))
    }

    async function isTopCompressed({ image }: Shipped): Promise<boolean | undefined> {
      const { Images } = await findShippedImages(manager(), { body: { Repository: repositoryOf(image), Layers: [] } })
      return Images.find(({ Name }) => Name === image)
        ?.Layers.map(isCompressed)
        .at(-1)
    }

    /** Runs the image on both nodes, reads the page in its containers, and removes them. */
    async function pagesOf({ image: Image }: Pick<Shipped, "image">): Promise<ReadonlyArray<string>> {
      const Name = `web${++services}`
      const TaskTemplate = { ContainerSpec: { Image, StopSignal: "SIGKILL" }, RestartPolicy: { Condition: "none" } }
      await manager().post("/services/create", { body: { Name, Mode: { Global: {} }, TaskTemplate } })
      const pages: Array<string> = []
      for (const { docker } of fleet.engines) {
        await eventually(`${Name} runs`, async () => (await docker("ps", "-q")) !== "")
        pages.push(await docker("exec", await docker("ps", "-q"), "cat", "/page"))
      }
      await manager().delete(`/services/${Name}`)
      for (const { docker } of fleet.engines)
        await eventually(`${Name} is removed`, async () => (await docker("ps", "-aq")) === "")
      return pages
    }

    it.each(stores)("a build in the %s store runs on both, and a change sends only its layer", async (store) => {
      const first = await ship(store, "one")
      expect(await pagesOf(first)).toEqual(["one", "one"])
      expect(await ship(store, "one")).toMatchObject({ image: first.image, bytesSent: 0, exports: 0 })
      const second = await ship(store, "two")
      expect(second.exports).toBe(0)
      expect(await isTopCompressed(second)).toBe(store === "containerd")
      expect(await ship(store, "two", { flags: [] })).toMatchObject({ isUnchanged: true, exports: 0 })
      expect(second.bytesSent).toBeLessThan(10_000)
      expect(await pagesOf(second)).toEqual(["two", "two"])
    })

    it.each(stores)(
      "the %s store hands out many new layers without an export, and keeps no extra tag",
      async (store) => {
        const shipped = await ship(store, `many ${store}`, { layers: 8 })
        expect(shipped.exports).toBe(0)
        expect(await pagesOf(shipped)).toEqual([`many ${store}`, `many ${store}`])
        expect(await engineWith(store).docker("images")).not.toContain("127.0.0.1")
      },
    )

    it.each([true, false])("zstd layers run on both stores (with BuildKit's API: %s)", async (hasGrpc) => {
      const page = `zstd ${hasGrpc}`
      const flags = ["--output", "type=image,compression=zstd,force-compression=true,oci-mediatypes=true"]
      const shipped = await ship("containerd", page, { hasGrpc, flags })
      const { folder, docker } = engineWith("containerd")
      await docker("save", "-o", join(folder, "saved"), "web")
      expect(readFileSync(join(folder, "saved")).includes("tar+zstd")).toBe(true)
      expect(shipped.exports).toBe(hasGrpc ? 0 : 1)
      expect(await isTopCompressed(shipped)).toBe(true)
      expect(await pagesOf(shipped)).toEqual([page, page])
    })

    it("an image that the manager builds does not cross the client's link", async () => {
      const { folder, docker } = engineWith("classic")
      const link = await startCountingProxy(join(folder, "link.sock"), fleet.cluster.nodes[0]?.socketPath ?? "")
      onTestFinished(link.close)
      const web = { build: "web", deploy: { replicas: 0 } }
      writeFileSync(join(folder, "compose.yaml"), JSON.stringify({ name: "remote", services: { web } }))
      await ship("classic", "base")
      writeFileSync(join(folder, "web/page"), "remote")

      const drydock = (...args: Array<string>) =>
        drydockIn(folder, { DOCKER_HOST: `unix://${link.socketPath}` }, ...args)
      expect((await drydock("deploy", "--build-on", "manager")).text).toContain("uploaded")
      expect(link.bytes()).toBeLessThan(Number(await docker("inspect", "-f", "{{.Size}}", "web")) / 5)
      const format = "{{.Spec.TaskTemplate.ContainerSpec.Image}}"
      const { text } = await drydock("service", "inspect", "--format", format, "remote_web")
      expect(await pagesOf({ image: text.trim() })).toEqual(["remote", "remote"])
      expect(await docker("images")).not.toMatch(/127\.0\.0\.1|drydock-build/)
    })

    it("a load finds the layers of the engine's own build, also beside an earlier version", async () => {
      const engine = engineWith("classic")
      await pagesOf(await ship("classic", "earlier"))
      const { image } = await ship("classic", "later")
      expect(await similarLayers(engine, image)).toContainEqual(await layersOf(engine, "web"))
    })

    it("an import is refused where an upload is, and reports bad input", async () => {
      const options = { manager: manager(), stack: "shop", name: "web" }
      const worker = httpEngine(`unix://${fleet.cluster.nodes[1]?.socketPath}`, "test")
      await expect(importImage("busybox", { ...options, manager: worker })).rejects.toThrow("not a swarm manager")
      const fromPage = { headers: { Origin: "https://example.com" } }
      await expect(manager().post("/drydock/images/import", fromPage)).rejects.toMatchObject({ status: 403 })
      await expect(importImage("", options)).rejects.toThrow("needs an Image")
      await expect(importImage("absent", options)).rejects.toThrow("No such image")
    })

    it("an import is repeated when its connection breaks", async () => {
      let attempts = 0
      const stream: Engine["stream"] = async function* (path, options) {
        attempts++
        for await (const chunk of manager().stream(path, options)) {
          if (attempts === 1) throw new ConnectionError("lost")
          yield chunk
        }
      }
      const { image } = await importImage("busybox", { manager: { ...manager(), stream }, stack: "shop", name: "cut" })
      expect([image, attempts]).toEqual([expect.stringContaining("/shop/cut:"), 2])
    })

    it("an import ends when its client leaves, also while the engine hangs", async () => {
      const [daemon, engine] = [fleet.cluster.nodes[0]?.pid, engineWith("classic").pid]
      if (engine === undefined) throw new Error("the engine does not run")
      const isImporting = () => spawnSync("pgrep", ["-P", String(daemon), "-f", "importer.js"]).status === 0
      process.kill(engine, "SIGSTOP")
      onTestFinished(() => void process.kill(engine, "SIGCONT"))

      const left = new AbortController()
      const imported = importImage("busybox", { manager: manager(), stack: "shop", name: "left", signal: left.signal })
      await eventually("the import begins", isImporting)
      left.abort()
      await expect(imported).rejects.toThrow("aborted")
      await eventually("the import ends", () => !isImporting())
    })

    it("a first upload begins before the image is read to its end, and survives a failure there", async () => {
      const { docker, socketPath } = engineWith("classic")
      const fill = "head -c 36000000 /dev/urandom >/data; echo early >/page"
      await docker("run", "--name", "early", "--network", "none", "busybox", "sh", "-c", fill)
      await docker("commit", "--change", 'CMD ["sleep", "1d"]', "early", "early")
      await docker("rm", "early")

      let puts = 0
      const put: Engine["put"] = (path, options) =>
        ++puts === 5 ? Promise.reject(new ConnectionError("lost")) : manager().put(path, options)
      const engine = httpEngine(`unix://${socketPath}`, "test")
      const stream: Engine["stream"] = async function* (path, options) {
        yield* engine.stream(path, options)
        await eventually("chunks are uploaded", () => puts >= 5)
      }
      const options = { manager: { ...manager(), put }, stack: "shop", name: "early", usesThreads: true }
      const shipped = await shipImage({ ...engine, stream }, "early", options)
      expect(shipped.bytesSent).toBeLessThan(39e6)
      expect(await pagesOf(shipped)).toEqual(["early", "early"])
    })

    it.each(["SIGINT", "SIGTERM"] as const)(
      "a deploy that gets %s while it reads layers leaves no tag",
      async (signal) => {
        const { folder, socketPath, docker } = engineWith("classic")
        await ship("classic", "base")
        writeFileSync(join(folder, "web/page"), signal)
        writeFileSync(join(folder, "compose.yaml"), "services: { web: { build: web } }")

        const proxyPath = join(folder, `${signal}.sock`)
        const proxy = createServer((client) => {
          const engine = connect(socketPath).on("error", () => client.destroy())
          engine.pipe(client)
          client.on("data", (bytes) => (bytes.includes("/push?") ? deploy.kill(signal) : engine.write(bytes)))
          for (const event of ["error", "close"]) client.on(event, () => engine.destroy())
        }).listen(proxyPath)
        onTestFinished(() => void proxy.close())

        const env = { ...process.env, DOCKER_HOST: `unix://${fleet.cluster.nodes[0]?.socketPath}` }
        const args = [main, "deploy", "-p", "shop", "--build-on", `unix://${proxyPath}`]
        const deploy = spawn(process.execPath, args, { cwd: folder, env, stdio: "ignore" })
        await once(deploy, "exit")
        expect(await docker("images")).not.toMatch(/127\.0\.0\.1|drydock-build/)
        expect(deploy.exitCode).toBe(130)
      },
    )

    it.each(stores)("a large new layer in the %s store is read once, also without BuildKit's API", async (store) => {
      const large = () => randomBytes(6e6).toString("hex")
      expect(await ship(store, large())).toMatchObject({ exports: store === "classic" ? 1 : 0 })
      const exported = await ship(store, large(), { hasGrpc: false })
      expect(exported.exports).toBe(1)
      expect(exported.bytesSent).toBeGreaterThan(store === "classic" ? 12e6 : 6e6)
      expect(await isTopCompressed(exported)).toBe(store === "containerd")
    })

    it.each(stores)("in the %s store, a load may omit only layers that the engine has", async (store) => {
      const engine = engineWith(store)
      const parts = filesImage(pack([["page", file("x")]]), {
        OS: "linux",
        Architecture: process.arch.replace("x64", "amd64"),
      })
      const { image, read } = await readImage(() => parts, "drydock.invalid/shop/files", [])
      const load = async (Name: string, ...included: ReadonlyArray<ImagePart>): Promise<void> => {
        const loading = new EngineLoad(engine, Name)
        for (const part of included)
          await read(part.Chunks, (_, content) =>
            loading.write([Buffer.concat(filePieces(blobPath(part), [Buffer.from(content)]))]),
          )
        await loading.write([archiveEnd({ ...image, Name })])
        await loading.end()
      }
      await expect(load(image.Name, image.Config)).rejects.toThrow()
      expect(await layersOf(engine, image.Name)).toBeUndefined()
      await load(image.Name, image.Config, ...image.Layers)
      await load("drydock.invalid/shop/files:again", image.Config)
      await engine.docker("rm", await engine.docker("create", "--pull", "never", "drydock.invalid/shop/files:again"))
    })

    it.each(stores)(
      "the %s store refuses a gzip file with other content, or ignores it if it has the layer",
      async (store) => {
        const engine = engineWith(store)
        const tarOf = (page: string) => pack([["page", file(page)]])
        const parts = filesImage(tarOf("right"), { OS: "linux", Architecture: process.arch.replace("x64", "amd64") })
        const { image } = await readImage(() => parts, "drydock.invalid/shop/claimed", [])
        const config = await joined(parts[1]?.content ?? [])

        /** Returns the page in a container. */
        const loadWith = async (page: string): Promise<string> => {
          const Name = `drydock.invalid/shop/claimed:${page}`
          const blob = gzipSync(tarOf(page))
          const layer = {
            ...(await describeCompressedLayer([blob], () => {})),
            DiffID: `sha256:${hashOf(tarOf("right"))}`,
          }
          const loading = new EngineLoad(engine, Name)
          await loading.write([...filePieces(blobPath(image.Config), [config]), ...filePieces(blobPath(layer), [blob])])
          await loading.write([archiveEnd({ ...image, Name, Layers: [layer] })])
          await loading.end()

          const container = await engine.docker("create", "--pull", "never", Name)
          await engine.docker("cp", `${container}:/page`, join(engine.folder, "page"))
          await engine.docker("rm", container)
          return readFileSync(join(engine.folder, "page"), "utf8")
        }
        await expect(loadWith("wrong")).rejects.toThrow(/diff ?id/i)
        expect(await layersOf(engine, "drydock.invalid/shop/claimed:wrong")).toBeUndefined()
        expect(await loadWith("right")).toBe("right")
        expect(await loadWith("wrong")).toBe("right")
      },
    )

    it("removing an old image spares containers, other names, and the layers that newer images share", async () => {
      const [old, next] = [await ship("classic", "old"), await ship("classic", "next")]
      await pagesOf(old)
      for (const engine of fleet.engines) {
        await engine.docker("tag", old.image, "mine")
        const container = await engine.docker("create", old.image)
        expect(await removeUnused(engine, old.image)).toBe(false)
        await engine.docker("rm", container)

        const names = await shippedNames(engine)
        expect(names).toContain(old.image)
        for (const name of [...names, old.image]) expect(await removeUnused(engine, name)).toBe(true)
        expect(await shippedNames(engine)).toEqual([])
        expect(await engine.docker("run", "--rm", "--network", "none", "mine", "cat", "/page")).toBe("old")
      }
      expect(await pagesOf(next)).toEqual(["next", "next"])
    })

    it("removing an old image spares its parent, even if that has no name", async () => {
      const engine = engineWith("classic")
      const childOf = async (image: string, ...name: ReadonlyArray<string>) => {
        const container = await engine.docker("create", image, "true")
        const child = await engine.docker("commit", container, ...name)
        await engine.docker("rm", container)
        return child
      }
      const parent = await childOf((await engine.docker("images", "-q")).split("\n")[0] ?? "")
      await childOf(parent, "drydock.invalid/shop/web:child")

      expect(await removeUnused(engine, "drydock.invalid/shop/web:child")).toBe(true)
      expect(await engine.docker("rmi", "--no-prune", parent)).toContain(`Deleted: ${parent}`)
    })

    it("deploys leave no old build, and logs rotate unless the engine has its own limit", async () => {
      const { folder, socketPath, docker } = engineWith("classic")
      const drydock = async (...args: ReadonlyArray<string>): Promise<string> => {
        const { code, text } = await drydockIn(
          folder,
          { DOCKER_HOST: `unix://${fleet.cluster.nodes[0]?.socketPath}` },
          ...args,
        )
        expect(code, text).toBe(0)
        return text
      }
      const deploy = async (page: string, mode: object): Promise<string> => {
        const web = {
          build: "web",
          stop_signal: "SIGKILL",
          deploy: { ...mode, update_config: { monitor: "1s" } },
        }
        writeFileSync(join(folder, "web/page"), page)
        writeFileSync(join(folder, "compose.yaml"), JSON.stringify({ name: "logs", services: { web } }))
        await drydock("deploy", "--build-on", `unix://${socketPath}`)
        return docker("images", "-q", "logs-web")
      }

      await ship("classic", "the user's")
      const users = await docker("build", "-q", "--label", "by=user", "-t", "logs-web", join(folder, "web"))
      const first = await deploy("first", { replicas: 0 })
      await deploy("second", { replicas: 2 })
      expect(await docker("images", "-q")).not.toContain(first)
      expect(await docker("images", "-q", "--no-trunc")).toContain(users)

      const options = fleet.engines.map(async ({ docker }) =>
        JSON.parse(await docker("inspect", "-f", "{{json .HostConfig.LogConfig.Config}}", await docker("ps", "-aq"))),
      )
      expect(await Promise.all(options)).toEqual([
        { labels: "team", "max-size": "10m", "max-file": "3" },
        { "max-size": "1g" },
      ])

      // A control character takes six bytes in the log's file.
      const container = await docker("ps", "-q")
      await docker(
        "exec",
        container,
        "sh",
        "-c",
        'seq 200 | sed "s/.*/line&:$(printf %9000s | tr " " "\\001")/" >/proc/1/fd/1',
      )
      const logPath = await docker("inspect", "-f", "{{.LogPath}}", container)
      await eventually("the log is rotated", () =>
        readdirSync(dirname(logPath)).some((name) => name.endsWith(".log.1")),
      )
      const lines = async () =>
        (await drydock("service", "logs", "--raw", "--tail", "18", "logs_web")).match(/line\d+/g)
      await eventually("all is logged", async () => (await lines())?.includes("line200"))
      expect(readFileSync(logPath, "utf8")).not.toContain("line183")
      expect(await lines()).toEqual(Array.from({ length: 18 }, (_, at) => `line${183 + at}`))

      await drydock("stack", "rm", "logs")
      for (const { docker } of fleet.engines)
        await eventually("the stack is removed", async () => (await docker("ps", "-aq")) === "")
    })

    it("autolock encrypts the manager's chunks, and nodes still get the image", async () => {
      const shipped = await ship("containerd", "locked")
      expect(await isTopCompressed(shipped)).toBe(true)
      const folder = join(fleet.cluster.nodes[0]?.dataDir ?? "", "shipped")
      const gzipped = () =>
        readdirSync(folder).filter((name) => isChunkHash(name) && readFileSync(join(folder, name))[0] === 0x1f)
      expect(gzipped()).not.toEqual([])

      const { Version, Spec } = await inspectSwarm(manager())
      const body = { ...Spec, EncryptionConfig: { AutoLockManagers: true } }
      await manager().post("/swarm/update", { query: { version: Version.Index }, body })
      await eventually("all chunks are encrypted", () => gzipped().length === 0)
      expect(await pagesOf(shipped)).toEqual(["locked", "locked"])
    })

    // The last test, because it removes the base image.
    it("an image comes back after 'system prune -a' on every node", async () => {
      const shipped = await ship("containerd", "two")
      for (const engine of fleet.engines) {
        await engine.docker("system", "prune", "-af")
        expect(await layersOf(engine, shipped.image)).toBeUndefined()
      }
      expect(await pagesOf(shipped)).toEqual(["two", "two"])
    })
  },
)
