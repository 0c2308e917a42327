import { once } from "node:events"
import { connect } from "node:net"
import { afterAll, beforeAll, expect, test } from "vitest"
import type { Simulation } from "../../../sim/cluster/simulation.ts"
import { http } from "../../nodes/api/http.ts"
import { apiContract } from "../../nodes/engine/api-contract.ts"
import { type ServedSimulation, serveSimulation } from "../../support/served-simulation.ts"

let simulation: ServedSimulation
let cluster: Simulation
const urls = new Map<string, string>()

beforeAll(async () => {
  simulation = await serveSimulation("engine api")
  cluster = simulation.cluster
  for (const [name, host] of simulation.hosts) urls.set(name, host.replace("tcp:", "http:"))
  cluster.createService({
    Name: "pet",
    TaskTemplate: {
      ContainerSpec: {
        Image: "busybox",
        Command: ["sh", "-c", "echo hello; exec sleep 1d"],
        StopGracePeriod: 1e9,
        OomScoreAdj: 7,
        Hosts: ["192.0.2.1 far"],
      },
      Placement: { Constraints: ["node.role==worker"] },
      RestartPolicy: { Delay: 1e9 },
    },
    Mode: { Replicated: { Replicas: 1 } },
  })
  cluster.converge()
})
afterAll(() => simulation.close())

const ask = (method: string, path: string, machine = "worker1") => http(urls.get(machine) ?? "", method, path)

/** The containers that run at a machine. */
async function running(machine = "worker1"): Promise<ReadonlyArray<{ readonly Id: string; readonly Names: string[] }>> {
  const { text } = await ask("GET", "/containers/json", machine)
  return JSON.parse(text)
}

async function only(): Promise<string> {
  for (let turn = 0; turn < 300; turn++) {
    const [first] = await running()
    if (first) return first.Id
  }
  return expect.unreachable("no container came to run")
}

test("each machine lists only its own containers, and serves their inspect and logs", async () => {
  const id = await only()
  expect(await running("manager1")).toEqual([])
  const { text } = await ask("GET", `/containers/${id.slice(0, 12)}/json`)
  expect(JSON.parse(text)).toMatchObject({
    Id: id,
    State: { Status: "running", Running: true },
    Config: { Labels: { "com.docker.swarm.service.name": "pet" }, Tty: false },
    HostConfig: { OomScoreAdj: 7, ExtraHosts: ["far:192.0.2.1"], Memory: 0, CapAdd: null },
  })
  expect((await ask("GET", `/containers/${id}/logs?stdout=1`)).text.slice(8)).toBe("hello\n")
})

test("a container that is killed by hand is replaced by another task", async () => {
  const before = await only()
  expect((await ask("POST", `/containers/${before}/kill`)).status).toBe(204)
  expect(await ask("POST", `/containers/${before}/kill`)).toMatchObject({
    status: 409,
    body: { message: `cannot kill container: ${before}: container ${before} is not running` },
  })
  expect(await only()).not.toBe(before)
  expect(cluster.tasks("pet").some((task) => task.Status.Err === "task: non-zero exit (137)")).toBe(true)
  const { text } = await ask("GET", "/containers/json?all=1")
  expect(JSON.parse(text)).toHaveLength(2)
})

test("containers that share a network reach each other at localhost, and are reached at one address", async () => {
  const url = urls.get("worker1") ?? ""
  const run = async (name: string, body: object) => {
    await http(url, "POST", `/containers/create?name=${name}`, { body })
    expect((await http(url, "POST", `/containers/${name}/start`)).status).toBe(204)
  }
  for (const image of ["nginx&tag=alpine", "busybox"]) await ask("POST", `/images/create?fromImage=${image}`)
  await run("owner", { Image: "busybox", Cmd: ["sleep", "1d"], Hostname: "shared" })
  const HostConfig = { NetworkMode: "container:owner" }
  await run("site", { Image: "nginx:alpine", HostConfig })
  const { text } = await ask("GET", "/containers/owner/json")
  const address = JSON.parse(text).NetworkSettings.Networks.bridge.IPAddress
  const fetches = (from: string) => ({ Image: "busybox", Cmd: ["wget", "-qO-", `http://${from}/`] })
  await run("inside", { ...fetches("localhost"), HostConfig })
  await run("outside", fetches(address))
  for (const name of ["inside", "outside"]) {
    expect(JSON.parse((await ask("POST", `/containers/${name}/wait`)).text)).toEqual({ StatusCode: 0 })
    expect((await ask("GET", `/containers/${name}/logs?stdout=1`)).text).toContain("Welcome to nginx")
  }
  for (const name of ["inside", "outside", "site", "owner"]) await ask("DELETE", `/containers/${name}?force=1`)
})

test("the registry's digest of an image matches the one that it has after a pull", async () => {
  const { text } = await ask("GET", "/distribution/nginx:alpine/json")
  const { digest } = JSON.parse(text).Descriptor
  await ask("POST", "/images/create?fromImage=nginx&tag=alpine")
  const image = await ask("GET", "/images/nginx:alpine/json")
  expect(JSON.parse(image.text).RepoDigests).toEqual([`nginx@${digest}`])
  expect((await ask("GET", "/distribution/nosuch/image/json")).status).toBe(404)
})

test("pulling the BuildKit image is refused with the advice to use the default builder", async () => {
  const { status, body } = await ask("POST", "/images/create?fromImage=docker.io%2Fmoby%2Fbuildkit&tag=buildx-stable-1")
  expect(status).toBe(501)
  expect(body).toMatchObject({ message: expect.stringContaining("--builder default") })
})

test("a running container is removed only by force", async () => {
  const id = await only()
  expect((await ask("DELETE", `/containers/${id}`)).status).toBe(409)
  expect((await ask("DELETE", `/containers/${id}?force=1`)).status).toBe(204)
  expect((await ask("GET", `/containers/${id}/json`)).status).toBe(404)
  expect(await only()).not.toBe(id)
})

test("the engine reports a container's events", async () => {
  const id = await only()
  await ask("POST", `/containers/${id}/stop?t=1`)
  const filters = encodeURIComponent(JSON.stringify({ container: [id] }))
  const until = Math.ceil(cluster.now / 1_000) + 1
  const { text } = await ask("GET", `/events?since=1&until=${until}&filters=${filters}`)
  const actions = text.split("\n").flatMap((line) => (line === "" ? [] : JSON.parse(line).Action))
  expect(actions).toEqual(["create", "start", "kill", "die", "stop"])
})

test("exec runs a command in a container, and returns its output and exit code", async () => {
  const id = await only()
  const exec = async (...Cmd: ReadonlyArray<string>) => {
    const created = await http(urls.get("worker1") ?? "", "POST", `/containers/${id}/exec`, { body: { Cmd } })
    const { Id } = JSON.parse(created.text)
    const started = await http(urls.get("worker1") ?? "", "POST", `/exec/${Id}/start`, { body: { Detach: false } })
    const { ExitCode } = JSON.parse((await ask("GET", `/exec/${Id}/json`)).text)
    return [started.text.slice(8), ExitCode]
  }
  expect(await exec("echo", "hello")).toEqual(["hello\n", 0])
  expect(await exec("ping", "-c", "1", "nosuch")).toEqual(["ping: bad address 'nosuch'\n", 1])
  expect((await ask("POST", "/exec/nosuch/start")).status).toBe(404)
})

test("exec gets its input also when the request's body arrives after its headers", async () => {
  const url = new URL(urls.get("worker1") ?? "")
  const Cmd = ["cat"]
  const body = { Cmd, AttachStdin: true, AttachStdout: true }
  const { text } = await http(String(url), "POST", `/containers/${await only()}/exec`, { body })
  const socket = connect({ host: url.hostname, port: Number(url.port), allowHalfOpen: true }).setEncoding("latin1")
  socket.write(
    `POST /exec/${JSON.parse(text).Id}/start HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2\r\n\r\n`,
  )
  // By now the server has taken the head.
  await ask("GET", "/version")
  socket.write("{}")
  const [answer] = await once(socket, "data")
  expect(answer).toMatch(/^HTTP\/1.1 101 /)
  socket.end("typed\n")
  const [echo] = await once(socket, "data")
  expect(echo.slice(-6)).toBe("typed\n")
})

test("an attached client is disconnected when the simulation stops", async () => {
  const own = await serveSimulation("a machine that stops")
  const url = new URL((own.hosts.get("worker1") ?? "").replace("tcp:", "http:"))
  const post = (path: string, body?: object) => http(String(url), "POST", path, { body })
  await post("/images/create?fromImage=busybox&tag=latest")
  const { Id } = JSON.parse((await post("/containers/create", { Image: "busybox", Cmd: ["sleep", "1d"] })).text)
  await post(`/containers/${Id}/start`)
  const socket = connect({ host: url.hostname, port: Number(url.port) })
  const path = `/containers/${Id}/attach?stream=1&stdout=1`
  socket.write(`POST ${path} HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n`)
  const [answer] = await once(socket, "data")
  expect(String(answer)).toMatch(/^HTTP\/1.1 101 /)
  await Promise.all([once(socket, "close"), own.close()])
})

/** Makes a container by hand and starts it; its ID. */
async function run(body: object, name = ""): Promise<string> {
  const url = urls.get("worker1") ?? ""
  const created = await http(url, "POST", `/containers/create?name=${name}`, { body })
  expect(created.status, created.text).toBe(201)
  const { Id } = JSON.parse(created.text)
  expect((await ask("POST", `/containers/${Id}/start`)).text).toBe("")
  return Id
}

test("a standalone container runs with its settings, and does not affect the swarm's tasks", async () => {
  const HostConfig = { PortBindings: { "80/tcp": [{ HostPort: "8080" }] }, Memory: 64 * 2 ** 20 }
  const Cmd = ["sh", "-c", "echo made; cat /etc/hostname; exit 3"]
  const id = await run({ Image: "busybox", Cmd, HostConfig, Hostname: "mine" }, "byhand")
  expect((await ask("POST", "/containers/byhand/wait")).body).toEqual({ StatusCode: 3 })
  expect((await ask("GET", "/containers/byhand/logs?stdout=1")).text).toContain("made")
  expect((await ask("GET", `/containers/${id}/json`)).body).toMatchObject({
    Name: "/byhand",
    Config: { Cmd, Hostname: "mine" },
    HostConfig: { Memory: 64 * 2 ** 20, NetworkMode: "bridge" },
    State: { Status: "exited", ExitCode: 3 },
  })
  const again = await http(urls.get("worker1") ?? "", "POST", "/containers/create?name=byhand", {
    body: { Image: "busybox" },
  })
  expect(again.status).toBe(409)
  expect((await ask("DELETE", "/containers/byhand")).status).toBe(204)
  expect(cluster.running("pet")).toHaveLength(1)
})

test("a standalone container can be paused, renamed, limited and inspected", async () => {
  await ask("POST", "/images/create?fromImage=nginx&tag=latest")
  const id = await run({ Image: "nginx" }, "first")
  expect((await ask("POST", "/containers/first/pause")).status).toBe(204)
  expect((await ask("POST", "/containers/first/pause")).status).toBe(409)
  expect((await ask("POST", "/containers/first/unpause")).status).toBe(204)
  expect((await ask("POST", "/containers/first/rename?name=second")).status).toBe(204)
  expect((await ask("GET", "/containers/second/top")).body).toMatchObject({
    Processes: ["nginx: master process nginx -g daemon off;", "nginx: worker process"].map((command) =>
      expect.arrayContaining([command]),
    ),
  })
  expect((await ask("GET", "/containers/second/changes")).body).toContainEqual({
    Path: "/var/cache/nginx/client_temp",
    Kind: 1,
  })
  expect((await ask("GET", "/containers/second/archive?path=/etc/nginx")).headers).toHaveProperty(
    "x-docker-container-path-stat",
  )
  expect((await ask("GET", "/containers/second/json")).body).toMatchObject({
    Id: id,
    NetworkSettings: { IPAddress: expect.stringMatching(/^172\.17\.0\./) },
  })
  expect((await ask("DELETE", "/containers/second?force=1")).status).toBe(204)
  expect((await ask("DELETE", "/images/nginx")).status).toBe(200)
})

test("a paused container is removed by force", async () => {
  await run({ Image: "busybox", Cmd: ["sleep", "1000d"], HostConfig: { RestartPolicy: { Name: "always" } } }, "frozen")
  expect((await ask("POST", "/containers/frozen/pause")).status).toBe(204)
  expect((await ask("DELETE", "/containers/frozen?force=1")).status).toBe(204)
  expect((await ask("GET", "/containers/frozen/json")).status).toBe(404)
})

test("images are pulled and inspected, and volumes and disk usage are listed", async () => {
  expect((await ask("POST", "/images/create?fromImage=redis&tag=7")).text).toContain(
    "Downloaded newer image for redis:7",
  )
  expect((await ask("GET", "/images/redis:7/json")).body).toMatchObject({ RepoTags: ["redis:7"] })
  expect((await ask("POST", "/images/create?fromImage=nosuch/image&tag=1")).status).toBe(404)
  expect((await ask("GET", "/images/nosuch/json")).status).toBe(404)
  expect((await ask("GET", "/volumes")).body).toMatchObject({ Warnings: null })
  expect((await ask("GET", "/system/df")).body).toMatchObject({ BuildCache: [] })
})

interface Pruned {
  readonly ContainersDeleted?: ReadonlyArray<string> | null
  readonly ImagesDeleted?: ReadonlyArray<object> | null
  readonly VolumesDeleted?: ReadonlyArray<string>
  readonly NetworksDeleted?: ReadonlyArray<string> | null
  readonly SpaceReclaimed?: number
}

async function prune(what: string, filters: object = {}, machine = "worker1", level = ""): Promise<Pruned> {
  const query = `filters=${encodeURIComponent(JSON.stringify(filters))}`
  const { status, text } = await ask("POST", `${level}/${what}/prune?${query}`, machine)
  expect(status, text).toBe(200)
  return JSON.parse(text)
}
const make = async (path: string, body: object, machine = "worker1"): Promise<void> => {
  const { status, text } = await http(urls.get(machine) ?? "", "POST", path, { body })
  expect(status, text).toBe(201)
}

test("a prune removes the exited containers that match its filters, and no running one", async () => {
  const ended = await only()
  await ask("POST", `/containers/${ended}/kill`)
  expect(await prune("containers", { until: ["1000h"] })).toEqual({ ContainersDeleted: null, SpaceReclaimed: 0 })
  expect((await prune("containers", { label: ["nobody=has"] })).ContainersDeleted).toBeNull()
  expect((await prune("containers", { "label!": ["com.docker.swarm.service.name=pet"] })).ContainersDeleted).toBeNull()
  const running = await only()
  const { ContainersDeleted } = await prune("containers", { label: ["com.docker.swarm.service.name=pet"] })
  expect(ContainersDeleted).toContain(ended)
  expect(ContainersDeleted).not.toContain(running)
  expect((await ask("GET", `/containers/${ended}/json`)).status).toBe(404)
  expect((await ask("GET", `/containers/${running}/json`)).status).toBe(200)
  expect(await ask("POST", '/containers/prune?filters={"until":["soon"]}')).toMatchObject({
    status: 500,
    body: { message: 'failed to parse value as time or duration: "soon"' },
  })
  expect(await ask("POST", '/containers/prune?filters={"until":["1h","2h"]}')).toMatchObject({ status: 500 })
  expect(await ask("POST", '/containers/prune?filters={"dangling":["1"]}')).toMatchObject({
    status: 400,
    body: { message: "invalid filter 'dangling'" },
  })
})

test("a prune removes unused tagged images only with dangling=false", async () => {
  await prune("images", { dangling: ["false"] })
  await ask("POST", "/images/create?fromImage=redis&tag=7")
  expect(await prune("images")).toEqual({ ImagesDeleted: null, SpaceReclaimed: 0 })
  expect((await prune("images", { dangling: ["false"], until: ["100000h"] })).ImagesDeleted).toBeNull()
  const pruned = await prune("images", { dangling: ["false"] })
  expect(pruned.ImagesDeleted?.slice(0, 3)).toEqual([
    { Untagged: "redis:7" },
    { Untagged: expect.stringMatching(/^redis@sha256:/) },
    { Deleted: expect.stringMatching(/^sha256:/) },
  ])
  expect(pruned.SpaceReclaimed).toBe(117_000_000)
  expect((await ask("GET", "/images/redis:7/json")).status).toBe(404)
  expect((await ask("GET", "/images/busybox/json")).status).toBe(200)
})

test("a prune removes anonymous volumes, named ones too with all or at API 1.41, and none that has driver options", async () => {
  await make("/volumes/create", { Name: "plain" })
  await make("/volumes/create", { Name: "labelled", Labels: { keep: "1" } })
  await make("/volumes/create", { Name: "elsewhere", DriverOpts: { type: "nfs" } })
  await make("/volumes/create", {})
  expect((await prune("volumes")).VolumesDeleted).toEqual([expect.stringMatching(/^[0-9a-f]{64}$/)])
  expect(await prune("volumes")).toEqual({ VolumesDeleted: [], SpaceReclaimed: 0 })
  expect((await prune("volumes", { all: ["true"], "label!": ["keep"] })).VolumesDeleted).toEqual(["plain"])
  expect((await ask("POST", '/v1.41/volumes/prune?filters={"all":["1"]}')).status).toBe(400)
  expect((await prune("volumes", {}, "worker1", "/v1.41")).VolumesDeleted).toEqual(["labelled"])
  expect((await ask("GET", "/volumes/elsewhere")).status).toBe(200)
})

test("a prune on a manager takes the swarm's unused networks and the machine's own, on a worker the latter", async () => {
  for (const machine of ["manager1", "worker1"]) await make("/networks/create", { Name: `own-${machine}` }, machine)
  for (const Name of ["used", "unused"]) await make("/networks/create", { Name, Driver: "overlay" }, "manager1")
  const TaskTemplate = { ContainerSpec: { Image: "nginx" }, Networks: [{ Target: "used" }] }
  await make("/services/create", { Name: "joined", TaskTemplate }, "manager1")
  expect(await prune("networks")).toEqual({ NetworksDeleted: ["own-worker1"] })
  expect((await prune("networks", { until: ["1000h"] }, "manager1")).NetworksDeleted).toBeNull()
  expect(await prune("networks", {}, "manager1")).toEqual({ NetworksDeleted: ["unused", "own-manager1"] })
  expect(await prune("networks", {}, "manager1")).toEqual({ NetworksDeleted: null })
  const networks: ReadonlyArray<{ readonly Name: string }> = JSON.parse(
    (await ask("GET", "/networks", "manager1")).text,
  )
  const names = networks.map(({ Name }) => Name).sort()
  expect(names).toEqual(["bridge", "docker_gwbridge", "host", "ingress", "none", "used"])
})

test("a pull streams its progress, and a login with credentials succeeds", async () => {
  const pulled = await ask("POST", "/images/create?fromImage=busybox&tag=1.36")
  expect(pulled).toMatchObject({ status: 200, headers: { "transfer-encoding": "chunked" } })
  expect(pulled.text.split("\r\n").filter((line) => line !== "")).toHaveLength(4)
  const login = (body: object) => http(urls.get("worker1") ?? "", "POST", "/auth", { body })
  expect(await login({ username: "me", password: "word" })).toMatchObject({ status: 200, body: { IdentityToken: "" } })
  expect((await login({})).status).toBe(401)
})

apiContract("a simulated machine", (method, path, body) => http(urls.get("worker1") ?? "", method, path, { body }))
