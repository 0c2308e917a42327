import { expect, it } from "vitest"
import { Cluster, ConvergenceError } from "../../../sim/index.ts"
import { Checkout } from "../../client/deploy/project.ts"

const once = { deploy: { restart_policy: { condition: "none" } } }
const twice = { deploy: { restart_policy: { max_attempts: 1 } } }
const node = (code: string) => ({ image: "node:20", command: ["node", "-e", code] })
const replica = (test: string) => ({
  image: "redis:7.0",
  command: "redis-server --replicaof main 6379",
  healthcheck: { test, interval: "1s", retries: 2 },
})
const udp = 'require("dgram").createSocket("udp4").bind(53)'

function deployed(app: object): Cluster {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0, strict: true })
  cluster.deploy({ text: JSON.stringify({ services: { app: { ...once, ...app } } }) }, "shop")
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
  [
    "an error after which it exits with 0",
    { ...node(`try { ${udp} } catch (e) { console.error(e) }`), ...twice },
    /dgram/,
  ],
  ["WebAssembly", node("new WebAssembly.Memory({ initial: 1 })"), /WebAssembly/],
  ["a check with its own message", replica("redis-cli eval 'return 1' 0 || { echo down; exit 1; }"), /EVAL/],
  ["a standard module", { image: "python:3.12", command: ["python", "-c", "import smtplib"] }, /smtplib/],
  ["asyncio", { image: "python:3.12", command: ["python", "-c", "import asyncio"] }, /asyncio/],
  ["replication", replica("redis-cli info replication | grep master_link_status:up"), /INFO/],
])("the library cannot judge a task that fails for %s", (_, app, gap) => {
  expect(/cannot judge.*/.exec(failureOf(deployed(app)))?.[0]).toMatch(gap)
})

it.each([
  ["a crash after a gap", node(`try { ${udp} } catch (e) { console.error(e) }; nosuch()`), "nosuch"],
  ["a wrong check beside an ignored setting", replica("redis-cli -p 1 ping"), "failed its health check"],
  [
    "a wrong check beside a setting about errors",
    { ...replica("false"), command: "redis-server --stop-writes-on-bgsave-error no" },
    "failed its health check",
  ],
  [
    "a check whose program is missing",
    {
      ...replica("curl localhost"),
      ...node(`try { ${udp} } catch (e) { console.error(e) }; setInterval(() => {}, 1e6)`),
      image: "node:20-alpine",
    },
    "not found",
  ],
  ["a forgotten package", { image: "python:3.12", command: ["python", "-c", "import flask"] }, "flask"],
  ["an attribute of None", { image: "python:3.12", command: ["python", "-c", "None.split()"] }, "NoneType"],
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

it("a wait that ends during the start period cannot judge the health check either", async () => {
  const app = { image: "redis:7.0", healthcheck: { test: "redis-cli eval 'return 1' 0", start_period: "10m" } }
  expect(() => deployed(app).converge({ within: "20s" })).toThrow(/cannot judge.*EVAL/)

  const shop = new Checkout()
  shop.save({ app })
  expect(await shop.deploys(5, "--timeout", "20s")).toMatch(/cannot judge.*EVAL/)
})

it("a deploy and why say so too, with the exit code of a rollback", async () => {
  const shop = new Checkout()
  shop.save({ app: node("setInterval(() => {}, 1e6)") })
  await shop.deploys()
  shop.save({ app: node(udp) })
  expect(await shop.deploys(4)).toMatch(/cannot judge.*not simulated.*real engine/s)
  expect((await shop.run("why", "shop_app")).text).toMatch(/cannot judge.*not simulated/)
})
