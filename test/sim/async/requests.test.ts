import { once } from "node:events"
import http from "node:http"
import net from "node:net"
import { text } from "node:stream/consumers"
import { setTimeout as sleep } from "node:timers/promises"
import { describe, expect, it, onTestFinished } from "vitest"
import type { AsyncCluster } from "../../../sim/async/index.ts"
import { httpUrl, post, smallCluster, web } from "./support.ts"

const ping = (cluster: AsyncCluster, host: string): Promise<string> =>
  fetch(`${httpUrl(cluster, host)}/_ping`).then((response) => response.text())

/** Runs a container, a command in it over a hijacked connection, and follows its log. */
async function useContainer(url: string): Promise<string> {
  await (await post(`${url}/images/create?fromImage=alpine&tag=3.20`)).text()
  const spec = { Image: "alpine:3.20", Tty: true, Cmd: ["sh", "-c", "sleep 30; echo done"] }
  await (await post(`${url}/containers/create?name=one`, spec)).text()
  await post(`${url}/containers/one/start`)
  const created = await post(`${url}/containers/one/exec`, { Cmd: ["echo", "hello"], AttachStdout: true, Tty: true })
  const { Id } = (await created.json()) as { Id: string }
  const headers = { connection: "Upgrade", upgrade: "tcp", "content-type": "application/json" }
  const start = http.request(`${url}/exec/${Id}/start`, { method: "POST", headers }).end(`{"Tty":true}`)
  const [, socket, head] = await once(start, "upgrade")
  const output = head + (await text(socket))
  return output + (await (await fetch(`${url}/containers/one/logs?follow=1&stdout=1`)).text())
}

describe("a tool's requests", () => {
  it("run containers, exec and followed logs, the same way in clusters that run at once", async () => {
    const clusters = [1, 1, 2].map((seed) => smallCluster({ seed, trace: true }))
    const outputs = await Promise.all(clusters.map((one) => one.call(() => useContainer(httpUrl(one, "worker1")))))
    expect(new Set(outputs)).toEqual(new Set(["hello\r\ndone\r\n"]))
    const [first, same, other] = clusters.map((cluster) => cluster.digest())
    expect(same).toBe(first)
    expect(other).not.toBe(first)
  })

  it("get the status that why and stack wait need, from managers only", async () => {
    const cluster = smallCluster()
    const status = (host: string) =>
      cluster.call(async () => (await fetch(`${httpUrl(cluster, host)}/drydock/status`)).json())
    expect(await status("manager1")).toMatchObject({ problems: [], nodes: [{}, {}] })
    expect(await status("worker1")).toEqual({ message: "This node is not a swarm manager." })
  })

  it("reach a host by its name and by its node's address", async () => {
    const cluster = smallCluster()
    for (const host of ["worker1", cluster.node("worker1").Status.Addr]) {
      const info = await cluster.call(async () => (await fetch(`http://${host}:2375/info`)).json())
      expect(info).toMatchObject({ Name: "worker1" })
    }
  })

  it("take effect when their answer is lost", async () => {
    const cluster = smallCluster()
    cluster.loseNextAnswer(/POST .*create/)
    const create = () => post(`${httpUrl(cluster, "manager1")}/services/create`, web)
    await expect(cluster.call(create)).rejects.toMatchObject({ cause: { code: "ECONNRESET" } })
    expect((await cluster.call(create)).status).toBe(409)
    expect(cluster.requests.map(({ answerLost }) => answerLost)).toEqual([true, false])
  })

  it("wait for a frozen host until it is thawed", async () => {
    const cluster = smallCluster()
    const answers: Array<string> = []
    cluster.freeze("worker1")
    cluster.launch(async () => answers.push(await ping(cluster, "worker1")))
    await cluster.run("5s")
    expect(answers).toEqual([])
    cluster.thaw("worker1")
    await cluster.run("1s")
    expect(answers).toEqual(["OK"])
  })

  it("cannot connect to a crashed host, and can once it is back", async () => {
    const cluster = smallCluster()
    cluster.crash("worker1")
    const act = () => ping(cluster, "worker1")
    await expect(cluster.call(act)).rejects.toMatchObject({ cause: { code: "EHOSTUNREACH" } })
    cluster.start("worker1")
    expect(await cluster.call(act)).toBe("OK")
  })

  it.each([
    ["stop", "UND_ERR_SOCKET", 1],
    ["crash", "UND_ERR_BODY_TIMEOUT", 300],
  ] as const)("for a stream end after a host's %s with %s, within %d s", async (fault, code, limit) => {
    const cluster = smallCluster()
    const follow = async () => {
      const response = await fetch(`${httpUrl(cluster, "worker1")}/events`)
      await sleep(1_000)
      cluster[fault]("worker1")
      await response.text()
    }
    await expect(cluster.call(follow, { within: `${limit + 2}s` })).rejects.toMatchObject({ cause: { code } })
  })

  it("are aborted by their signal, also in the body", async () => {
    const cluster = smallCluster()
    const url = `${httpUrl(cluster, "manager1")}/events`
    const follow = async () => (await fetch(url, { signal: AbortSignal.timeout(2_000) })).text()
    await expect(cluster.call(follow)).rejects.toMatchObject({ name: "TimeoutError" })
  })

  it("reach no real port, whether that is allowed or not", async () => {
    let connections = 0
    const server = net.createServer(() => connections++).listen(0, "127.0.0.1")
    onTestFinished(() => void server.close())
    await once(server, "listening")
    const { port } = server.address() as net.AddressInfo
    const attempts = [
      () => fetch(`http://127.0.0.1:${port}/`),
      () => fetch(`https://127.0.0.1:${port}/`),
      () => once(net.connect(port, "127.0.0.1"), "connect"),
    ]
    for (const attempt of attempts) {
      await expect(smallCluster().call<unknown>(attempt)).rejects.toMatchObject({ kind: "outside" })
      await expect(smallCluster({ allow: ["outside"] }).call<unknown>(attempt)).rejects.toThrow(/fetch failed|UNREACH/)
    }
    expect(connections).toBe(0)
  })

  it("are refused in a sentence outside launch and call", async () => {
    const cluster = smallCluster()
    const sentence = expect.stringContaining("make the request inside cluster.call()")
    await expect(ping(cluster, "manager1")).rejects.toMatchObject({ cause: { message: sentence } })
    await expect(once(http.get(httpUrl(cluster, "manager1")), "response")).rejects.toMatchObject({ message: sentence })
  })
})
