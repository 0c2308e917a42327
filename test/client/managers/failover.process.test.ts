import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { expect, it, onTestFinished } from "vitest"
import { processContext } from "../../../cli/process.ts"
import { main } from "../../../cli/run.ts"
import { splitHosts } from "../../../client/connection/address.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import { ConnectionError } from "../../../client/errors.ts"
import { failoverEngine } from "../../../client/managers/failover.ts"
import { Managers } from "../../../client/managers/managers.ts"
import { until } from "../../support/eventually.ts"

type State = "serves" | "is down" | "hangs" | "has no quorum" | "is a worker"

/** A host that answers with its name. */
async function hostNamed(name: string, cluster = "ours") {
  const self = { state: "serves" as State, address: "", writes: 0, unanswered: 0 }
  const server = createServer(({ method, url, socket }, response) => {
    const { state } = self
    if (method !== "GET") self.writes++
    self.unanswered++
    response.on("close", () => self.unanswered--)
    if (state === "hangs") return
    if (state === "is down") return void socket.destroy()
    const quorum = state === "has no quorum" ? { Error: state } : { Cluster: { ID: cluster } }
    if (url === "/info")
      response.end(JSON.stringify({ Swarm: { NodeID: name, ControlAvailable: state !== "is a worker", ...quorum } }))
    else if (state === "serves") response.end(name)
    else response.writeHead(state === "is a worker" ? 503 : 500).end(state)
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  onTestFinished(() => void server.close().closeAllConnections())
  self.address = `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`
  return self
}

async function twoHosts(secondCluster?: string) {
  const a = await hostNamed("a")
  const b = await hostNamed("b", secondCluster)
  const engine = failoverEngine(
    new Managers({ hosts: [a.address, b.address], connect: (host) => httpEngine(host, "test") }),
  )
  return { a, b, engine }
}

const failures = ["is down", "hangs", "has no quorum", "is a worker"] as const

it.each(failures)("a read moves on from a host that %s, and leaves no request open", async (state) => {
  const { a, b, engine } = await twoHosts()
  expect(await engine.get("/services")).toBe("a")
  a.state = state
  expect(await Promise.all([engine.get("/services"), engine.get("/tasks")])).toEqual(["b", "b"])
  expect(engine.host).toBe(b.address)
  await until(() => a.unanswered === 0)
})

it.each(failures)("a first write is not sent to a host that %s", async (state) => {
  const { a, engine } = await twoHosts()
  a.state = state
  expect(await engine.post("/services/create")).toBe("b")
  expect(a.writes).toBe(0)
})

it.each(["is down", "hangs"] as const)(
  "a write that reached a host that %s fails, and the next goes to another",
  async (state) => {
    const { a, b, engine } = await twoHosts()
    await engine.get("/services")
    a.state = state
    await expect(engine.post("/services/create")).rejects.toThrow(ConnectionError)
    expect([a.writes, b.writes]).toEqual([1, 0])
    expect(await engine.post("/services/create")).toBe("b")
  },
)

it("a signal ends a request and its search while all hosts hang", async () => {
  const { a, b, engine } = await twoHosts()
  a.state = "hangs"
  b.state = "hangs"
  const controller = new AbortController()
  const request = engine.get("/services", { signal: controller.signal })
  await until(() => b.unanswered > 0)
  controller.abort()
  await expect(request).rejects.toThrow(ConnectionError)
  await until(() => a.unanswered + b.unanswered === 0)
})

it("a command does not continue in another cluster", async () => {
  const { a, b, engine } = await twoHosts("theirs")
  await engine.get("/services")
  a.state = "is down"
  await expect(engine.get("/services")).rejects.toThrow(`No other manager took over: ${b.address}`)
})

it.each([
  ["service rm web", 1],
  ["rm web", 0],
  ["rmi nginx", 0],
  ["volume rm data", 0],
  ["swarm leave --force", 0],
  ["node update --availability drain self", 0],
])("with the first host down, %s sends %i writes to the second", async (line, writes) => {
  const { a, b } = await twoHosts()
  a.state = "is down"
  const code = await main(["-H", a.address, "-H", b.address, ...line.split(" ")], {
    ...processContext,
    out() {},
    err() {},
  })
  expect([b.writes, code]).toEqual([writes, 1 - writes])
})

it("a list of addresses is split at commas, except in the path of a socket", () => {
  expect(splitHosts("a:1, b:2,unix:///x,y.sock,ssh://me@c/d.sock,tcp://[::1]:3,")).toEqual([
    "a:1",
    "b:2",
    "unix:///x,y.sock",
    "ssh://me@c/d.sock",
    "tcp://[::1]:3",
  ])
})
