import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest"
import { file } from "../../../../core/files/entry.ts"
import { Random } from "../../../../core/random.ts"
import { pack } from "../../../../core/tar/tar.ts"
import { EngineFile } from "../../../../sim/docker/daemon/engine-file.ts"
import { SimulatedRunner } from "../../../../sim/docker/daemon/runner.ts"
import type { EngineRequest } from "../../../../sim/docker/engine/engine-request.ts"
import { SimulatedEngine } from "../../../../sim/docker/engine/simulated-engine.ts"
import { plainVolume } from "../../../../sim/docker/engine/volumes/mounts.ts"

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

it("saves a large state only after a pause, for a client, or when the daemon stops", () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const archive = pack([["note", file("a".repeat(2e5))]]).toString("base64")
  const engine = engineWith({ op: "create-volume", volume: plainVolume("data", 0), archive })
  const kept = new EngineFile(join(folder, "engine.json"), refused)
  const isSaved = (name: string) => readFileSync(join(folder, "engine.json")).includes(`${name}:latest`)
  kept.save(engine)
  engine.step(0, { type: "request", request: imported("one", "first") })
  kept.save(engine)
  expect(isSaved("one")).toBe(false)
  vi.runOnlyPendingTimers()
  expect(isSaved("one")).toBe(true)
  engine.step(0, { type: "request", request: imported("two", "second") })
  kept.save(engine, true)
  expect(isSaved("two")).toBe(true)
  for (const name of ["three", "four"]) {
    engine.step(0, { type: "request", request: imported(name, name) })
    kept.save(engine)
  }
  expect(isSaved("four")).toBe(false)
  kept.saveForClient(engine)
  expect(isSaved("four")).toBe(true)
})

it("saves a changed file a moment later, although no container has changed", () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const engine = engineWith()
  const kept = new EngineFile(join(folder, "engine.json"), refused)
  kept.save(engine)

  const archive = pack([["rows", file("100")]]).toString("base64")
  engine.step(0, { type: "request", request: { op: "extract", path: "/", archive } })
  kept.save(engine)
  vi.runOnlyPendingTimers()

  expect(kept.load()?.files?.host.entries.get("rows")).toMatchObject({ data: "100" })
})

it("says which layer is damaged, and what to do", () => {
  new EngineFile(join(folder, "engine.json"), refused).save(engineWith(imported("one", "first")))
  const [name = ""] = readdirSync(join(folder, "layers"))
  writeFileSync(join(folder, "layers", name), "")
  const load = () => new EngineFile(join(folder, "engine.json"), refused).load()
  expect(load).toThrow(
    `${name} cannot be read: it is damaged. Remove ${folder}/engine.json to start with an empty engine`,
  )
})

const base64 = (text: string): string => Buffer.from(text).toString("base64")

/** Saves an engine with a running container that has a secret, and a config into which a template has put one. */
function saveWithSecrets(path: string): SimulatedEngine {
  const engine = new SimulatedEngine({ random: new Random("secrets"), now: 0, cached: ["nginx:alpine"] })
  const container = {
    name: "web.1.task",
    labels: {},
    spec: { ContainerSpec: { Image: "nginx:alpine" } },
    secrets: [{ id: "s1", spec: { Name: "password", Data: base64("hunter2") } }],
    configs: [{ id: "c1", spec: { Name: "url", Data: base64("db:hunter2"), Templating: { Name: "golang" } } }],
  }
  engine.step(0, { type: "command", number: 1, command: { op: "create", container } })
  engine.step(10_000, { type: "wake" })
  const containerId = engine.containers()[0]?.Id ?? ""
  engine.step(10_000, { type: "command", number: 2, command: { op: "start", containerId } })
  engine.step(20_000, { type: "wake" })
  new EngineFile(path, refused).save(engine)
  return engine
}

/** The container after a restart of the daemon. */
function afterRestart(path: string) {
  const file = new EngineFile(path, refused)
  const runner = new SimulatedRunner({
    now: () => 30_000,
    random: new Random("again"),
    event: () => {},
    message: () => {},
    file,
  })
  const [container] = runner.engine.containers()
  runner.stop()
  // Saving an empty engine deletes the key.
  file.save(engineWith(), true)
  return container
}

it("containers keep their secrets when the daemon restarts, although the file does not reveal them", () => {
  const path = join(folder, "engine.json")
  const [before] = saveWithSecrets(path).containers()
  for (const secret of ["hunter2", base64("hunter2"), base64("db:hunter2")])
    expect(readFileSync(path, "utf8")).not.toContain(secret)
  expect(afterRestart(path)).toMatchObject({ State: { Status: "running" }, Request: before?.Request })
})

it("a container whose secrets cannot be decrypted exits instead of running with empty ones", () => {
  const path = join(folder, "engine.json")
  saveWithSecrets(path)
  const backup = readFileSync(path)
  afterRestart(path)
  writeFileSync(path, backup)
  expect(afterRestart(path)?.State.Status).toBe("exited")
})

it("an engine starts empty if a power cut has left its file without content", () => {
  const path = join(folder, "engine.json")
  writeFileSync(path, "")
  expect(new EngineFile(path, refused).load()).toBeUndefined()
})
