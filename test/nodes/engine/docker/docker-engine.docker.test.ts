import { spawn } from "node:child_process"
import { once } from "node:events"
import { existsSync, readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { setImmediate } from "node:timers/promises"
import * as Effect from "effect/Effect"
import { describe, expect, test } from "vitest"
import { missingDockerd } from "../../../support/dockerd.ts"
import { until } from "../../../support/eventually.ts"
import { Bench } from "./bench.ts"
import { networkOf as network, requestOf as request, useDockerd } from "./use-dockerd.ts"

const base64 = (text: string): string => Buffer.from(text).toString("base64")

describe.skipIf(missingDockerd() !== undefined)("a real engine behind the port", () => {
  const real = useDockerd()
  const { docker, inspect, exec } = real

  test("reports an exit that it has missed before it answers for a roll call", async () => {
    const sleeper = { Command: ["sleep", "1d"] }
    const crashing = await real.bench.run(request(sleeper))
    const containerId = await real.bench.run(request(sleeper))
    const pid = Number(await docker("inspect", "-f", "{{.State.Pid}}", crashing))

    process.kill(pid, "SIGKILL")
    while (existsSync(`/proc/${pid}`)) await setImmediate()
    await real.bench.ask({ op: "health", containerId, afterExits: true })
    expect(real.bench.events).toContainEqual({ type: "exited", containerId: crashing, exitCode: 137 })
    for (const id of [crashing, containerId]) await real.bench.remove(id)
  })

  test("creates a container with all the settings of a spec", async () => {
    const containerId = await real.bench.run(
      request(
        {
          Command: ["sh", "-c"],
          Args: ["exec sleep 1d"],
          Env: ["A=1", "B=x y"],
          Dir: "/tmp",
          User: "1000:1000",
          Groups: ["2000"],
          StopSignal: "SIGINT",
          TTY: true,
          OpenStdin: true,
          ReadOnly: true,
          Init: true,
          Healthcheck: { Test: ["CMD", "true"], Interval: 60e9, Timeout: 2e9, Retries: 3 },
          Hosts: ["10.1.2.3 db.local db"],
          DNSConfig: { Nameservers: ["10.9.9.9"], Search: ["example.org"], Options: ["ndots:2"] },
          Sysctls: { "net.core.somaxconn": "512" },
          CapabilityAdd: ["CAP_NET_ADMIN"],
          CapabilityDrop: ["CAP_CHOWN"],
          // Not nofile: the runtime raises its own while it starts a process.
          Ulimits: [{ Name: "core", Soft: 51_200, Hard: 102_400 }],
          Privileges: { NoNewPrivileges: true, Seccomp: { Mode: "unconfined" } },
          Mounts: [
            { Type: "tmpfs", Target: "/scratch", TmpfsOptions: { SizeBytes: 1 << 20, Mode: 0o1777 } },
            { Type: "volume", Source: "data", Target: "/data", VolumeOptions: { Labels: { keep: "yes" } } },
            { Type: "bind", Source: real.dockerd.folder, Target: "/host", ReadOnly: true },
          ],
        },
        {
          hostname: "first",
          spec: {
            Resources: { Limits: { MemoryBytes: 64 << 20, NanoCPUs: 5e8, Pids: 50 } },
            LogDriver: { Name: "json-file", Options: { "max-size": "1m" } },
          },
        },
      ),
    )
    expect(await inspect(containerId)).toMatchObject({
      Config: {
        Hostname: "first",
        Entrypoint: ["sh", "-c"],
        Cmd: ["exec sleep 1d"],
        Env: expect.arrayContaining(["A=1", "B=x y"]),
        WorkingDir: "/tmp",
        User: "1000:1000",
        StopSignal: "SIGINT",
        Tty: true,
        OpenStdin: true,
        Healthcheck: { Test: ["CMD", "true"], Interval: 60e9, Timeout: 2e9, Retries: 3 },
      },
      HostConfig: {
        GroupAdd: ["2000"],
        ReadonlyRootfs: true,
        Init: true,
        ExtraHosts: ["db.local:10.1.2.3"],
        Dns: ["10.9.9.9"],
        DnsSearch: ["example.org"],
        DnsOptions: ["ndots:2"],
        Sysctls: { "net.core.somaxconn": "512" },
        CapAdd: ["CAP_NET_ADMIN"],
        CapDrop: ["CAP_CHOWN"],
        Ulimits: [{ Name: "core", Soft: 51_200, Hard: 102_400 }],
        SecurityOpt: ["seccomp=unconfined", "no-new-privileges=true"],
        Memory: 64 << 20,
        NanoCpus: 5e8,
        PidsLimit: 50,
        LogConfig: { Type: "json-file", Config: { "max-size": "1m" } },
      },
    })
    expect(await exec(containerId, "id")).toBe("uid=1000 gid=1000 groups=1000,2000")
    expect(await exec(containerId, "sh", "-c", "ulimit -c; cat /proc/sys/net/core/somaxconn; hostname; pwd")).toBe(
      "100\n512\nfirst\n/tmp",
    )
    expect(await exec(containerId, "sh", "-c", "touch /scratch/a && ls -d /data /host")).toBe("/data\n/host")
    expect(await docker("volume", "inspect", "-f", "{{.Labels}}", "data")).toBe("map[keep:yes]")
  })

  test("refuses mounts with Swarm's error messages", async () => {
    const refused = (mount: object) => real.bench.failure(request({ Mounts: [mount] }))
    expect(await refused({ Type: "bind", Source: "data", Target: "/a" })).toBe(
      "invalid bind mount source, must be an absolute path: data",
    )
    expect(await refused({ Type: "volume", Source: "/data", Target: "/a" })).toBe(
      "invalid volume mount source, must not be an absolute path: /data",
    )
    expect(await refused({ Type: "volume", Source: "data", Target: "a" })).toBe(
      "invalid mount target, must be an absolute path: a",
    )
  })

  test("gives a container its secrets and configs as read-only files, and takes them away with it", async () => {
    const file = (Name: string, more = {}) => ({ Name, UID: "0", GID: "0", Mode: 0o444, ...more })
    const container = request(
      {
        Secrets: [
          { SecretID: "s1", SecretName: "key", File: file("key") },
          { SecretID: "s1", SecretName: "key", File: file("/etc/app/key", { UID: "7", GID: "8", Mode: 0o400 }) },
        ],
        Configs: [{ ConfigID: "c1", ConfigName: "conf", File: file("app.conf") }],
      },
      {
        secrets: [{ id: "s1", spec: { Name: "key", Data: base64("hush\0") } }],
        configs: [{ id: "c1", spec: { Name: "conf", Data: base64("port=1\n") } }],
      },
    )
    const containerId = await real.bench.run(container)
    expect(await exec(containerId, "cat", "/run/secrets/key", "/etc/app/key", "/app.conf")).toBe("hush\0hush\0port=1")
    expect(await exec(containerId, "stat", "-c", "%u %g %a", "/run/secrets/key", "/etc/app/key")).toBe(
      "0 0 444\n7 8 400",
    )
    await expect(exec(containerId, "sh", "-c", "echo x > /run/secrets/key")).rejects.toThrow("Read-only file system")
    const folder = join(real.dockerd.folder, "files/node1", container.name)
    expect(existsSync(folder)).toBe(true)
    expect(await real.dockerd.inNamespace("stat", "-f", "-c", "%T", folder)).toBe("tmpfs")
    await real.bench.remove(containerId)
    expect(existsSync(folder)).toBe(false)
    expect(real.bench.warnings).toEqual([])
  })

  test("a config can be the entrypoint and a secret the health check", async () => {
    const file = (Name: string) => ({ Name, UID: "0", GID: "0", Mode: 0o555 })
    const container = request(
      {
        Command: ["/start.sh"],
        Healthcheck: { Test: ["CMD", "/run/secrets/check"], Interval: 2e8 },
        Secrets: [{ SecretID: "s1", SecretName: "check", File: file("check") }],
        Configs: [{ ConfigID: "c1", ConfigName: "start", File: file("/start.sh") }],
      },
      {
        secrets: [{ id: "s1", spec: { Name: "check", Data: base64("#!/bin/sh\n") } }],
        configs: [{ id: "c1", spec: { Name: "start", Data: base64("#!/bin/sh\nexec sleep 1d\n") } }],
      },
    )
    const containerId = await real.bench.run(container)
    expect(await real.bench.event(containerId)).toMatchObject({ type: "health", health: "healthy" })
    await real.bench.remove(containerId)
  })

  test("a container without a secret that it needs is not made", async () => {
    const Secrets = [{ SecretID: "s9", SecretName: "key", File: { Name: "key", UID: "0", GID: "0", Mode: 0o444 } }]
    expect(await real.bench.failure(request({ Secrets }))).toBe(
      "unable to get secret from secret store: secret s9 not found",
    )
    expect(await docker("ps", "-aq")).toBe("")
  })

  test("a renamed, paused and disconnected container keeps its files, and can be stopped and removed", async () => {
    const File = { Name: "key", UID: "0", GID: "0", Mode: 0o444 }
    const Secrets = [{ SecretID: "s1", SecretName: "key", File }]
    const container = request({ Secrets }, { secrets: [{ id: "s1", spec: { Name: "key", Data: base64("hush") } }] })
    const labels = { ...container.labels, "com.docker.swarm.task.name": container.name }
    const containerId = await real.bench.run({ ...container, labels, networks: [network("net9", "touched", [])] })
    await docker("rename", containerId, "mine")
    await docker("network", "disconnect", "-f", "touched", containerId)
    await real.bench.remove(await real.bench.run(request({})))
    await docker("restart", "-t", "0", containerId)
    expect(await exec(containerId, "cat", "/run/secrets/key")).toBe("hush")
    await docker("pause", containerId)
    await real.bench.remove(containerId)
    expect(await docker("ps", "-aq")).toBe("")
  })

  test("a restarted client finds running, exited and created containers", async () => {
    const running = await real.bench.run(request({}))
    const checked = await real.bench.run(request({ Healthcheck: { Test: ["CMD", "true"], Interval: 2e8 } }))
    expect(await real.bench.event(checked)).toMatchObject({ type: "health", health: "healthy" })
    const ending = await real.bench.run(request({ Command: ["sh", "-c", "sleep 1; exit 4"] }))
    const made = await real.bench.create(request({}))
    await real.bench.close()
    await docker("wait", ending)
    await real.reopen()
    const answer = await real.bench.ask({ op: "list" })
    if (answer.type !== "done" || answer.reply.op !== "list") throw new Error(JSON.stringify(answer))
    const found = new Map(answer.reply.containers.map((one) => [one.containerId, one]))
    expect(found.size).toBe(4)
    expect(found.get(running)).toMatchObject({ state: "running", pid: (await inspect(running)).State.Pid })
    expect(found.get(checked)).toMatchObject({ state: "running", health: "healthy" })
    expect(found.get(ending)).toMatchObject({ state: "exited", exitCode: 4 })
    expect(found.get(made)).toMatchObject({ state: "created" })
    await docker("kill", running)
    expect(await real.bench.event(running)).toEqual({
      type: "exited",
      containerId: running,
      exitCode: 137,
      wasKilled: true,
    })
    expect(await real.bench.ask({ op: "start", containerId: made })).toMatchObject({ type: "done" })
  })

  test("unused networks and secret files are cleaned up at the first listing", async () => {
    const container = request({}, { networks: [network("net5", "old", ["web"])] })
    const file = { Name: "k", UID: "0", GID: "0", Mode: 0o444 }
    const withSecret = { ...container, secrets: [{ id: "s", spec: { Name: "k", Data: base64("x") } }] }
    const Secrets = [{ SecretID: "s", SecretName: "k", File: file }]
    const spec = { ContainerSpec: { ...container.spec.ContainerSpec, Secrets } }
    const containerId = await real.bench.create({ ...withSecret, spec })
    await real.bench.close()
    await docker("rm", containerId)
    expect(readdirSync(join(real.dockerd.folder, "files/node1"))).toEqual([container.name])
    await real.reopen()
    await real.bench.ask({ op: "list" })
    await until(async () => (await docker("network", "ls", "-qf", "label=com.docker.swarm.network.id")) === "")
    await until(async () => readdirSync(join(real.dockerd.folder, "files/node1")).length === 0)
  })

  test("nodes that share an engine see their own containers only, and share the networks", async () => {
    const other = await Bench.open(real.dockerd, "node2")
    const networks = [network("net1", "shop", ["web"])]
    const [mine, theirs] = await Promise.all([
      real.bench.run(request({ Command: ["sh", "-c", "sleep 1; exit 3"] }, { networks })),
      other.run(request({}, { networks }, "node2")),
    ])
    const ids = async (bench: Bench) => {
      const answer = await bench.ask({ op: "list" })
      return answer.type === "done" && answer.reply.op === "list"
        ? answer.reply.containers.map((c) => c.containerId)
        : []
    }
    expect(await ids(real.bench)).toEqual([mine])
    expect(await ids(other)).toEqual([theirs])
    expect(await real.bench.event(mine)).toMatchObject({ type: "exited", exitCode: 3 })
    expect(other.events.filter(({ type }) => type === "exited")).toEqual([])
    expect((await docker("network", "ls", "-qf", "name=shop")).split("\n").length).toBe(1)
    await other.close()
  })

  test("a daemon removes the containers of its former node ID before it creates any, and leaves others alone", async () => {
    const networks = [network("net7", "back", ["web"])]
    const former = await Bench.open(real.dockerd, "former", "host:/data")
    const neighbour = await Bench.open(real.dockerd, "neighbour", "host:/other")
    const old = await former.run(request({ StopGracePeriod: 1e9 }, { networks }, "former"))
    const theirs = await neighbour.run(request({}, {}, "neighbour"))
    const byHand = await docker(
      "run",
      "-d",
      "--label",
      "com.docker.swarm.node.id=former",
      "busybox:1.36",
      "sleep",
      "1d",
    )
    await former.close()
    const present = await Bench.open(real.dockerd, "present", "host:/data")
    const made = await present.create(request({}, { networks }, "present"))
    const left = (await docker("ps", "-aq", "--no-trunc")).split("\n")
    expect(left).not.toContain(old)
    expect(new Set(left)).toEqual(new Set([made, theirs, byHand]))
    expect(present.warnings).toEqual(["removing 1 containers from this host's earlier swarm membership (former)"])
    await Promise.all([present.close(), neighbour.close()])
  })

  test("a pull uses the client's credentials, and concurrent pulls of one image are merged", async () => {
    const seen = join(real.dockerd.folder, "registry")
    const server = `require("http").createServer((request, response) => {
      require("fs").appendFileSync("${seen}", request.url + " " + request.headers.authorization + "\\n")
      response.writeHead(401, { "www-authenticate": 'Basic realm="here"' }).end()
    }).listen(5000, "127.0.0.1", () => console.log("ready"))`
    const registry = spawn("nsenter", [`--net=/run/netns/${real.dockerd.namespace}`, process.execPath, "-e", server])
    try {
      await once(registry.stdout, "data")
      // Padded, as the docker CLI writes it.
      const auth = base64(JSON.stringify({ username: "u", password: "p" }))
      const command = { op: "pull", image: "127.0.0.1:5000/app", auth } as const
      // How many requests one pull makes depends on the engine's image store.
      await real.bench.ask(command)
      const ofOnePull = readFileSync(seen, "utf8")
      expect(ofOnePull.split("\n")).toContain(`/v2/app/manifests/latest Basic ${base64("u:p")}`)

      const answers = await Promise.all([real.bench.ask(command), real.bench.ask(command), real.bench.ask(command)])
      for (const answer of answers)
        expect(answer).toMatchObject({ type: "failed", error: expect.stringMatching(/unauthorized/i) })
      expect(readFileSync(seen, "utf8")).toBe(ofOnePull.repeat(2))
    } finally {
      registry.kill("SIGKILL")
    }
  })

  test("describes its machine as Swarm's nodes do", async () => {
    const description = await Effect.runPromise(real.bench.engine.describe)
    const [version] = (await docker("version", "-f", "{{.Server.Version}}")).split("\n")
    expect(description).toMatchObject({
      Hostname: "engine",
      Platform: { OS: "linux", Architecture: expect.any(String) },
      Engine: { EngineVersion: version, Plugins: expect.arrayContaining([{ Type: "Volume", Name: "local" }]) },
    })
    expect(description.Resources.NanoCPUs).toBeGreaterThan(0)
  })

  test("with a terminal a log is one stream of lines", async () => {
    const containerId = await real.bench.run(
      request({ Command: ["sh", "-c", "echo a; echo b >&2; printf c"], TTY: true }),
    )
    await real.bench.event(containerId)
    const { entries } = await real.bench.read({ op: "logs", containerId, follow: false })
    expect(entries.map(({ stream, data }) => [stream, data.trimEnd()])).toEqual([
      ["stdout", "a"],
      ["stdout", "b"],
      ["stdout", "c"],
    ])
    expect(entries[0]?.time).toMatch(/^\d{4}-.*\.\d{9}Z$/)
  })

  test("an engine that restarts after a crash reports its containers' states, and runs the commands that waited", async () => {
    const containerId = await real.bench.run(request({}))
    await real.dockerd.kill()
    const listing = real.bench.give({ op: "list" })
    await real.dockerd.start()
    expect(await real.bench.answer(listing)).toMatchObject({ type: "done" })
    expect(await real.bench.event(containerId)).toMatchObject({ type: "exited", containerId })
    const exits = real.bench.events.filter((event) => event.type === "exited")
    expect(exits.length).toBe(1)
    await until(() => real.bench.events.some(({ type }) => type === "back"))
    const told = real.bench.events.map(({ type }) => type)
    // Which comes first, the exit or "back", is the engine's choice: it may answer before it has noticed that a container ended.
    expect(told.filter((type) => type === "away" || type === "back")).toEqual(["away", "back"])
  })

  test("exits are detected while the engine is down", async () => {
    const [first, second] = [await real.bench.run(request({})), await real.bench.run(request({}))]
    const { Pid } = (await inspect(first)).State
    await real.dockerd.kill()
    await until(() => real.bench.events.some(({ type }) => type === "away"))
    process.kill(Pid, "SIGKILL")
    await until(() => real.bench.events.some(({ type }) => type === "vanished"))
    expect(real.bench.events).toContainEqual({ type: "vanished", containerId: first })
    expect(real.bench.events).not.toContainEqual({ type: "vanished", containerId: second })
  })

  test("an engine that hangs counts as down until it responds again", async () => {
    const { pid } = real.dockerd
    if (pid === undefined) throw new Error("the engine does not run")
    process.kill(pid, "SIGSTOP")
    try {
      await until(() => real.bench.events.some(({ type }) => type === "away"))
    } finally {
      process.kill(pid, "SIGCONT")
    }
    await until(() => real.bench.events.some(({ type }) => type === "back"))
  })
})
