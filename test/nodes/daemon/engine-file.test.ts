import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterEach, beforeEach, expect, it } from "vitest"
import { file } from "../../../core/files/entry.ts"
import { Random } from "../../../core/random.ts"
import { pack } from "../../../core/tar/tar.ts"
import { EngineFile } from "../../../machine/daemon/engine-file.ts"
import type { EngineRequest } from "../../../machine/engine/engine-request.ts"
import { SimulatedEngine } from "../../../machine/engine/simulated-engine.ts"

let folder = ""
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "drydock-engine-"))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const refused = (error: unknown): void => {
  throw error
}

function engineWith(...requests: ReadonlyArray<EngineRequest>): SimulatedEngine {
  const engine = new SimulatedEngine({ random: new Random("engine file"), now: 0 })
  for (const request of requests) engine.step(0, { type: "request", request })
  return engine
}

const imported = (name: string, text: string): EngineRequest => ({
  op: "make-image",
  settings: {},
  step: {},
  layer: { archive: pack([["note", file(text)]]).toString("base64") },
  reference: `${name}:latest`,
})

it("keeps the files of images, each layer in a file that is written once and goes with its image", () => {
  const engine = engineWith(imported("one", "first"), imported("two", "second"))
  const kept = new EngineFile(join(folder, "engine.json"), refused)
  kept.save(engine)
  const layers = () => readdirSync(join(folder, "layers")).map((name) => statSync(join(folder, "layers", name)).ino)
  const before = layers()
  expect(before).toHaveLength(2)

  const restored = new EngineFile(join(folder, "engine.json"), refused).load()
  const again = new SimulatedEngine({ random: new Random("again"), now: 0, ...(restored && { restored }) })
  const note = again.imageFiles(again.image("two")?.Id ?? "").entries.get("note")
  expect(note?.type === "file" && note.data).toBe("second")

  const id = engine.image("one")?.Id ?? ""
  engine.step(0, { type: "request", request: { op: "remove-image", id } })
  kept.save(engine)
  expect(layers()).toHaveLength(1)
  expect(before).toContain(layers()[0])
})

it("says which layer is damaged, and what to do", () => {
  new EngineFile(join(folder, "engine.json"), refused).save(engineWith(imported("one", "first")))
  const [name = ""] = readdirSync(join(folder, "layers"))
  writeFileSync(join(folder, "layers", name), "")
  const load = () => new EngineFile(join(folder, "engine.json"), refused).load()
  expect(load).toThrow(`${name} cannot be read: it is damaged. Remove ${folder}/engine.json to begin with an engine`)
})
