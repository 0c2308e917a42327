import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest"
import { type ServedSimulation, serveSimulation } from "../../../support/served-simulation.ts"

let served: ServedSimulation
beforeAll(async () => {
  served = await serveSimulation("differences")
  await ask("POST", "/images/create?fromImage=redis&tag=latest")
})
afterAll(() => served.close())

async function ask(method: string, path: string, body?: object): Promise<string> {
  const host = (served.hosts.get("worker1") ?? "").replace("tcp:", "http:")
  const headers = { "Content-Type": "application/json", "X-Registry-Auth": "e30=" }
  return (await fetch(host + path, { method, headers, ...(body && { body: JSON.stringify(body) }) })).text()
}

test("ports that are exposed and not published are listed while their container runs", async () => {
  const HostConfig = { PortBindings: { "80/tcp": [{ HostIp: "127.0.0.1", HostPort: "38081" }] } }
  await ask("POST", "/containers/create?name=exposed", {
    Image: "redis",
    ExposedPorts: { "53/udp": {}, "80/tcp": {} },
    HostConfig,
  })
  const inspected = async () => JSON.parse(await ask("GET", "/containers/exposed/json")).NetworkSettings.Ports
  expect(await inspected()).toEqual({})
  await ask("POST", "/containers/exposed/start")
  expect(await inspected()).toEqual({ "53/udp": null, "6379/tcp": null, "80/tcp": HostConfig.PortBindings["80/tcp"] })
  const [{ Ports }] = JSON.parse(await ask("GET", `/containers/json?filters={"expose":["6379"]}`))
  expect(Ports).toEqual([
    { IP: "127.0.0.1", PrivatePort: 80, PublicPort: 38_081, Type: "tcp" },
    { PrivatePort: 6379, Type: "tcp" },
    { PrivatePort: 53, Type: "udp" },
  ])
})

test("creating a container warns that each bind mount is a copy, and of no volume", async () => {
  const folder = mkdtempSync(join(tmpdir(), "bound-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const HostConfig = { Binds: [`${folder}:/a`, "named:/b"], Mounts: [{ Type: "bind", Source: folder, Target: "/c" }] }
  const { Warnings } = JSON.parse(await ask("POST", "/containers/create", { Image: "redis", HostConfig }))
  expect(Warnings.toSorted()).toEqual(["/a", "/c"].map((path) => expect.stringContaining(`mount at ${path} is a copy`)))
})

test.for(["student/pong", "ghcr.io/student/pong"])("a push of %s says that it is not simulated", async (name) => {
  await ask("POST", `/images/redis/tag?repo=${name}&tag=1`)
  expect(await ask("POST", `/images/${name}/push?tag=1`)).toMatch(/"error":"not simulated: pushing/)
})
