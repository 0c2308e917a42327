import { type FSWatcher, mkdtempSync, rmSync, watch } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished, vi } from "vitest"
import { changesIn } from "../../../client/compose/watch-files.ts"

it("a watch fails if a folder's watcher breaks, unless the folder has vanished", async () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-watch-"))
  const sample = watch(folder)
  sample.close()
  const prototype: FSWatcher = Object.getPrototypeOf(sample)
  const listen = vi.spyOn(prototype, "on")
  const stop = new AbortController()
  onTestFinished(() => {
    stop.abort()
    listen.mockRestore()
    rmSync(folder, { recursive: true })
  })

  const batches = changesIn([join(folder, "file")], () => false, stop.signal)
  const next = batches[Symbol.asyncIterator]().next()
  const watcher = listen.mock.contexts.at(-1) as FSWatcher
  for (const code of ["EPERM", "EIO"]) watcher.emit("error", Object.assign(new Error(code), { code }))

  await expect(next).rejects.toThrow(`cannot watch ${folder}: EIO`)
})
