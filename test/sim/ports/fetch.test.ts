import { describe, expect, it } from "vitest"
import { type Cluster, FetchError, type FetchOptions } from "../../../sim/index.ts"
import { onWorker1, site, url } from "./site.ts"

function bodyOrCode(cluster: Cluster, host: string, options?: FetchOptions): string {
  try {
    return cluster.fetch(`http://${host}:8080/`, options).body
  } catch (error) {
    if (error instanceof FetchError) return error.code
    throw error
  }
}

function fromContainer(cluster: Cluster, host: string): string {
  const { stdout, stderr } = cluster.exec(
    cluster.running("site_probe")[0],
    `wget -T 5 -qO- ${cluster.node(host).Status.Addr}:8080`,
  )
  return stdout + stderr
}

const refused = /ECONNREFUSED|refused/
const unreachable = /EHOSTUNREACH|No route|unreachable/

describe.each([
  { client: "cluster.fetch", get: bodyOrCode },
  { client: "a container", get: fromContainer },
])("$client at a node's published port", ({ get }) => {
  it("reaches the tasks in turn, and is refused once there is none", () => {
    const cluster = site({}, { replicas: 2 })
    for (const host of ["manager1", "worker2"])
      expect([get(cluster, host), get(cluster, host)].sort()).toEqual(["v1 worker1", "v1 worker2"])
    cluster.scale("site_web", 0)
    cluster.converge()
    expect(get(cluster, "worker1")).toMatch(refused)
  })

  it("finds a host port only on the task's node", () => {
    const cluster = site({ ports: [{ target: 80, published: 8080, mode: "host" }] }, onWorker1)
    expect(get(cluster, "worker1")).toBe("v1 worker1")
    expect(get(cluster, "worker2")).toMatch(refused)
  })

  it.each(["8080:81", "8080:80/udp"])("is refused if the service publishes %s", (port) => {
    expect(get(site({ ports: [port] }), "worker1")).toMatch(refused)
  })

  it("fails across a cut, and at a host that has crashed", () => {
    const cluster = site({}, onWorker1)
    cluster.cut("worker1", "worker2", { oneWay: true })
    expect(get(cluster, "worker2")).toMatch(unreachable)
    cluster.heal()
    expect(get(cluster, "worker2")).toBe("v1 worker1")
    cluster.crash("worker2")
    expect(get(cluster, "worker2")).toMatch(unreachable)
  })

  it("waits for two round trips on a slow link", () => {
    const cluster = site({}, onWorker1)
    cluster.setLink("worker1", "worker2", { latency: 100 })
    const before = cluster.now
    expect(get(cluster, "worker2")).toBe("v1 worker1")
    expect(cluster.now - before).toBeCloseTo(400, -2)
  })

  it("gets no response from a task that hangs", () => {
    const cluster = site()
    cluster.hangTask(cluster.running("site_web")[0])
    expect(get(cluster, "worker1")).toMatch(refused)
  })
})

it("a container also needs its own link to the node", () => {
  const cluster = site({}, onWorker1)
  cluster.cut("manager1", "worker2")
  expect(fromContainer(cluster, "worker2")).toMatch(unreachable)
  expect(bodyOrCode(cluster, "worker2")).toBe("v1 worker1")
})

describe("cluster.fetch", () => {
  it("reaches the tasks in turn at localhost, also without a manager", () => {
    const cluster = site({}, { replicas: 2 })
    cluster.crash("manager1")
    expect([cluster.fetch(url).body, cluster.fetch(url).body].sort()).toEqual(["v1 worker1", "v1 worker2"])
  })

  it("sends a method, headers and a body, and returns any status", () => {
    const program = `require("http").createServer((request, response) => request.on("data", (body) => {
      response.writeHead(503, { "X-Host": request.headers.host })
      response.end([request.method, request.url, body].join(" "))
    })).listen(80)`
    const cluster = site({ image: "node:22", command: ["node", "-e", program] })
    expect(
      cluster.fetch(`${url}a?b`, { method: "put", headers: { host: "shop.example" }, body: "Grüße" }),
    ).toMatchObject({
      status: 503,
      headers: { "x-host": "shop.example" },
      body: "PUT /a?b Grüße",
    })
    expect(bodyOrCode(cluster, "localhost", { timeout: "5m" })).toBe("ETIMEDOUT")
  })

  it("gets a page with the task's names from a placeholder", () => {
    const cluster = site({ image: "acme/shop", command: undefined }, onWorker1)
    expect(cluster.fetch(url).body).toMatch(/^Service: site_web\nTask: site_web\.1\.\w+\nNode: worker1\n$/)
  })

  it("returns the status that follows early hints", () => {
    const response = "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n"
    const cluster = site({ command: ["sh", "-c", `printf '${response}' | nc -l -p 80; sleep 1d`] })
    expect(cluster.fetch(url).status).toBe(500)
  })

  it("is refused at a wrong target port of a built-in application", () => {
    const ports = ["8080:81", "8081:80"]
    const cluster = site({ image: "dockersamples/examplevotingapp_vote", command: undefined, ports })
    expect(bodyOrCode(cluster, "localhost")).toBe("ECONNREFUSED")
    expect(cluster.fetch("http://localhost:8081/").status).toBe(200)
  })

  it("refuses mistakes in its arguments", () => {
    const cluster = site()
    expect(() => cluster.fetch("localhost:8080")).toThrow("expected a URL")
    expect(() => cluster.fetch("https://localhost")).toThrow("TLS is not simulated")
    expect(() => cluster.fetch("http://worker9")).toThrow("there is no host worker9")
    expect(() => cluster.fetch(url, { headers: { A: "b\r\nC: d" } })).toThrow("not valid")
    expect(() => cluster.fetch(url, { timeout: 0 })).toThrow("above 0")
    expect(() => cluster.traffic(url, { rate: 0 })).toThrow("rate is a number")
  })
})
