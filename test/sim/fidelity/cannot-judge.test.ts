import { expect, it } from "vitest"
import { Cluster, ConvergenceError } from "../../../sim/index.ts"
import { Checkout } from "../../cli/deploy/project.ts"

const once = { deploy: { restart_policy: { condition: "none" } } }
const node = (code: string) => ({ image: "node:20", command: ["node", "-e", code] })
const replica = (test: string) => ({
  image: "redis:7.0",
  command: "redis-server --replicaof main 6379",
  healthcheck: { test, interval: "1s", retries: 2 },
})
const udp = 'require("dgram").createSocket("udp4").bind(53)'

function deployed(app: object): Cluster {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0, strict: true })
  cluster.deploy({ text: JSON.stringify({ services: { app: { ...app, ...once } } }) }, "shop")
  return cluster
}

function failureOf(cluster: Cluster): string {
  try {
    cluster.converge()
  } catch (error) {
    if (error instanceof ConvergenceError) return error.message
    throw error
  }
  return expect.unreachable("it has converged")
}

it.each([
  ["UDP", node(udp), /dgram|UDP/],
  ["a key pair", node('require("crypto").generateKeyPairSync("ed25519")'), /key/i],
  ["an error that it logs", node(`try { ${udp} } catch (e) { console.error(e); process.exit(2) }`), /dgram|UDP/],
  ["asyncio", { image: "python:3.12", command: ["python", "-c", "import asyncio"] }, /asyncio/],
  ["replication", replica("redis-cli info replication | grep master_link_status:up"), /INFO/],
])("the library cannot judge a task that fails for %s", (_, app, gap) => {
  expect(/cannot judge.*/.exec(failureOf(deployed(app)))?.[0]).toMatch(gap)
})

it.each([
  ["a crash after a gap", node(`try { ${udp} } catch (e) { console.error(e) }; nosuch()`), "nosuch"],
  ["a wrong check beside an ignored setting", replica("redis-cli -p 1 ping"), "failed its health check"],
])("%s is the stack's own fault", (_, app, cause) => {
  const message = failureOf(deployed(app))
  expect(message).toContain(cause)
  expect(message).not.toContain("cannot judge")
})

it("a placeholder that a test kills has not failed for a gap", () => {
  const cluster = deployed({ image: "eclipse-temurin:21", command: ["sh", "-c", "java -jar app.jar"] })
  cluster.run("20s")
  cluster.failTask(cluster.running()[0], { exitCode: 1 })
  expect(failureOf(cluster)).not.toContain("cannot judge")
})

it("a deploy and why say so too, with the exit code of a rollback", async () => {
  const shop = new Checkout()
  shop.save({ app: node("setInterval(() => {}, 1e6)") })
  await shop.deploys()
  shop.save({ app: node(udp) })
  expect(await shop.deploys(4)).toMatch(/cannot judge.*not simulated.*real engine/s)
  expect((await shop.run("why", "shop_app")).text).toMatch(/cannot judge.*not simulated/)
})
