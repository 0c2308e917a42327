import fs, { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import fc from "fast-check"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { folder } from "../../../../core/files/entry.ts"
import { complete } from "../../../../core/work.ts"
import { DiskFiles } from "../../../../nodes/daemon/copier/disk-files.ts"
import { HostDisk } from "../../../../nodes/daemon/copier/host-disk.ts"
import { commitRenewal, enterCopy } from "../../../../nodes/engine/project-files/copies.ts"
import { digestOf, manifestFile, readManifest } from "../../../../nodes/engine/project-files/manifest.ts"
import { applyRelease } from "../../../../nodes/engine/project-files/merge.ts"
import { retime } from "../../../../nodes/engine/project-files/retime.ts"
import { mergeSecondCopy } from "../../../../nodes/engine/project-files/second-copies.ts"
import { packAside, unpackAside } from "../../../../nodes/engine/project-files/set-aside.ts"
import { dataOf, entriesOf, parentOf, type VolumeFiles } from "../../../../nodes/engine/project-files/volume-files.ts"
import { checkCopy } from "../../../../nodes/engine/project-files/writes.ts"
import { SimulatedFiles } from "../../../../sim/docker/engine/volumes/volume-files.ts"
import { Disks } from "../../../../sim/docker/files/disks.ts"

type Tree = Record<string, string>

function scratch() {
  const root = mkdtempSync(join(tmpdir(), "drydock-volumes-"))
  onTestFinished(() => rmSync(root, { recursive: true }))
  return root
}

const mountOf = (volume: string, image: string, service = "web") => ({
  volume,
  image,
  service,
  isData: false,
  isFile: false,
  mountPoints: ["cache/inner"],
})

class Host {
  readonly files: VolumeFiles
  #writes = 0

  constructor(files: VolumeFiles) {
    this.files = files
  }

  /** As a container would, whatever is in the way. */
  write(volume: string, tree: Tree) {
    this.#makeFolder(dataOf(volume))
    for (const [name, text] of Object.entries(tree)) {
      const path = dataOf(volume, name)
      this.#makeFolder(parentOf(path))
      this.remove(path)
      this.files.write(path, "file", Buffer.from(text))
      const facts = this.files.stat(path)
      if (facts) this.files.setAttributes(path, { ...facts, time: 1_000 * ++this.#writes })
    }
  }

  remove(path: string) {
    for (const name of this.files.list(path)) this.remove(`${path}/${name}`)
    if (this.files.stat(path)) this.files.remove(path)
  }

  /** `interruptAfter`: a first attempt ends after so many steps. */
  release(volume: string, image: string, tree: Tree, interruptAfter = 0) {
    this.write(volume, {})
    this.write(image, tree)
    complete(checkCopy(this.files, volume))
    if (!enterCopy(this.files, mountOf(volume, image), "start")) return undefined
    const attempt = applyRelease(this.files, volume, image, image)
    for (let i = 0; i < interruptAfter; i++) attempt.next()
    const renewal = complete(applyRelease(this.files, volume, image, image))
    commitRenewal(this.files, mountOf(volume, image), renewal)
    return renewal.note
  }

  tree(volume: string): Tree {
    const files = [...entriesOf(this.files, volume)].filter(([, { type }]) => type === "file")
    return Object.fromEntries(files.map(([name]) => [name, this.texts(dataOf(volume, name)).join()]))
  }

  texts(path: string): string[] {
    if (this.files.stat(path)?.type === "file") return [Buffer.from(this.files.read(path)).toString()]
    return this.files.list(path).flatMap((name) => this.texts(`${path}/${name}`))
  }

  #makeFolder(path: string) {
    if (path === "" || this.files.stat(path)?.type === "folder") return
    this.#makeFolder(parentOf(path))
    this.remove(path)
    this.files.write(path, "folder", Buffer.alloc(0))
  }
}

const isLinux = process.platform === "linux"
const hosts = {
  simulated: () =>
    new Host(new SimulatedFiles(new Disks(() => folder()), { volumes: new Map(), volumeMarks: new Map() }, Date.now)),
  ...(isLinux && { real: () => new Host(new DiskFiles(scratch())) }),
}

const names = fc.constantFrom("a", "b", "a/a", "a/b", "b/a", "a/a/a", "c")
const shipped = fc.dictionary(names, fc.constantFrom("1", "2"))
const written = (by: string) =>
  fc.uniqueArray(names, { maxLength: 3 }).map((all) => Object.fromEntries(all.map((name) => [name, `${by} ${name}`])))

describe.each(Object.entries(hosts))("a copy of a path on a %s disk", (_, open) => {
  it("gets each changed file of a release and loses no written one, also after an interruption", () => {
    const property = fc.property(shipped, written("app"), shipped, fc.nat(20), (first, writes, second, steps) => {
      const host = open()
      host.release("copy", "v1", first)
      host.write("copy", writes)
      const own = Object.values(host.tree("copy")).filter((text) => text.startsWith("app"))
      host.release("copy", "v2", second, steps)

      const changed = Object.entries(host.tree("v2")).filter(([name, text]) => host.tree("v1")[name] !== text)
      expect(host.tree("copy")).toMatchObject(Object.fromEntries(changed))
      expect([...host.texts("copy/_data"), ...host.texts("copy/set-aside")]).toEqual(expect.arrayContaining(own))
      if (own.length === 0) expect(host.tree("copy")).toEqual(host.tree("v2"))
    })
    fc.assert(property, { numRuns: 40 })
  })

  it("keeps what was written to either of two copies when they are merged", () => {
    const property = fc.property(shipped, written("app 1"), written("app 2"), fc.nat(12), (files, a, b, steps) => {
      const host = open()
      for (const volume of ["copy", "second"]) host.release(volume, "v1", files)
      host.write("copy", a)
      host.write("second", b)
      const own = (volume: string) => Object.entries(host.tree(volume)).filter(([, text]) => text.startsWith("app"))
      const [first, second] = [own("copy"), own("second")]

      const attempt = mergeSecondCopy(host.files, "second", "copy")
      for (let i = 0; i < steps; i++) attempt.next()
      complete(mergeSecondCopy(host.files, "second", "copy"))
      expect(host.tree("copy")).toMatchObject(Object.fromEntries(first.length > 0 ? first : second))
      expect([...host.texts("copy/_data"), ...host.texts("copy/set-aside")]).toEqual(
        expect.arrayContaining(second.map(([, text]) => text)),
      )
    })
    fc.assert(property, { numRuns: 40 })
  })

  it("sets a written file aside for the project's new version, and brings it back with its release", () => {
    const host = open()
    host.release("copy", "v1", { "etc/users": "none" })
    host.write("copy", { "etc/users": "ann" })
    expect(host.release("copy", "v2", { "etc/users": "admin" })).toContain("etc/users had two versions")
    expect(host.tree("copy")).toEqual({ "etc/users": "admin" })
    host.release("copy", "v1", { "etc/users": "none" })
    expect(host.tree("copy")).toEqual({ "etc/users": "ann" })
  })

  it("looks the same after a release and its rollback, also if they are interrupted or the copy has moved", () => {
    const steps = fc.tuple(fc.nat(20), fc.nat(20))
    const property = fc.property(shipped, written("app"), shipped, steps, (first, writes, second, [forth, back]) => {
      // If the app has replaced a shipped file with a folder or the reverse, its version may stay set aside.
      const nests = (a: string, b: string) => a.startsWith(`${b}/`) || b.startsWith(`${a}/`)
      fc.pre(Object.keys(writes).every((name) => !Object.keys(first).some((other) => nests(name, other))))
      const host = open()
      host.release("copy", "v1", first)
      host.write("copy", writes)
      const before = host.tree("copy")
      host.release("copy", "v2", second, forth)
      const archive = packAside(host.files, "copy")
      host.remove("copy/set-aside")
      unpackAside(host.files, "copy", archive)
      host.release("copy", "v1", first, back)

      // What the app had deleted may come back.
      expect(host.tree("copy")).toMatchObject(before)
      const added = Object.keys(host.tree("copy")).filter((name) => !(name in before))
      expect(added.filter((name) => !(name in host.tree("v1")))).toEqual([])
    })
    fc.assert(property, { numRuns: 40 })
  })

  it("keeps a written file in place when it leaves the release, and when it returns unchanged", () => {
    const host = open()
    host.release("copy", "v1", { "db/users": "none", code: "1" })
    host.write("copy", { "db/users": "ann" })
    expect(host.release("copy", "v2", { code: "2" })).toBeUndefined()
    expect(host.tree("copy")).toEqual({ "db/users": "ann", code: "2" })
    host.release("copy", "v3", { "db/users": "none", code: "3" })
    expect(host.tree("copy")).toEqual({ "db/users": "ann", code: "3" })
  })

  it.each([
    ["a placeholder", "placeholder", {}],
    ["the same content", "generated", {}],
    ["a placeholder that the app has replaced", "placeholder", { key: "another" }],
  ])("brings back a created file that a release has covered with %s", (_, key, writes) => {
    const host = open()
    host.release("copy", "v1", { code: "1" })
    host.write("copy", { key: "generated" })
    host.release("copy", "v2", { code: "2", key })
    host.write("copy", writes)
    host.release("copy", "v1", { code: "1" })
    expect(host.tree("copy")).toEqual({ code: "1", key: "generated" })
    expect(host.texts("copy/set-aside")).toEqual(Object.values(writes))
  })

  it("brings back covered files with any release that has their base, several releases later", () => {
    const host = open()
    host.release("copy", "v1", { code: "1", users: "none" })
    host.release("copy", "v2", { code: "2", users: "none" })
    host.write("copy", { key: "generated", users: "ann" })
    host.release("copy", "v3", { code: "3", users: "admin", key: "a" })
    host.release("copy", "v4", { code: "4", users: "admin", key: "b" })
    host.release("copy", "v1", { code: "1", users: "none" })
    expect(host.tree("copy")).toEqual({ code: "1", users: "ann", key: "generated" })
  })

  it("brings back what release 0.6.0 has set aside", () => {
    const host = open()
    host.release("copy", "v2", { users: "admin" })
    const folder = `copy/set-aside/${digestOf("v1").slice(0, 12)}`
    for (const path of ["copy/set-aside", folder]) host.files.write(path, "folder", Buffer.alloc(0))
    host.files.write(`${folder}/users`, "file", Buffer.from("ann"))
    host.release("copy", "v1", { users: "none" })
    expect(host.tree("copy")).toEqual({ users: "ann" })
  })

  it("dates what a release changes or brings back after all writes, and nothing else", () => {
    const host = open()
    const timeOf = (name: string) => host.files.stat(dataOf("copy", name))?.time ?? 0
    host.release("copy", "v1", { page: "1", users: "none", logo: "1" })
    host.write("copy", { users: "ann" })
    const [logo, start] = [timeOf("logo"), Date.now()]
    host.release("copy", "v2", { page: "2", users: "admin", logo: "1" })
    host.release("copy", "v1", { page: "1", users: "none", logo: "1" })
    expect(Math.min(timeOf("page"), timeOf("users"))).toBeGreaterThan(start)
    expect(timeOf("logo")).toBe(logo)
  })

  it("dates a release's files after a cache that comes from a copy of the release before", () => {
    const host = open()
    host.release("second", "v1", { page: "1" })
    host.release("copy", "v2", { page: "2" })
    host.write("second", { cache: "1" })
    complete(mergeSecondCopy(host.files, "second", "copy"))
    const [page, cache] = ["page", "cache"].map((name) => host.files.stat(dataOf("copy", name))?.time ?? 0)
    expect(page).toBeGreaterThan(cache ?? 0)
  })

  it("takes the managers' times without counting as written, and notices a write afterwards", () => {
    const host = open()
    host.release("copy", "v1", { a: "1" })
    complete(retime(host.files, "copy", [{ Count: 2, Time: 500 }]))
    expect(host.files.stat(dataOf("copy", "a"))?.time).toBe(500_000)
    expect(complete(checkCopy(host.files, "copy"))).toBeUndefined()
    host.write("copy", { a: "2" })
    expect(complete(checkCopy(host.files, "copy"))?.Written).toBe("a")
  })

  it("names the outermost written folders that have no shipped files, and other written files", () => {
    const host = open()
    host.release("copy", "v1", { "var/logs/.gitkeep": "", "var/code": "1" })
    host.write("copy", { "var/logs/2026/a": "x", "var/logs/b": "x", "tmp/a/b": "x", "var/pid": "1" })
    expect(complete(checkCopy(host.files, "copy"))?.Places?.toSorted()).toEqual(["tmp/", "var/logs/", "var/pid"])
  })

  it("does not go back to the files of a service that only restarts", () => {
    const host = open()
    host.release("copy", "v1", { a: "1" })
    enterCopy(host.files, mountOf("copy", "v1", "worker"), "start")
    host.release("copy", "v2", { a: "2" })
    expect(enterCopy(host.files, mountOf("copy", "v1", "worker"), "start")).toBe(false)
  })

  it("counts neither Python's cache, nor a mount point, nor a new time as a write", () => {
    const host = open()
    host.release("copy", "v1", { a: "1" })
    host.write("copy", { "__pycache__/a.pyc": "x", "cache/inner": "", a: "1" })
    expect(complete(checkCopy(host.files, "copy"))).toBeUndefined()
    host.write("copy", { a: "2" })
    expect(complete(checkCopy(host.files, "copy"))?.Written).toBe("a")
  })

  it("reads a manifest of format 1, and refuses a later one", () => {
    const host = open()
    host.write("copy", { "index.html": "one", photo: "x" })
    const stored = readFileSync(join(import.meta.dirname, "manifest-format-1.json"))
    host.files.write(`copy/${manifestFile}`, "file", stored)
    expect(host.release("copy", "v2", { "home.html": "two" })).toBeUndefined()
    expect(host.tree("copy")).toEqual({ "home.html": "two", photo: "x" })
    host.files.write(`copy/${manifestFile}`, "file", Buffer.from('{"format":2}'))
    expect(() => readManifest(host.files, "copy")).toThrow("needs a later release")
  })
})

describe.runIf(isLinux)("on a real disk, which needs Linux", () => {
  it("a release follows no link that a container has put in the place of a folder or a file", () => {
    const outside = scratch()
    writeFileSync(join(outside, "a"), "of the node")
    const host = new Host(new DiskFiles(scratch()))
    host.release("copy", "v1", { "etc/a": "1", b: "1" })
    for (const [name, target] of Object.entries({ etc: outside, b: join(outside, "a") })) {
      host.remove(dataOf("copy", name))
      host.files.write(dataOf("copy", name), "symlink", Buffer.from(target))
    }
    host.release("copy", "v2", { "etc/a": "2", "etc/new": "2", b: "2" })
    expect(host.tree("copy")).toEqual({ "etc/a": "2", "etc/new": "2", b: "2" })
    expect([readdirSync(outside), readFileSync(join(outside, "a"), "utf8")]).toEqual([["a"], "of the node"])
  })

  describe("a written file that is mounted alone", () => {
    /** Starts a release that covers the file. Its flush lasts until the test ends it. */
    async function cover() {
      const disk = new HostDisk(scratch(), (message) => expect.fail(message))
      const host = new Host(disk.files)
      host.release("copy", "v1", { file: "1" })
      host.write("copy", { file: "written" })
      host.write("v2", { file: "2" })
      enterCopy(host.files, { ...mountOf("copy", "v2"), isFile: true }, "start")

      const fsync = vi.spyOn(fs, "fsync")
      onTestFinished(() => fsync.mockRestore())
      const isOfCopy = (fd: number) => fs.readlinkSync(`/proc/self/fd/${fd}`).includes("/set-aside/")
      const flushing = new Promise<fs.NoParamCallback>((resolve) =>
        fsync.mockImplementation((fd, end) => (isOfCopy(fd) ? resolve(end) : end(null))),
      )
      const applied = disk.run(applyRelease(host.files, "copy", "v2", "v2"))
      return { host, applied, endFlush: await flushing }
    }

    it("is overwritten only after its copy is durable, and keeps what was written during the flush", async () => {
      const { host, applied, endFlush } = await cover()
      expect(host.tree("copy")).toEqual({ file: "written" })
      host.write("copy", { file: "written later" })
      endFlush(null)
      await applied
      expect(host.tree("copy")).toEqual({ file: "2" })
      expect(host.texts("copy/set-aside")).toEqual(["written later", "written"])
    })

    it("stays if the flush of its copy fails", async () => {
      const { host, applied, endFlush } = await cover()
      endFlush(new Error("EIO"))
      await expect(applied).rejects.toThrow("EIO")
      expect(host.tree("copy")).toEqual({ file: "written" })
    })
  })

  it("the first write below a copy is reported by its name", async () => {
    const root = scratch()
    const disk = new HostDisk(root, (message) => expect.fail(message))
    onTestFinished(() => disk.close())
    new Host(disk.files).release("copy", "v1", { "uploads/.gitkeep": "" })
    const writes = await new Promise((resolve) => {
      void disk.watch("copy", resolve).then(() => mkdirSync(join(root, "copy/_data/uploads/2026")))
    })
    expect(writes).toEqual({ Written: "uploads/2026", Places: ["uploads/"] })
  })
})
