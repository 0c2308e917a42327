import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import tar from "tar-stream"
import { afterAll, expect, it, onTestFinished } from "vitest"
import { packContext, packPath } from "../../../client/files/archive.ts"

const context = mkdtempSync(join(tmpdir(), "context-"))
afterAll(() => rmSync(context, { recursive: true }))
mkdirSync(join(context, "lib/a"), { recursive: true })
for (const name of ["main.js", "lib/a/Dockerfile", "lib/a/b.js", "lib/c.js"]) writeFileSync(join(context, name), "")

it.each([
  ["", "Dockerfile", ["lib", "lib/a", "lib/a/Dockerfile", "lib/a/b.js", "lib/c.js", "main.js"]],
  ["lib", "Dockerfile", ["main.js"]],
  ["lib", "lib/a/Dockerfile", ["lib/a/Dockerfile", "main.js"]],
  ["lib\n!lib/a/b.js", "Dockerfile", ["lib/a/b.js", "main.js"]],
])("a .dockerignore of %j leaves exceptions and the Dockerfile in: %s", async (patterns, name, expected) => {
  writeFileSync(join(context, ".dockerignore"), patterns)
  const names: Array<string> = []
  for await (const entry of (await packContext(context, { name })).pipe(tar.extract())) {
    names.push(entry.header.name)
    entry.resume()
  }
  expect(names).toEqual([".dockerignore", ...expected])
})

it("a symlink is packed as a link, without its target", async () => {
  const linking = mkdtempSync(join(tmpdir(), "linking-"))
  onTestFinished(() => rmSync(linking, { recursive: true }))
  symlinkSync(context, join(linking, "out"))
  const found: Array<string> = []
  for await (const entry of packPath(linking, "").pipe(tar.extract())) {
    found.push(`${entry.header.type} ${entry.header.name}`)
    entry.resume()
  }
  expect(found).toEqual(["symlink out"])
})
