import { connect } from "node:net"
import { expect, it } from "vitest"
import { fetchStatus } from "../../../cli/watch/fetch.ts"
import * as api from "../../../client/api/index.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import type { Engine } from "../../../client/engine-client.ts"
import type { ClusterUsage } from "../../../nodes/protocol/usage.ts"
import { eventually } from "../../support/eventually.ts"
import { drydockAt, Session } from "./session.ts"

/** The API addresses of a cluster. Its worker has the name `workerName`. */
export interface Hosts {
  readonly leader: string
  readonly follower: string
  readonly worker: string
  readonly workerName: string
}

/** Creates the service `db`, with two tasks on the worker, and `agent`, with one on each node. */
export async function createServices({ leader, workerName }: Hosts): Promise<void> {
  const create = async (...options: ReadonlyArray<string>) => {
    const args = ["service", "create", "--detach", "--no-resolve-image", "--stop-grace-period", "0s", ...options]
    const names = ["--env", "TASK={{.Service.Name}}.{{.Task.Slot}}", "--env", "NODE={{.Node.Hostname}}"]
    expect(await drydockAt(leader, [...args, ...names, "busybox", "sleep", "1000000"])).toMatchObject({ code: 0 })
  }
  await create("--name", "db", "--replicas", "2", "--constraint", `node.hostname==${workerName}`)
  await create("--name", "agent", "--mode", "global")
  const engine = httpEngine(leader, "test")
  await eventually("all tasks run", async () => {
    const running = (await api.listTasks(engine)).filter(
      ({ Spec, Status }) => Status.State === "running" && Spec.ContainerSpec?.Env?.some((one) => /^TASK=/.test(one)),
    )
    expect(running).toHaveLength(2 + (await api.listNodes(engine)).length)
  })
}

/** What each node uses, as the screen asks for it. */
export const clusterUsage = async (engine: Engine): Promise<ClusterUsage> =>
  (await fetchStatus(engine, "test", true)).usage ?? {}

/** What `exec`, `service forward` and `stats` do in every kind of cluster, after `createServices`. */
export function acrossNodesContract(hosts: () => Hosts): void {
  const atFollower = (args: ReadonlyArray<string>, input?: string | Buffer) => drydockAt(hosts().follower, args, input)

  it.each(["leader", "follower"] as const)(
    "the %s runs a command on a worker, with its output and code",
    async (at) => {
      const ran = await drydockAt(hosts()[at], ["exec", "db.2", "sh", "-c", "echo $TASK; echo oops >&2; exit 7"])
      expect(ran).toEqual({ code: 7, stdout: "db.2\n", stderr: "oops\n" })
    },
  )

  it("finds a task by its service, its node, its ID, and the name or ID of its container", async () => {
    const engine = httpEngine(hosts().leader, "test")
    const task = (await api.listTasks(engine, { filters: [["service", "db"]] })).find(({ Slot }) => Slot === 2)
    const says = async (name: string, variable: string) =>
      (await atFollower(["exec", name, "sh", "-c", `echo $${variable}`])).stdout.trim()
    expect(await says("db", "TASK")).toBe("db.1")
    for (const name of [task?.ID, `db.2.${task?.ID}`, task?.Status.ContainerStatus?.ContainerID?.slice(0, 12)])
      expect(await says(name ?? "", "TASK")).toBe("db.2")
    for (const { Description } of await api.listNodes(engine))
      expect(await says(`agent.${Description.Hostname}`, "NODE")).toBe(Description.Hostname)
  })

  it("passes on every byte of the input, and its end", async () => {
    const bytes = Buffer.from(Array.from({ length: 600_000 }, (_, index) => (index * 7) % 256))
    const session = new Session(hosts().follower, ["exec", "-i", "db", "cat"])
    session.input.end(bytes)
    expect((await session.ended).code).toBe(0)
    expect(session.output.equals(bytes)).toBe(true)
  })

  it("ends with a command that does not read its input", async () => {
    const session = new Session(hosts().follower, ["exec", "-i", "db", "sh", "-c", "echo done; exit 4"])
    session.input.write(Buffer.alloc(2_000_000))
    expect(await session.ended).toEqual({ code: 4, stdout: "done\n", stderr: "" })
  })

  it("sets the environment, the user and the working directory", async () => {
    const ran = await atFollower([
      "exec",
      "-e",
      "A=b",
      "-u",
      "1234",
      "-w",
      "/bin",
      "db",
      "sh",
      "-c",
      "echo $A; id -u; pwd",
    ])
    expect(ran).toEqual({ code: 0, stdout: "b\n1234\n/bin\n", stderr: "" })
  })

  it("starts a detached command", async () => {
    expect(await atFollower(["exec", "-d", "db.1", "touch", "/left"])).toEqual({ code: 0, stdout: "", stderr: "" })
    await eventually("it has run", async () => (await atFollower(["exec", "db.1", "ls", "/left"])).code === 0)
  })

  it("gives a shell a terminal, and resizes it", async () => {
    const session = new Session(hosts().follower, ["exec", "-it", "db", "sh"], { isTerminal: true })
    // A real engine starts the shell before it sets the size, so the shell waits for that.
    const waitFor = (size: string) => `until [ "$(stty size)" = "${size}" ]; do sleep 0.1; done; echo is $(stty size)\n`
    session.input.write(waitFor("30 100"))
    await session.shows("is 30 100")
    session.resize(41, 133)
    session.input.write(waitFor("41 133"))
    await session.shows("is 41 133")
    session.input.write("exit 5\n")
    expect((await session.ended).code).toBe(5)
  })

  it("exits with 127 for a program that is missing, as docker does", async () => {
    const { code, stdout, stderr } = await atFollower(["exec", "db", "nosuch"])
    expect(code).toBe(127)
    expect(stdout + stderr).toContain("executable file not found")
  })

  it.each([
    [["nosuch", "true"], "No such container, service or task: nosuch"],
    [["db.3", "true"], "db.3 has no running task"],
    [["db.", "true"], "db. has no running task"],
    [["db.nowhere", "true"], "db.nowhere has no running task"],
    [["-it", "db", "sh"], "the input device is not a TTY"],
  ])("refuses exec %j", async (args, message) => {
    expect(await atFollower(["exec", ...args])).toMatchObject({ code: 1, stderr: expect.stringContaining(message) })
  })

  it("serves a worker's client its own containers, and no tasks", async () => {
    const engine = httpEngine(hosts().worker, "test")
    const [{ Id = "", Labels } = {}] = await api.listContainers(engine)
    expect(await drydockAt(hosts().worker, ["exec", Id, "sh", "-c", "exit 3"])).toMatchObject({ code: 3 })
    expect((await drydockAt(hosts().worker, ["exec", "agent", "true"])).stderr).toContain(
      "run this command on a manager",
    )
    const refused = "not a swarm manager"
    await expect(engine.hijack(`/drydock/tasks/${Labels?.["com.docker.swarm.task.id"]}/exec`)).rejects.toThrow(refused)
    await expect(api.getTaskStats(engine, Labels?.["com.docker.swarm.node.id"] ?? "")).rejects.toThrow(refused)
  })

  it("answers bytes that are no frames with an error", async () => {
    const engine = httpEngine(hosts().follower, "test")
    const [task] = await api.listTasks(engine, { filters: [["service", "db"]] })
    const stream = await engine.hijack(`/drydock/tasks/${task?.ID}/exec`)
    stream.write("not a frame at all")
    expect(Buffer.concat(await stream.toArray()).toString()).toContain("must begin with a start frame")
  })

  it("forwards a local port to a task: a greeting, every byte and the end of the input", async () => {
    const session = new Session(hosts().follower, ["service", "forward", "db.2", ":7007"])
    await session.shows("Forwarding 127.0.0.1:")
    const port = Number(/:(\d+)/.exec(`${session.output}`)?.[1])
    const bytes = Buffer.from(Array.from({ length: 200_000 }, (_, index) => (index * 7) % 256))
    await expect(connect(port, "127.0.0.1").toArray()).rejects.toThrow("ECONNRESET")

    await atFollower(["exec", "-d", "db.2", "nc", "-l", "-p", "7007", "-e", "sh", "-c", "echo $TASK; cat"])
    const chunks = await eventually("the server listens", async () => {
      const received = await connect(port, "127.0.0.1").end(bytes).toArray()
      return received.length > 0 && received
    })
    expect(Buffer.concat(chunks).equals(Buffer.concat([Buffer.from("db.2\n"), bytes]))).toBe(true)

    expect((await atFollower(["service", "forward", "db", `${port}:80`])).stderr).toContain("it is in use")
    session.interrupt()
    expect(await session.ended).toMatchObject({ code: 0, stderr: expect.stringContaining("nothing listens there") })
  })

  it("shows the stats of tasks on all nodes", async () => {
    const { workerName } = hosts()
    const format = ["--no-stream", "--format", "{{.Name}} {{.Node}} {{.CPUPerc}}"]
    const [all, one] = await Promise.all([
      atFollower(["stats", ...format]),
      atFollower(["stats", "--no-stream", "db.2"]),
    ])
    expect(all).toMatchObject({ code: 0, stderr: "" })
    const nodes = (await api.listNodes(httpEngine(hosts().leader, "test"))).map((node) => node.Description.Hostname)
    for (const row of [`db.1 ${workerName}`, `db.2 ${workerName}`, ...nodes.map((name) => `agent.${name} ${name}`)])
      expect(all.stdout).toMatch(new RegExp(`^${row} \\d+\\.\\d\\d%$`, "m"))
    expect(one.stdout).toMatch(new RegExp(`^CONTAINER ID +NAME +NODE +CPU %.*\\n\\w{12} +db.2 +${workerName} .*\\n$`))
  })

  it.each(["leader", "follower"] as const)("the %s reports what every node uses", async (at) => {
    const engine = httpEngine(hosts()[at], "test")
    const known = { NanoCPUs: expect.any(Number), MemoryBytes: expect.any(Number) }
    const expected = Object.fromEntries((await api.listNodes(engine)).map(({ ID }) => [ID, known]))
    await eventually("all nodes are measured", async () => expect(await clusterUsage(engine)).toEqual(expected))
  })
}
