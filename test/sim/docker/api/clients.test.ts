import { once } from "node:events"
import { connect } from "node:net"
import { afterAll, beforeAll, expect, test } from "vitest"
import { WebSocket } from "ws"
import { file } from "../../../../core/files/entry.ts"
import { pack } from "../../../../core/tar/tar.ts"
import { http } from "../../../nodes/api/http.ts"
import { type ServedSimulation, serveSimulation } from "../../../support/served-simulation.ts"

let simulation: ServedSimulation
let url = ""

const post = (path: string, body?: object) => http(url, "POST", path, body && { body })
const get = (path: string) => http(url, "GET", path)

beforeAll(async () => {
  simulation = await serveSimulation("clients")
  url = simulation.hosts.get("worker1")?.replace("tcp:", "http:") ?? ""
  for (const image of ["alpine", "redis"]) await post(`/images/create?fromImage=${image}`)
  await start("db", { Image: "redis", Env: ["A=1"] })
})
afterAll(() => simulation.close())

async function start(name: string, body: object): Promise<void> {
  await post(`/containers/create?name=${name}`, { Image: "alpine", Tty: true, ...body })
  expect((await post(`/containers/${name}/start`)).status).toBe(204)
}

/** What a script wrote, read by attaching without leaving HTTP. */
async function run(name: string, script: string, body: object = {}): Promise<string> {
  await start(name, { Cmd: ["sh", "-c", script], ...body })
  await post(`/containers/${name}/wait`)
  return (await post(`/containers/${name}/attach?logs=1&stdout=1`)).text.replaceAll("\r", "")
}

test("a running container is connected to an attachable overlay network, and disconnected by its ID", async () => {
  const manager = simulation.hosts.get("manager1")?.replace("tcp:", "http:") ?? ""
  const created = await http(manager, "POST", "/networks/create", {
    body: { Name: "tools", Driver: "overlay", Attachable: true },
  })
  const { Id } = JSON.parse(created.text)
  await start("tool", { Image: "redis" })
  const networks = async () =>
    Object.keys(JSON.parse((await get("/containers/tool/json")).text).NetworkSettings.Networks)
  const change = async (path: string) => (await post(`/networks/${path}`, { Container: "tool" })).status
  expect([await change("nosuch/connect"), await change("nosuch/disconnect")]).toEqual([404, 404])
  expect([await change("tools/connect"), await change("tools/connect")]).toEqual([200, 403])
  expect(await networks()).toEqual(["bridge", "tools"])
  expect(await run("asker", "redis-cli -h tool ping", { Image: "redis", HostConfig: { NetworkMode: "tools" } })).toBe(
    "PONG\n",
  )
  expect(await change(`${Id}/disconnect`)).toBe(200)
  expect(await networks()).toEqual(["bridge"])
})

test("a client cannot pull a one-word name that is not an official image, but a task can", async () => {
  expect((await post("/images/create?fromImage=shop")).text).toContain("pull access denied for shop")
  expect((await post("/images/create?fromImage=caddy")).status).toBe(200)
  expect(simulation.cluster.world.host("worker1")?.engine.pullError("shop")).toBeUndefined()
})

test("a link gives a name and variables, and a container has the MAC address and groups that it asked for", async () => {
  const body = { MacAddress: "02:00:00:00:00:07", HostConfig: { Links: ["db:store"], GroupAdd: ["wheel", "77"] } }
  const script = "nc -z store 6379 && echo $STORE_ENV_A $STORE_PORT_6379_TCP_PORT; ip link | grep -c :07; id -G"
  expect(await run("linked", script, body)).toBe("1 6379\n1\n0 10 77\n")
})

test("the output of a command has frames unless its start says Tty, and only the streams that were asked for", async () => {
  const exec = async (Tty: boolean) => {
    const { text } = await post("/containers/db/exec", {
      Cmd: ["sh", "-c", "echo a; echo b >&2"],
      AttachStdout: true,
      AttachStderr: false,
    })
    return (await post(`/exec/${JSON.parse(text).Id}/start`, { Tty })).text
  }
  expect([await exec(true), await exec(false)]).toEqual(["a\n", "\x01\0\0\0\0\0\0\x02a\n"])
})

test("a client types through a WebSocket, and leaves a terminal by keys of its choice", async () => {
  await start("cat", { Cmd: ["cat"], OpenStdin: true })
  const webSocket = new WebSocket(`${url}/containers/cat/attach/ws?stream=1&stdin=1&stdout=1`)
  await once(webSocket, "open")
  webSocket.send("x")
  expect(String((await once(webSocket, "message"))[0])).toBe("x")
  webSocket.terminate()
  const socket = connect(Number(new URL(url).port), "127.0.0.1").resume()
  socket.write(
    "POST /containers/cat/attach?stream=1&stdin=1&detachKeys=ctrl-x,y HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n\x18y",
  )
  await once(socket, "close")
  expect((await get("/containers/cat/json")).body).toMatchObject({ State: { Running: true } })
})

test("a plugin's driver makes volumes while it is enabled", async () => {
  const volume = async () =>
    (await post("/volumes/create", { Driver: "vieux/sshfs", DriverOpts: { sshcmd: "a" } })).status
  await post("/plugins/pull?remote=vieux/sshfs")
  expect(await volume()).toBe(404)
  await post("/plugins/vieux/sshfs/enable")
  expect(await volume()).toBe(201)
  expect((await post("/plugins/vieux/sshfs/disable")).text).toContain("is in use")
  expect((await get("/plugins")).body).toMatchObject([{ Name: "vieux/sshfs:latest", Enabled: true }])
})

test("ADD of a URL creates a placeholder file which says that downloads are not simulated", async () => {
  const body = pack([["Dockerfile", file("FROM alpine\nLABEL a=b\nADD https://example.com/a/b.txt?c /tmp/\n")]])
  await (await fetch(`${url}/build?t=added`, { method: "POST", body: new Uint8Array(body) })).text()
  expect(await run("added", "stat -c %a /tmp/*; cat /tmp/b.txt", { Image: "added" })).toMatch(
    /^600\n# Downloads are not simulated/,
  )
  expect((await get("/containers/added/json")).body).toMatchObject({ Config: { Labels: { a: "b" } } })
})

test("waiting for an auto-removed container returns its exit code", async () => {
  await start("gone", { Cmd: ["sleep", "1000d"], HostConfig: { AutoRemove: true } })
  const waiting = await fetch(`${url}/containers/gone/wait`, { method: "POST" })
  await post("/containers/gone/kill")
  expect(await waiting.json()).toEqual({ StatusCode: 137 })
})

test("on a network of its own, a container may have a link to one that is not there yet", async () => {
  await post("/networks/create", { Name: "early" })
  const create = (NetworkMode: string) =>
    post("/containers/create", { Image: "alpine", HostConfig: { NetworkMode, Links: ["later:later"] } })
  expect((await create("early")).status).toBe(201)
  expect((await create("bridge")).text).toContain("could not get container for later")
})

test("dockerize is unpacked from its release, and waits for a server or gives up", async () => {
  const script = `wget -qO- https://github.com/a/dockerize/releases/download/v0.6.1/dockerize-alpine-linux-amd64-v0.6.1.tar.gz | tar xzf - -C /usr/local/bin
    for port in 6379 1; do dockerize -wait tcp://db:$port -timeout=50ms echo reached 2> /dev/null; echo $?; done`
  expect(await run("waits", script, { HostConfig: { Links: ["db"] } })).toBe(
    "wget: not simulated: the internet: nothing is downloaded from github.com\nreached\n0\n1\n",
  )
})

test("the first lines of a short program are in its log when its start is answered", async () => {
  await start("short", { Cmd: ["ls", "-d", "/etc"] })
  expect((await get("/containers/short/logs?stdout=1")).text).toBe("/etc\r\n")
})

test.each(["manager1", "worker1"])("%s lets a client disconnect its own endpoint, but only by force", async (name) => {
  const host = simulation.hosts.get(name)?.replace("tcp:", "http:") ?? ""
  const disconnect = async (network: string, Container: string, Force: boolean) =>
    (await http(host, "POST", `/networks/${network}/disconnect`, { body: { Container, Force } })).status
  expect(await disconnect("ingress", "ingress-endpoint", true)).toBe(200)
  expect(await disconnect("ingress", "ingress-endpoint", false)).toBe(404)
  expect(await disconnect("ingress", "other-endpoint", true)).toBe(404)
  expect(await disconnect("nosuch", "nosuch-endpoint", true)).toBe(404)
})
