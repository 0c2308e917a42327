import { existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, onTestFinished, test } from "vitest"
import { sharedPathLabel } from "../../../../core/model/data/kept-volumes.ts"
import { filesLabel } from "../../../../core/model/data/project-files.ts"
import { HostDisk } from "../../../../nodes/daemon/copier/host-disk.ts"
import { missingDockerd } from "../../../support/dockerd.ts"
import { eventually } from "../../../support/eventually.ts"
import { Bench } from "./bench.ts"
import { requestOf, useDockerd } from "./use-dockerd.ts"

describe.skipIf(missingDockerd() !== undefined)("files that are unpacked while the old task runs", () => {
  const real = useDockerd()
  const volumes = (): string => join(real.dockerd.folder, "data/volumes")
  const copiesWith = (file: string): ReadonlyArray<string> =>
    readdirSync(volumes())
      .map((name) => join(volumes(), name, "_data", file))
      .filter(existsSync)

  /** An image with one file, which has the image's name. */
  async function filesImage(name: string): Promise<string> {
    const folder = join(real.dockerd.folder, name)
    mkdirSync(join(folder, "files"), { recursive: true })
    writeFileSync(join(folder, "files", name), name)
    await real.dockerd.inNamespace("tar", "-C", folder, "-cf", `${folder}.tar`, "files")
    await real.docker("import", `${folder}.tar`, name)
    return name
  }

  /** Runs a task, and unpacks the file `name` for its replacement. */
  async function beginUpdate(name: string, Path?: string) {
    const disk = new HostDisk(volumes(), expect.unreachable)
    const bench = await Bench.open(real.dockerd, name, name, async () => disk)
    onTestFinished(() => bench.close().then(() => disk.close()))
    const mounting = (image: string) => {
      const Labels = { [filesLabel]: image, ...(Path && { [sharedPathLabel]: Path }) }
      const kept = { volumes: [], labels: {}, dataFolders: [], ownerUid: 0 }
      return requestOf({ Mounts: [{ Type: "volume", Target: "/site", VolumeOptions: { Labels } }] }, { kept }, name)
    }

    const request = mounting(await filesImage(`before-${name}`))
    const old = await bench.run(request)
    const files = { Image: await filesImage(name), ...(Path && { Path }) }
    const taskId = request.labels["com.docker.swarm.task.id"] ?? ""
    // An assignment may arrive twice.
    await Promise.all([1, 2].map(() => bench.ask({ op: "unpack", taskId, files })))
    expect(copiesWith(name)).toHaveLength(1)
    expect(await real.exec(old, "ls", "/site")).toBe(`before-${name}`)
    return { bench, old, replace: () => bench.run(mounting(name)) }
  }

  test.each([
    ["private", undefined],
    ["shared", "site"],
  ])("become a %s copy without being copied again", async (name, path) => {
    const { replace } = await beginUpdate(name, path)
    const { ino } = statSync(copiesWith(name)[0] ?? "")
    expect(await real.exec(await replace(), "stat", "-c", "%i", `/site/${name}`)).toBe(String(ino))
  })

  test("are merged with what the old task writes afterwards", async () => {
    const { bench, old, replace } = await beginUpdate("merged", "uploads")
    await real.exec(old, "sh", "-c", "echo late >/site/upload")
    await eventually("the write is noticed", () => bench.events.some(({ type }) => type === "volume"))
    expect(await real.exec(await replace(), "ls", "/site")).toBe("merged\nupload")
    await eventually("the spare is removed", () => copiesWith("merged").length === 1)
  })

  test("are unpacked again after a prune", async () => {
    const { replace } = await beginUpdate("pruned", "pages")
    await real.docker("volume", "rm", ...(await real.docker("volume", "ls", "-qf", "dangling=true")).split("\n"))
    expect(copiesWith("pruned")).toEqual([])
    expect(await real.exec(await replace(), "cat", "/site/pruned")).toBe("pruned")
  })

  test("are removed with the old task if no replacement comes", async () => {
    const { bench, old } = await beginUpdate("unused")
    await bench.remove(old)
    await eventually("the spare is removed", () => copiesWith("unused").length === 0)
  })
})
