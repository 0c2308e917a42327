import { expect, it, onTestFinished, vi } from "vitest"
import { Cluster } from "../../../sim/index.ts"

const said = /^drydock: moved_db has moved to \w+ and started on an empty volume.* set drydock\.volume=follow [^\n]*$/

it.each([
  [
    "says once that a database has moved to an empty volume",
    "moved",
    "postgres:17",
    [],
    [[expect.stringMatching(said)]],
  ],
  ["is silent if the database has the label", "labelled", "postgres:17", ["drydock.volume=follow"], []],
  ["is silent if each node is meant to have a volume", "spread", "postgres:17", ["drydock.volume=per-node"], []],
  ["is silent about an image that is not known to keep data", "unknown", "shop/web:1", [], []],
])("without protection by default, the library %s", (_, stack, image, labels, calls) => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 2, strict: false })
  cluster.request({ op: "volume.default", policy: "per-node" })
  const volumes = ["data:/var/lib/postgresql/data"]
  const db = { image, environment: { POSTGRES_PASSWORD: "example" }, volumes, deploy: { labels } }
  cluster.deploy({ text: JSON.stringify({ services: { db }, volumes: { data: {} } }) }, stack)
  cluster.converge()

  for (let drains = 0; drains < 2; drains++) {
    cluster.drain(cluster.hostOf(cluster.running(`${stack}_db`)[0]))
    cluster.converge()
  }
  expect(warn.mock.calls).toEqual(calls)
})

it("as Swarm, a database that moves to the empty volume of a read-only backup service gets its warning", () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const cluster = new Cluster({ orchestrator: "swarm", seed: 1, managers: 1, workers: 2, strict: false })
  const db = {
    image: "postgres:17",
    environment: { POSTGRES_PASSWORD: "example" },
    volumes: ["data:/var/lib/postgresql/data"],
  }
  const backup = { image: "shop/backup", volumes: ["data:/data:ro"], deploy: { mode: "global" } }
  cluster.deploy({ text: JSON.stringify({ services: { db, backup }, volumes: { data: {} } }) }, "backed")
  cluster.converge()

  cluster.drain(cluster.hostOf(cluster.running("backed_db")[0]))
  cluster.converge()

  expect(warn.mock.calls).toEqual([[expect.stringMatching(/backed_db has moved .* add a placement constraint/)]])
})
