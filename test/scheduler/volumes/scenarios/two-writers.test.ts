// docs/concepts/data.md: a long-running writer with one replica never starts on an empty volume by itself.
// The scenarios are judged by containers and their files.

import { describe, expect, it } from "vitest"
import { Cluster } from "../../../../sim/index.ts"

const programs = {
  "an application": { image: "alpine:3.20", command: "sleep 1d", init: true, folder: "/data" },
  Postgres: { image: "postgres:17", environment: { POSTGRES_PASSWORD: "example" }, folder: "/var/lib/postgresql/data" },
  Redis: { image: "redis:7", folder: "/data" },
}
type Program = keyof typeof programs

/** The ways to keep two services from sharing a node. Each gives the keys of the service in a zone. */
const separations = {
  zones: (zone: string) => ({ deploy: { placement: { constraints: [`node.labels.zone==${zone}`] } } }),
  "a host port": () => ({ ports: [{ target: 80, published: 80, mode: "host" }], deploy: onWorkers }),
  memory: () => ({ deploy: { ...onWorkers, resources: { reservations: { memory: "5G" } } } }),
}
const onWorkers = { placement: { constraints: ["node.role==worker"] } }

const keys = ["first", "second"] as const
type Key = (typeof keys)[number]

/** Two services that mount the volume "data" on four workers in two zones. Each has written its own name to a file. */
function pair(first: Program, second: Program, separation: keyof typeof separations, isInTurn = false) {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 4 })
  for (const number of [1, 2, 3, 4]) cluster.labelNode(`worker${number}`, { zone: number < 3 ? "a" : "b" })
  const chosen = { first: programs[first], second: programs[second] }
  function serviceOf(key: Key): object {
    const { folder, ...program } = chosen[key]
    return { ...program, volumes: [`data:${folder}`], ...separations[separation](key === "first" ? "a" : "b") }
  }
  const services = { first: serviceOf("first"), second: serviceOf("second") }
  function deploy(wanted: object): void {
    cluster.deploy({ text: JSON.stringify({ services: wanted, volumes: { data: {} } }) }, "shop")
    cluster.run("40s")
  }
  const hostOf = (key: Key): string => cluster.containers(`shop_${key}`)[0]?.host ?? expect.unreachable(key)
  /** What each running container of the service has in its file. */
  const read = (key: Key): ReadonlyArray<string> =>
    cluster.running(`shop_${key}`).map((task) => cluster.exec(task, `cat ${chosen[key].folder}/name`).stdout.trim())

  if (isInTurn) deploy({ first: services.first })
  deploy(services)
  for (const key of keys) cluster.exec(cluster.running(`shop_${key}`)[0], `echo ${key} > ${chosen[key].folder}/name`)
  return { cluster, services, deploy, hostOf, read }
}

const names = Object.keys(programs) as ReadonlyArray<Program>

describe.each(Object.keys(separations) as ReadonlyArray<keyof typeof separations>)(
  "two writers of one volume that are kept apart by %s",
  (separation) => {
    const pairs = names.flatMap((first) =>
      names.flatMap((second) => ["together", "in turn"].map((order) => [first, second, order] as const)),
    )

    // Only constraints show the deploy that a later Postgres will not be placed on the directory of the first.
    const refused = pairs.find((row) => row.join() === "Postgres,Postgres,in turn" && separation !== "zones")
    if (refused)
      it("are refused if the second is a later Postgres beside another", () => {
        expect(() => pair("Postgres", "Postgres", separation, true)).toThrow("would both run a database")
      })

    it.each(pairs.filter((row) => row !== refused))(
      "both keep their files through crashes and drains: %s and %s, deployed %s",
      (first, second, order) => {
        const { cluster, hostOf, read } = pair(first, second, separation, order === "in turn")
        const runInDrain: Array<Key> = []
        for (const key of keys) {
          const lost = hostOf(key)
          cluster.crash(lost)
          cluster.run("45s")
          expect(read(key), `${key} without its node`).toEqual([])
          cluster.start(lost)
          cluster.run("30s")

          cluster.drain(lost)
          cluster.run("30s")
          expect([[], [key]], `${key} in the drain`).toContainEqual(read(key))
          if (read(key).length > 0 && hostOf(key) !== lost) runInDrain.push(key)
          cluster.activate(lost)
          cluster.run("30s")
          expect(keys.map(read)).toEqual([["first"], ["second"]])
        }
        expect(runInDrain).toHaveLength(1)
      },
    )
  },
)

describe("the second of two applications that a host port keeps apart", () => {
  type Scene = ReturnType<typeof pair>
  const perNode = { deploy: { ...onWorkers, labels: { "drydock.volume": "per-node" } } }
  const applications = () => pair("an application", "an application", "a host port")

  it.each<readonly [string, (scene: Scene) => unknown]>([
    ["the first is removed", ({ cluster }) => cluster.removeService("shop_first")],
    ["the first is scaled to 0", ({ cluster }) => cluster.scale("shop_first", 0)],
    [
      "the first gets per-node",
      ({ deploy, services }) => deploy({ ...services, first: { ...services.first, ...perNode } }),
    ],
    [
      "the stack is removed and deployed again",
      ({ cluster, deploy, services }) => {
        cluster.removeStack("shop")
        cluster.run("30s")
        deploy({ second: services.second, first: services.first })
      },
    ],
    [
      "the default was per-node when they started last",
      ({ cluster }) => {
        cluster.request({ op: "volume.default", policy: "per-node" })
        cluster.run("10s")
        cluster.request({ op: "volume.default", policy: "auto" })
      },
    ],
  ])("waits for its lost node after %s", (_, change) => {
    const scene = applications()
    const { cluster, hostOf, read } = scene
    change(scene)
    cluster.run("30s")
    const host = hostOf("second")
    cluster.crash(host)
    cluster.run("1m")
    expect(read("second")).toEqual([])
    cluster.start(host)
    cluster.run("1m")
    expect(read("second")).toEqual(["second"])
  })

  it("waits when its node is removed from the swarm, until it gets per-node", () => {
    const { cluster, deploy, hostOf, read, services } = applications()
    const host = hostOf("second")
    cluster.crash(host)
    cluster.run("1m")
    cluster.removeNode(host, { force: true })
    cluster.run("1m")
    expect(read("second")).toEqual([])
    deploy({ ...services, second: { ...services.second, ...perNode } })
    expect(read("second")).toEqual([""])
  })

  it("starts on no third node when a constraint excludes its own", () => {
    const { deploy, hostOf, read, services } = applications()
    const placement = { constraints: ["node.role==worker", `node.hostname!=${hostOf("second")}`] }
    deploy({ ...services, second: { ...services.second, deploy: { placement } } })
    expect(read("second")).toEqual([])
    deploy(services)
    expect(read("second")).toEqual(["second"])
  })
})
