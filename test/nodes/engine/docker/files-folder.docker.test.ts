import { execFileSync, spawnSync } from "node:child_process"
import { chownSync, existsSync, mkdirSync, mkdtempSync, readFileSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterEach, beforeEach, describe, expect, it } from "vitest"
import {
  mountTmpfs,
  moveFilesOutOfDataDir,
  removeFolder,
  taskFilesFolder,
} from "../../../../nodes/engine/docker/files-folder.ts"
import { missingDockerd } from "../../../support/dockerd.ts"

describe.skipIf(missingDockerd() !== undefined)("the folder of tasks' secrets and configs", () => {
  let dataDir: string
  let earlier: string

  beforeEach(() => {
    dataDir = mkdtempSync(join(tmpdir(), "drydock-files-"))
    earlier = join(dataDir, "files")
    mkdirSync(earlier)
  })

  afterEach(async () => {
    for (const folder of [join(earlier, "inner"), earlier, taskFilesFolder(dataDir), dataDir])
      await removeFolder(folder)
  })

  const mountNoexec = () => execFileSync("mount", ["-t", "tmpfs", "-o", "mode=0700,noexec", "tmpfs", earlier])
  const filesWithSecret = () => spawnSync("grep", ["-rl", "hush", dataDir], { encoding: "utf8" }).stdout

  function writeScript(folder: string): string {
    mkdirSync(folder)
    const path = join(folder, "0")
    writeFileSync(path, "#!/bin/sh\necho hush\n", { mode: 0o550 })
    chownSync(path, 7, 8)
    return path
  }

  it("files on the tmpfs of 0.3.0 leave the data directory, keep their paths and owners, and can be executed", async () => {
    mountNoexec()
    const path = writeScript(join(earlier, "app.1.task"))
    // The second time is the daemon's next start.
    for (let start = 0; start < 2; start++) {
      await moveFilesOutOfDataDir(dataDir)
      expect(filesWithSecret()).toBe("")
      expect(execFileSync(path, { encoding: "utf8" })).toBe("hush\n")
      expect(statSync(path)).toMatchObject({ uid: 7, gid: 8, mode: 0o100550 })
    }
  })

  it.each([
    ["on the disk", false],
    ["beneath a tmpfs", true],
  ])("secrets that a restored backup left %s are deleted there", async (_, isCovered) => {
    writeScript(join(earlier, "app.1.task"))
    if (isCovered) mountNoexec()
    await moveFilesOutOfDataDir(dataDir)
    expect(readFileSync("/proc/self/mounts", "utf8")).not.toContain(dataDir)
    expect(filesWithSecret()).toBe("")
  })

  it("the links in the data directory go once their containers have gone", async () => {
    writeScript(join(earlier, "app.1.task"))
    await moveFilesOutOfDataDir(dataDir)
    await removeFolder(taskFilesFolder(dataDir))
    await moveFilesOutOfDataDir(dataDir)
    expect(existsSync(earlier)).toBe(false)
  })

  it("files can be executed although the folder is inside a noexec tmpfs, as /run is", async () => {
    mountNoexec()
    await mountTmpfs(join(earlier, "inner"))
    expect(execFileSync(writeScript(join(earlier, "inner/task")), { encoding: "utf8" })).toBe("hush\n")
  })
})
