import { mkdirSync, mkdtempSync, readdirSync, rmSync, truncateSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { DiskFiles } from "../../../../nodes/daemon/copier/disk-files.ts"
import { changeManifest, manifestFile, readManifest } from "../../../../nodes/engine/project-files/manifest.ts"
import { until } from "../../../support/eventually.ts"

function volume() {
  const root = mkdtempSync(join(tmpdir(), "drydock-manifest-"))
  onTestFinished(() => rmSync(root, { recursive: true }))
  mkdirSync(join(root, "copy"))
  const files = new DiskFiles(root)
  return {
    change: (image: string) => changeManifest(files, "copy", { image }),
    image: () => readManifest(files, "copy").image,
    flushed: () => until(() => readdirSync(join(root, "copy")).length === 1),
    // What a power cut leaves of a file that was renamed before it was flushed.
    tear: () => truncateSync(join(root, "copy", manifestFile)),
  }
}

describe.skipIf(process.platform !== "linux")("a manifest that is changed without waiting for the disk", () => {
  it("is the last flushed version after a power cut", async () => {
    const { change, image, flushed, tear } = volume()
    change("first")
    await flushed()
    change("second")
    change("third")
    expect(image()).toBe("third")
    tear()
    expect(image()).toBe("first")
  })

  it("is empty after a power cut if no version was flushed", () => {
    const { change, image, tear } = volume()
    change("first")
    tear()
    expect(image()).toBeUndefined()
  })
})
