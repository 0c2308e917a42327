import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { gzipSync } from "node:zlib"
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest"
import { file, folder } from "../../../../core/files/entry.ts"
import { piece_bytes } from "../../../../core/files/pieces.ts"
import { type ArchiveEntry, pack, unpack } from "../../../../core/tar/tar.ts"
import { TarReader } from "../../../../core/tar/tar-reader.ts"
import { sha256 } from "../../../../sim/docker/engine/images/image.ts"
import { Replay } from "../../../../sim/session/replay.ts"
import { Session } from "../../../../sim/session/session.ts"
import { sharedRun } from "../../../../sim/session/sharing/share.ts"
import { type ServedSimulation, serveSimulation } from "../../../support/served-simulation.ts"

const entries: ReadonlyArray<ArchiveEntry> = [
  ["data/", folder()],
  ["data/large", file("private \xff\0 bytes".repeat(80_001))],
  ...Array.from({ length: 600 }, (_, at): ArchiveEntry => [`data/${"long".repeat(at % 40)}${at}`, file(`${at}`)]),
]
let served: ServedSimulation

async function ask(method: string, path: string, body?: Buffer | object): Promise<Buffer> {
  const host = (served.hosts.get("worker1") ?? "").replace("tcp:", "http:")
  const headers = { "Content-Type": "application/json" }
  const content = Buffer.isBuffer(body) ? new Uint8Array(body) : JSON.stringify(body)
  const answer = await fetch(host + path, { method, ...(body && { headers, body: content }) })
  const bytes = Buffer.from(await answer.arrayBuffer())
  if (!answer.ok || bytes.includes('"errorDetail"')) throw new Error(bytes.toString())
  return bytes
}

/** The digest of /data in a new container of an image. */
async function dataOf(Image: string): Promise<string> {
  const { Id } = JSON.parse(String(await ask("POST", "/containers/create", { Image, Cmd: ["true"] })))
  const archive = await ask("GET", `/containers/${Id}/archive?path=/data`)
  await ask("DELETE", `/containers/${Id}`)
  return sha256(pack(unpack(archive).map(([path, one]) => [path, { ...one, time: 0 }])))
}

beforeAll(async () => {
  served = await serveSimulation("large")
  await ask("POST", "/images/create?fromImage=busybox&tag=latest")
  await ask("POST", "/containers/create?name=one", { Image: "busybox" })
  await ask("PUT", "/containers/one/archive?path=/", pack(entries))
  await ask("POST", "/commit?container=one&repo=committed")
  const saved = await ask("GET", "/images/committed/get")
  await ask("DELETE", "/images/committed")
  await ask("POST", "/images/load", saved)
  await ask("POST", "/images/create?fromSrc=-&repo=imported", await ask("GET", "/containers/one/export"))
  const context = pack([...entries, ["Dockerfile", file("FROM busybox\nCOPY data /data")]])
  await ask("POST", "/build?t=built", gzipSync(context))
})
afterAll(() => served.close())

it.each(["committed", "imported", "built"])(
  "files that were sent in pieces are whole in an image that is %s",
  async (image) => {
    expect(await dataOf(image)).toBe(sha256(pack(entries)))
  },
)

it("no input of the simulation has more than a few pieces", () => {
  const lengths = served.paced.session.log.entries.map(({ input }) => JSON.stringify(input).length)
  expect(Math.max(...lengths)).toBeLessThan(3 * piece_bytes)
})

it("a shared run has those images, and nothing of their files", () => {
  const { options, log, moment } = served.paced.session
  const shared = sharedRun({ options, entries: log.entries, end: { ...moment, digest: "" } })
  expect(JSON.stringify(shared).length).toBeLessThan(100_000)
  const replay = new Replay(new Session(options), shared.entries)
  replay.advance(shared.end ?? moment)
  const engine = replay.session.world.host("worker1")?.engine
  for (const name of ["committed", "imported", "built"]) {
    expect(engine?.image(name), name).toBeDefined()
    expect(engine?.imageFiles(engine.image(name)?.Id ?? "").entries.has("data")).toBe(false)
  }
})

it("a large file that is mounted by itself is whole, and one in a folder is warned of", async () => {
  const above = mkdtempSync(join(tmpdir(), "drydock-large-"))
  onTestFinished(() => rmSync(above, { recursive: true }))
  const bytes = Buffer.alloc(8 * 2 ** 20 + 1, "1234567")
  writeFileSync(join(above, "large"), bytes)
  // The first warning says that a bind mount is a copy.
  const create = async (name: string, bind: string): Promise<unknown> =>
    JSON.parse(
      String(await ask("POST", `/containers/create?name=${name}`, { Image: "busybox", HostConfig: { Binds: [bind] } })),
    ).Warnings.slice(1)
  expect(await create("folder", `${above}:/mnt`)).toEqual([expect.stringContaining("large is not copied whole")])
  expect(await create("file", `${above}/large:/etc/shadow:ro`)).toEqual([])
  await ask("POST", "/containers/file/start")
  const [member] = new TarReader(await ask("GET", "/containers/file/archive?path=/etc/shadow")).read()
  expect(member?.bytes.equals(bytes)).toBe(true)
})

it("an archive that ends within a file is not copied into a container", async () => {
  const archive = pack([["cut", file("x".repeat(5_000))]]).subarray(0, 2_048)
  await expect(ask("PUT", "/containers/one/archive?path=/", archive)).rejects.toThrow("unexpected EOF")
  await expect(ask("GET", "/containers/one/archive?path=/cut")).rejects.toThrow("Could not find")
})

it("an archive that is read as it arrives has the same members", () => {
  const archive = pack(entries)
  const arriving = Buffer.alloc(archive.length)
  const reader = new TarReader(arriving)
  const read: Array<ArchiveEntry> = []
  for (let filled = 0; filled < archive.length; ) {
    filled += archive.copy(arriving, filled, filled, filled + 333)
    for (const { path, entry } of reader.read(filled)) read.push([path, entry()])
  }
  expect(read).toEqual(entries)
})
