import { execFile } from "node:child_process"
import { createHash } from "node:crypto"
import { join } from "node:path"
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest"
import { call } from "../../testbed/api.ts"
import { answering } from "../../testbed/cluster.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { within } from "../../testbed/lan.ts"
import { Site } from "../../testbed/migration/site.ts"
import { bank, password, ports } from "../../testbed/migration/stacks.ts"
import { main } from "../../testbed/node-process.ts"

const project = `
name: notes
services:
  store:
    image: busybox:1.36
    command: [sh, -c, "echo start >>/data/index.html; exec httpd -f -p 80 -h /data"]
    stop_signal: SIGKILL
    restart: always
    container_name: notes-store
    ports: ["8090:80"]
    volumes: ["data:/data"]
    shm_size: 8m
    depends_on: { prepare: { condition: service_completed_successfully } }
  prepare: { image: "busybox:1.36", command: "true" }
volumes:
  data: {}
`

const succeeded = { exitCode: 0, output: expect.not.stringMatching(/Fix these first|To continue/) }

/** One host, and each test goes on from the one before. Several hosts, load and interruptions: `npm run bench -- migration`. */
describe.skipIf(missingDockerd() !== undefined)("a daemon beside an engine in its own swarm mode", () => {
  let site: Site
  const poll = (what: string, attempt: () => Promise<string>) => eventually(what, attempt, { every_ms: 500 })
  const containerOf = (name: string) =>
    eventually(name, async () => (await site.docker("ps", "-qf", `name=${name}`)) || false, { every_ms: 500 })

  beforeAll(async () => {
    site = await Site.start(1, 0)
    site.write("password.bin", password)
    await site.docker("node", "update", "--label-add", "disk=ssd", "manager1")
    // Its containers are to outlast a restart of the daemon, however slow this host is.
    await site.docker("swarm", "update", "--dispatcher-heartbeat", "2m")
    await site.deploy({ bank })
  })

  afterAll(() => site?.end())

  // The logs go with the site, and later tests would wait in vain for what a failed one has not made.
  let hasFailed = false
  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed, "the test before has failed")
    onTestFailed(({ task }) => {
      hasFailed = true
      const errors = task.result?.errors?.map(({ message, actual = "" }) => `${message}\n${actual}`) ?? []
      process.stderr.write(`${task.name}: ${errors.join("\n")}\n${site.logs()}\n`)
    })
  })

  it("says so, and founds a swarm on free ports and addresses, whose networks may have the same names", async () => {
    const { output } = await site.run(["-H", `unix://${site.first.daemon.socketPath}`, "swarm", "init"])
    expect(output).toMatch(/:2378\n.*own swarm mode is active/s)
    expect(await site.first.daemon.get("/swarm")).toMatchObject({
      DataPathPort: 4790,
      DefaultAddrPool: ["10.248.0.0/14"],
    })
    await site.drydock("network", "create", "-d", "overlay", "bank_back")
    expect(await site.drydock("network", "ls", "-f", "driver=overlay", "--format", "{{.Name}}")).toBe(
      "bank_back\ningress",
    )
    await site.drydock("swarm", "leave", "--force")
  })

  it("finds out if the engine would not see its mounts", async () => {
    const { socketPath, namespace } = site.first.engine
    const check = [
      main,
      "daemon",
      "--check",
      "--engine",
      `unix://${socketPath}`,
      "--data-dir",
      join(site.folder, "apart"),
      "-H",
      `unix://${site.folder}/apart.sock`,
    ]
    const said = await new Promise((resolve) =>
      execFile(...within(namespace, "unshare", ["--mount", process.execPath, ...check]), (_, out) => resolve(out)),
    )
    expect(said).toMatch(/MISSING +the engine does not see what is mounted/)
  })

  it("takes over a stack with its volume and secret, and keeps its network when the engine leaves", async () => {
    expect((await site.migrate(["--settle=0s"])).output).toMatch(/Moved to Drydock.*no health check.*bank_db/s)
    await expect(site.deploy({ bank })).rejects.toThrow("name conflicts with an existing object")

    // What the old swarm would create for the moved service, and for another one.
    const create = (service: string, name = `${service}.1.x`) => {
      const labels = [`service.name=${service}`, `task.name=${service}.1.x`].map(
        (label) => `--label=com.docker.swarm.${label}`,
      )
      const options = [`--name=${name}`, ...labels, "--volume=bank_data:/data", "--volume=/scratch"]
      return site.docker("create", "--network=none", ...options, "busybox:1.36", "sleep", "1d")
    }
    const other = await create("backup")
    const standalone = await create("bank_db", "of-a-committed-image")
    const volumes = await site.docker("volume", "ls", "-q")
    await create("bank_db")
    await eventually("the second writer is gone", async () => (await site.docker("volume", "ls", "-q")) === volumes)
    expect(site.first.daemon.log()).toContain("bank_db has moved to Drydock")
    await site.docker("rm", "-v", other, standalone)

    // One that has had the time to write keeps its anonymous volume.
    site.first.daemon.signal("SIGSTOP")
    const writer = await site.docker("start", await create("bank_db"))
    await site.docker("exec", writer, "touch", "/scratch/rows")
    const withRows = await site.docker("volume", "ls", "-q")
    site.first.daemon.signal("SIGCONT")
    await eventually("it is gone too", async () => (await site.docker("ps", "-aqf", `id=${writer}`)) === "")
    expect(await site.docker("volume", "ls", "-q")).toBe(withRows)

    expect(await site.migrate(["--finish", "--settle=0s"])).toEqual(succeeded)
    expect(await site.docker("info", "-f", "{{.Swarm.LocalNodeState}}")).toBe("inactive")
    const sum = createHash("md5").update(password).digest("hex")
    const teller = await containerOf("bank_teller")
    expect(await poll("the name", () => site.docker("exec", teller, "wget", "-qO-", "http://database/"))).toBe(
      `${sum}\n${sum}`,
    )
    expect(await poll("the port", () => site.fetch(site.first, ports.db))).toBe(`${sum}\n${sum}`)
  })

  it("makes a compose project a stack, and a project again", async () => {
    const file = site.write("compose.yaml", project)
    await site.docker("compose", "-f", file, "up", "-d")
    const migrate = (...args: ReadonlyArray<string>) =>
      site.run(["migrate", "--daemon", `unix://${site.first.daemon.socketPath}`, "--yes", "--settle=0s", ...args])
    const starts = async () => (await poll("the port", () => site.fetch(site.first, 8090))).split("\n").length
    expect(await starts()).toBe(1)
    const other = site.write(
      "other.yaml",
      project.replace("shm_size: 8m", "privileged: true").replace("data: {}", "data: { name: empty }"),
    )
    expect((await migrate(other)).output).toMatch(
      /name notes-store will not resolve.*would lose privileged.*--allow privileged.*has notes_data at \/data.*Nothing was changed/s,
    )
    expect(await migrate(file)).toEqual(succeeded)
    expect(await starts()).toBe(2)
    expect(await site.docker("inspect", "-f", "{{.HostConfig.ShmSize}}", await containerOf("notes_store"))).toBe(
      "8388608",
    )
    await expect(site.docker("start", "notes-store")).rejects.toThrow(/network .* not found/)
    await site.docker("network", "disconnect", "--force", "notes_default", "notes-store")
    await site.docker("start", "notes-store")
    await eventually("it has written", async () => (await starts()) === 3)
    expect((await migrate("--finish")).output).toContain("notes_store RAN TWICE")
    expect(await site.docker("ps", "-qf", "name=notes-store")).toBe("")
    expect(await migrate("--back")).toEqual(succeeded)
    expect(await starts()).toBe(4)
    expect(await site.docker("inspect", "-f", "{{.HostConfig.RestartPolicy.Name}}", "notes-store")).toBe("always")
    expect(await site.docker("exec", "notes-store", "wget", "-qO-", "http://store/")).toContain("start")
    // This time the stopped container still has the name of the stack's network when it goes back.
    expect(await migrate(file)).toEqual(succeeded)
    expect(await starts()).toBe(5)
    const labels = ["project=notes", "service=other", "config-hash=1"].map((one) => `--label=com.docker.compose.${one}`)
    await site.docker("create", "--name", "late", "--network", "none", ...labels, "busybox:1.36")
    expect((await migrate("--finish")).output).toContain("docker compose has created late since the move")
    await site.docker("rm", "late")
    expect(await migrate("--back")).toEqual(succeeded)
    expect(await starts()).toBe(6)
    expect(await migrate(file, "--finish")).toEqual(succeeded)
    expect([await starts(), await site.docker("ps", "-aqf", "name=notes-store")]).toEqual([7, ""])
  })

  it("shows the swarm to a task that mounts the engine's socket, also after its own restart", async () => {
    const { engine, daemon } = site.first
    const mount = `type=bind,src=${engine.socketPath},dst=/var/run/docker.sock,ro`
    await site.drydock(
      "service",
      "create",
      "-d",
      "--no-resolve-image",
      "--name",
      "proxy",
      "--mount",
      mount,
      "busybox",
      "sleep",
      "1d",
    )
    const proxy = await containerOf("proxy")
    const root = `/proc/${await site.docker("inspect", "-f", "{{.State.Pid}}", proxy)}/root`
    const socket = root + (await site.docker("exec", proxy, "realpath", "/var/run/docker.sock"))
    await daemon.end("SIGTERM")
    daemon.start()
    await answering(daemon)
    await eventually("the swarm is seen", async () =>
      expect((await call(socket, "GET", "/services/proxy")).status).toBe(200),
    )
  })
})
