import fs, { statSync, writeFileSync } from "node:fs"
import { syncBuiltinESMExports } from "node:module"
import { expect, it, vi } from "vitest"
import { entryOf, opened, temporaryPath } from "./temporary.ts"

it("a failed write of the mark fails neither this save nor the next, and the next one repairs the mark", () => {
  const path = temporaryPath()
  const storage = opened(path)
  storage.save({ entries: [entryOf(1, 1)] })
  const write = vi.spyOn(fs, "writeSync").mockImplementation(() => {
    throw Object.assign(new Error("EIO: i/o error, write"), { code: "EIO", syscall: "write" })
  })
  syncBuiltinESMExports()
  storage.save({ entries: [entryOf(2, 1)] })
  expect(write).toHaveBeenCalledOnce()
  write.mockRestore()
  syncBuiltinESMExports()
  storage.save({ entries: [entryOf(3, 1)] })
  storage.close()
  expect(opened(path).load().entries).toHaveLength(3)
})

it("the lock file's content locks nobody out, and only the owner can read the files, however they were created", () => {
  const path = temporaryPath()
  for (const suffix of ["", "-lock"]) writeFileSync(path + suffix, "", { mode: 0o666 })
  writeFileSync(`${path}-lock`, "no database at all")
  opened(path).save({ entries: [entryOf(1, 1)] })
  for (const suffix of ["", "-lock", "-mark", "-wal", "-shm"])
    expect([suffix, statSync(path + suffix).mode & 0o777]).toEqual([suffix, 0o600])
})
