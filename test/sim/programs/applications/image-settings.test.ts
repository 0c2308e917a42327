import { expect, it } from "vitest"
import { Cluster } from "../../../../sim/cluster/cluster.ts"

function started(store: object): Cluster {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  cluster.deploy({ text: JSON.stringify({ services: { store }, volumes: { data: {} } }) }, "shop")
  cluster.converge()
  return cluster
}

const REDIS_ARGS = "--appendonly yes"

it.each<[object, string]>([
  [{ image: "redis:7", command: ["redis-server", "--appendonly yes"] }, "1"],
  [{ image: "redis:7", command: ["redis-server", '--APPENDONLY "yes"'] }, "1"],
  [{ image: "redis/redis-stack-server", environment: { REDIS_ARGS } }, "1"],
  [{ image: "redis/redis-stack:latest", environment: { REDIS_ARGS } }, "1"],
  [{ image: "redis:7", environment: { REDIS_ARGS } }, ""],
])("after a kill, Redis with %j has the value %j", (keys, value) => {
  const cluster = started({ ...keys, volumes: ["data:/data"] })
  const task = () => cluster.running("shop_store")[0]
  expect(cluster.exec(task(), "redis-cli set a 1").stdout).toBe("OK\n")
  cluster.run("30s")
  cluster.oomKill(task())
  cluster.run("10s")
  cluster.converge()
  expect(cluster.exec(task(), "redis-cli get a").stdout.trim()).toBe(value)
})

it.each([
  ["postgres:17", 0],
  ["postgres:17-alpine", 127],
])("in %s, /usr/bin/pg_isready exits with %i", (image, exitCode) => {
  const cluster = started({ image, environment: { POSTGRES_PASSWORD: "example" } })
  expect(cluster.exec(cluster.running("shop_store")[0], "/usr/bin/pg_isready")).toMatchObject({ exitCode })
})
