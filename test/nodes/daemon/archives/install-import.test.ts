import fs from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { expect, it, onTestFinished, vi } from "vitest"
import { installImport } from "../../../../nodes/daemon/archives/install-import.ts"
import { readMark, writeMark } from "../../../../nodes/daemon/copier/marks.ts"

const command = { op: "import", name: "data", id: "new", labels: {}, isEmpty: false } as const

it.each([1, 2, 3, 4, 5])("an import that stops at flush %i keeps both copies, and can be repeated", async (last) => {
  const root = fs.mkdtempSync(join(tmpdir(), "drydock-import-"))
  onTestFinished(() => fs.rmSync(root, { recursive: true }))
  const dataOf = (name: string) => join(root, name, "_data")
  const exists = (name: string) => fs.existsSync(dirname(dataOf(name)))
  const engine: Parameters<typeof installImport>[0] = {
    async create(name) {
      if (!exists(name)) fs.mkdirSync(dataOf(name), { recursive: true })
      return dataOf(name)
    },
    find: async (name) => (exists(name) ? { Driver: "local", Mountpoint: dataOf(name) } : undefined),
    inspect: async ({ name, id }) => ({
      type: "inspected",
      name,
      id,
      found: "plain",
      containers: [],
      mark: readMark(dataOf(name)),
    }),
    remove: async (name) => fs.rmSync(join(root, name), { recursive: true, force: true }),
  }
  fs.writeFileSync(join(await engine.create("data", {}), "before"), "")
  fs.writeFileSync(join(await engine.create("data.import-new", {}), "imported"), "")
  await writeMark(dataOf("data"), { id: "old", generation: 3 })

  let flushes = 0
  const flush = vi.spyOn(fs, "fsync").mockImplementation((fd, end) => {
    end(fs.fstatSync(fd).isDirectory() && ++flushes === last ? new Error("killed") : null)
  })
  onTestFinished(() => flush.mockRestore())
  await expect(installImport(engine, command)).rejects.toThrow("killed")

  expect(await installImport(engine, command)).toBe(true)
  const files = fs.readdirSync(root).map((name) => `${name}: ${fs.readdirSync(dataOf(name))}`)
  expect(files).toEqual(["data: imported", "data.aside-new: before"])
  expect(readMark(dataOf("data"))).toEqual({ id: "new", generation: 0 })
})
