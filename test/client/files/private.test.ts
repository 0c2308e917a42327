import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { Cluster } from "../../../sim/index.ts"
import { drydock } from "../../cli/helper.ts"

/** A file that everybody may read, in a folder of its own. */
function publicFile(): { folder: string; file: string } {
  const folder = mkdtempSync(join(tmpdir(), "drydock-private-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, "out")
  writeFileSync(file, "")
  chmodSync(file, 0o644)
  return { folder, file }
}

it("a recording is private, also when it replaces a file", () => {
  const { file } = publicFile()
  new Cluster({ seed: 1, managers: 1, workers: 0 }).saveRecording(file)
  expect(statSync(file).mode & 0o777).toBe(0o600)
})

it.each([
  ["DB_PASSWORD", 0o600],
  ["LEVEL", 0o644],
])("compose config with the variable %s writes a file with the mode %i", async (name, mode) => {
  const { folder, file } = publicFile()
  writeFileSync(join(folder, "compose.yaml"), `services: { app: { image: nginx, environment: [${name}=tulip] } }`)
  await drydock(["compose", "config", "-o", file], {}, { cwd: folder })
  expect(statSync(file).mode & 0o777).toBe(mode)
})
