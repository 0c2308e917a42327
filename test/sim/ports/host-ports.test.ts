import { describe, expect, it } from "vitest"
import { fetchFrom } from "../../../sim/ports/fetch.ts"
import { Checkout } from "../../client/deploy/project.ts"

const onManager = { placement: { constraints: ["node.hostname == manager1"] } }

it("a port that is bound to loopback is closed at the node's address", async () => {
  const shop = new Checkout()
  shop.save({ web: { image: "nginx", ports: ["127.0.0.1:9090:80"], deploy: onManager } })
  await shop.deploys()
  expect(fetchFrom(shop.cluster, "http://localhost:9090", {}).status).toBe(200)
  expect(() => fetchFrom(shop.cluster, "http://manager1:9090", {})).toThrow("Connection refused")
})

it("a server on the host's network responds at the node's address", async () => {
  const shop = new Checkout()
  await shop.run(..."service create -d --mode global --network host busybox httpd -f -p 9090 -h /etc".split(" "))
  shop.cluster.converge()
  expect(fetchFrom(shop.cluster, "http://manager1:9090/passwd", {}).body).toContain("root")
})

it("a standalone container reaches the routing mesh, and keeps a task from its host port", async () => {
  const shop = new Checkout()
  const run = async (line: string): Promise<string> => {
    const { code, text } = await shop.run(...line.split(" "))
    expect(code, text).toBe(0)
    shop.cluster.run("20s")
    return text
  }
  await run("service create -d --name mesh -p 8080:80 acme/shop")
  const script = `wget -qO- ${shop.cluster.node("worker1").Status.Addr}:8080`
  await run(`run -d --name client alpine ${script}`)
  expect(await run("logs client")).toContain("Service: mesh")

  await run("run -d --name old -p 9090:80 nginx")
  await run(
    "service create -d --name web --constraint node.hostname==manager1 -p mode=host,published=9090,target=80 nginx",
  )
  expect(await run("service ps --no-trunc web")).toContain("Bind for 0.0.0.0:9090 failed: port is already allocated")
  await run("rm -f old")
  expect(shop.cluster.running("web")).toHaveLength(1)
})

describe.each([
  ["a standalone container", "run -d --name client", "logs client"],
  ["a task", "service create -d --name client --restart-condition none", "service logs --raw client"],
])("at 127.0.0.1, %s", (_, start, logs) => {
  async function reached(network: string): Promise<ReadonlyArray<string>> {
    const shop = new Checkout({ managers: 1, workers: 0 })
    const script =
      "for port in 8080 8081 8082 8083 8084 8085; do wget -qO /dev/null 127.0.0.1:$port/passwd 2>/dev/null && echo $port; done"
    const server = "busybox httpd -f -h /etc -p"
    for (const line of [
      `service create -d -p 8080:80 ${server} 80`,
      `run -d -p 127.0.0.1:8081:80 ${server} 80`,
      `run -d --network host ${server} 127.0.0.1:8082`,
      `run -d -p ${shop.cluster.node("manager1").Status.Addr}:8083:80 ${server} 80`,
      `run -d -p 8084:80 ${server} 127.0.0.1:80`,
    ])
      expect(await shop.run(...line.split(" ")), line).toMatchObject({ code: 0 })
    shop.cluster.run("20s")
    await shop.run(...`${start} --network ${network} busybox sh -c`.split(" "), script)
    shop.cluster.run("20s")
    return (await shop.run(...logs.split(" "))).text.split("\n").filter(Boolean)
  }

  it("on the host's network reaches what listens on the host's loopback address", async () => {
    expect(await reached("host")).toEqual(["8080", "8081", "8082"])
  })

  it("on another network reaches nothing of its host", async () => {
    expect(await reached("bridge")).toEqual([])
  })
})
