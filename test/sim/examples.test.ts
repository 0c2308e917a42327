import { readdirSync, readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { deployProject } from "../../cli/library/index.ts"
import { Cluster } from "../../sim/cluster/cluster.ts"

/** The examples that are not stacks, and the tests that use them. */
const elsewhere: Readonly<Record<string, string>> = {
  ci: "install/hosts/image",
  edge: "live/https",
  guestbook: "cli/deploy/example.process",
  https: "live/https",
  prometheus: "nodes/daemon/metrics/cluster-metrics.process",
  python: "live/real-nodes/test-suite",
  "rehearsal.yml": "rehearsal/expectations",
  testing: "install/testing-example",
}

it.each(Object.entries(elsewhere))("examples/%s is covered by the test %s", (name, test) => {
  expect(readFileSync(`test/${test}.test.ts`, "utf8")).toContain(`examples/${name}`)
})

it.each(readdirSync("examples").filter((name) => !(name in elsewhere)))(
  "examples/%s runs, and no container fails",
  (name) => {
    const cluster = new Cluster({ seed: 1, managers: 3, workers: 3 })
    cluster.deploy({ path: `examples/${name}` }, "example")
    cluster.converge()
    cluster.run("1m")
    const containers = cluster.world.hosts.flatMap(({ engine }) => engine.containers())
    expect(containers.length).toBeGreaterThan(0)
    expect(containers.filter(({ State }) => State.ExitCode !== 0).map(({ Name }) => Name)).toEqual([])
  },
)

it.each(["--path.rootfs=/host", "-c/etc/false", "--shell=/bin/sh", "http://web/test", "--root=/usr/bin/curl"])(
  "the argument %s is not run as a program",
  (word) => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
    cluster.deploy({ text: `services: { a: { image: prom/node-exporter, command: ["${word}"] } }` }, "s")
    cluster.run("30s")
    expect(cluster.world.hosts[0]?.engine.containers().map(({ State }) => State.Status)).toEqual(["running"])
  },
)

it.each([
  [1, [], 1],
  [5, ["manager4", "manager5"], 3],
])("examples/edge on %i managers, without %j, runs %i Caddys", async (managers, excluded, count) => {
  const cluster = new Cluster({ seed: 1, managers, workers: 2 })
  for (const name of excluded) cluster.labelNode(name, { edge: "false" })
  cluster.deploy({ text: "{ services: { a: { image: nginx } }, networks: { default: { name: edge } } }" }, "site")
  await deployProject(cluster, { path: "examples/edge" })
  expect(cluster.tasks("edge_caddy")).toHaveLength(count)
})
