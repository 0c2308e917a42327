import { describe, expect, test } from "vitest"
import { file } from "../../../../core/files/entry.ts"
import { familiarName, repositoryOf } from "../../../../core/image-name.ts"
import type { ContainerSpec } from "../../../../core/model/container-spec.ts"
import { Random } from "../../../../core/random.ts"
import { pack } from "../../../../core/tar/tar.ts"
import type { ContainerRequest, EngineCommand } from "../../../../nodes/engine/engine.ts"
import { defaultLatencies } from "../../../../sim/docker/engine/latencies.ts"
import { SimulatedEngine } from "../../../../sim/docker/engine/simulated-engine.ts"
import { engineContract } from "../../../nodes/engine/contract.ts"
import { Bench } from "../bench.ts"
import { runSimulated } from "../small-kernel.ts"

engineContract("the simulated engine", { image: "busybox:1.36", open: async () => new Bench() })

describe("what a command line does", () => {
  /** When it ends, and how; "runs": it is still there after ten days, and a stop signal ends it or not. */
  const table: ReadonlyArray<readonly [line: ReadonlyArray<string>, after_ms: number | "runs", exitCode: number]> = [
    [["sleep", "10"], 10_000, 0],
    [["sleep", "0.5"], 500, 0],
    [["sleep", "1d"], 86_400_000, 0],
    [["sleep", "infinity"], "runs", 137],
    [["sleep", "soon"], 0, 1],
    [["true"], 0, 0],
    [["/bin/false"], 0, 1],
    [["sh"], 0, 0],
    [["sh", "-c", "exit 7"], 0, 7],
    [["/bin/sh", "-c", "sleep 2; exit 3"], 2_000, 3],
    [["sh", "-ec", "echo 'a;b' && sleep 1 && exit 2"], 1_000, 2],
    [["sh", "-c", "false || exit 4"], 0, 4],
    [["sh", "-c", "false && exit 4"], 0, 1],
    [["sh", "-c", "echo L; sleep 1d"], 86_400_000, 0],
    [["sh", "-c", "while true; do sleep 1; done"], "runs", 137],
    [["sh", "-c", "trap 'exit 0' TERM; while :; do sleep 1; done"], "runs", 0],
    [["sh", "-c", "exec nginx -g 'daemon off;'"], "runs", 0],
    [["nginx", "-g", "daemon off;"], "runs", 0],
    [["tail", "-f", "/dev/null"], "runs", 137],
    [["sh", "-c", "/no/such"], 0, 127],
  ]
  test.each(table)("%j", (line, after_ms, exitCode) => {
    const bench = new Bench()
    const containerId = bench.run(line, { StopSignal: "SIGTERM" }, "nginx")
    const from = bench.now()
    const end = bench.exit(containerId, after_ms === "runs" ? 60_000 : 10 * 86_400_000)
    if (after_ms !== "runs")
      expect({ ...end, at: Math.floor(((end?.at ?? 0) - from) / 10) * 10 }).toEqual({ at: after_ms, exitCode })
    else {
      expect(end).toBeUndefined()
      expect(bench.answer({ op: "stop", containerId, grace_ms: 3_000 })).toMatchObject({ reply: { exitCode } })
    }
  })
})

test.each<[image: string, Env: ReadonlyArray<string>, state: readonly [status: string, exitCode: number]]>([
  ["postgres", [], ["exited", 1]],
  ["postgres", ["POSTGRES_PASSWORD=x"], ["running", 0]],
  ["mysql:8", ["MYSQL_ROOT_PASSWORD="], ["exited", 1]],
  ["registry:2", ["REGISTRY_AUTH=htpasswd"], ["exited", 2]],
  ["registry:2", [], ["running", 0]],
])("a standalone %s with the variables %j runs or exits as its entrypoint decides", (Image, Env, state) => {
  const { engine } = new Bench({ now: 0, cached: [Image] })
  const container = { name: "by-hand", spec: { ContainerSpec: { Image, Env } }, labels: {} }
  const settings = { Config: {}, HostConfig: {} }
  for (const request of [
    { op: "create", containerId: "c1", container, settings },
    { op: "start", containerId: "c1" },
  ] as const)
    engine.step(1, { type: "request", request })
  engine.step(10_000, { type: "wake" })
  const { Status, ExitCode } = engine.container("c1")?.State ?? {}
  expect([Status, ExitCode]).toEqual(state)
})

test("a misspelt official image does not exist, but an unknown image does", () => {
  const { engine } = new Bench()
  const names = ["ngnix", "alpin:3", "postgresql", "shop", "mono", "me/ngnix", "nginx"]
  expect(names.filter((name) => engine.pullError(name) !== undefined)).toEqual(["ngnix", "alpin:3", "postgresql"])
})

test("image names are shortened as Docker shows them", () => {
  expect(familiarName("nginx")).toBe("nginx:latest")
  expect(familiarName("docker.io/library/nginx:alpine")).toBe("nginx:alpine")
  expect(familiarName("localhost:5000/app")).toBe("localhost:5000/app:latest")
  expect(repositoryOf("localhost:5000/app:2")).toBe("localhost:5000/app")
  expect(repositoryOf(`redis:7@sha256:${"a".repeat(64)}`)).toBe("redis")
})

const seconds = (n: number) => n * 1e9
test.each([
  [{ Test: ["CMD", "curl", "-f", "localhost"] }, 30_000, "healthy"],
  [{ Test: ["CMD-SHELL", "exit 1"], Interval: seconds(2) }, 6_000, "unhealthy"],
  [{ Test: ["CMD", "false"], Interval: seconds(2), StartPeriod: seconds(10), Retries: 1 }, 10_000, "unhealthy"],
  [{ Test: ["CMD", "true"], StartPeriod: seconds(10) }, 5_000, "healthy"],
  [{ Test: ["CMD", "true"], StartPeriod: seconds(10), StartInterval: seconds(1) }, 1_000, "healthy"],
  [{ Test: ["CMD", "sleep", "9"], Interval: seconds(1), Timeout: seconds(1), Retries: 1 }, 2_000, "unhealthy"],
])(
  "a container is healthy after one passing check, and unhealthy after its retries: %j",
  (Healthcheck, after_ms, health) => {
    const bench = new Bench()
    const containerId = bench.run([], { Healthcheck }, "nginx")
    const from = bench.now()
    const found = bench.until(() => bench.events.find(({ event }) => event.type === "health"), 60_000)
    expect(found?.event).toEqual({ type: "health", containerId, health })
    expect(Math.floor(((found?.at ?? 0) - from) / 100) * 100).toBe(after_ms)
  },
)

describe("the simulated engine", () => {
  test("takes the configured latency for each operation", () => {
    for (let seed = 0; seed < 50; seed++) {
      const bench = new Bench({ random: new Random(seed) })
      const took = (command: EngineCommand) => {
        const from = bench.now()
        bench.answer(command)
        return bench.now() - from
      }
      const within = (span: readonly [number, number], time: number) => {
        expect(time).toBeGreaterThanOrEqual(span[0])
        expect(time).toBeLessThanOrEqual(span[1])
      }
      within(defaultLatencies.pull, took({ op: "pull", image: "nginx" }))
      within(defaultLatencies.pullCached, took({ op: "pull", image: "nginx" }))
      within(defaultLatencies.pullCached, took({ op: "pull", image: "nosuch/image" }))
      const spec = { ContainerSpec: { Image: "nginx" } }
      within(defaultLatencies.create, took({ op: "create", container: { name: "a", spec, labels: {} } }))
      const containerId = bench.engine.containers()[0]?.Id ?? ""
      within(defaultLatencies.start, took({ op: "start", containerId }))
      within(defaultLatencies.stop, took({ op: "stop", containerId, grace_ms: 10_000 }))
      within(defaultLatencies.remove, took({ op: "remove", containerId }))
    }
  })

  test("repeats a run for the same seed, and differs for another", () => {
    const trace = (seed: string) => {
      const bench = new Bench({ random: new Random(seed) })
      for (const word of ["true", "false"]) bench.exit(bench.run([word]))
      bench.exit(
        bench.run(["sh", "-c", "echo $RANDOM | cat; (sleep 1; mktemp) & wait; head -c 8 /dev/urandom | od; exit 3"]),
      )
      return JSON.stringify([bench.events, bench.engine.durable()])
    }
    expect(trace("a")).toBe(trace("a"))
    expect(trace("a")).not.toBe(trace("b"))
  })

  test("without a command, a server image keeps running, while alpine and hello-world exit at once", () => {
    const bench = new Bench()
    expect(bench.exit(bench.run([], {}, "some/server:2"), 3_600_000)).toBeUndefined()
    expect(bench.exit(bench.run([], {}, "alpine"), 1_000)?.exitCode).toBe(0)
    expect(bench.exit(bench.run([], {}, "hello-world"), 1_000)?.exitCode).toBe(0)
  })

  test("with an init process sleep heeds its stop signal", () => {
    const bench = new Bench()
    const containerId = bench.run(["sleep", "1d"], { Init: true })
    const from = bench.now()
    expect(bench.answer({ op: "stop", containerId, grace_ms: 10_000 })).toMatchObject({ reply: { exitCode: 143 } })
    expect(bench.now() - from).toBeLessThan(100)
  })

  test("an application image may have its own users, and a base image has only the standard ones", () => {
    const bench = new Bench()
    const state = (id: string) => bench.engine.containers().find(({ Id }) => Id === id)?.State.Status
    expect(state(bench.run([], { User: "postgres" }, "postgres:16"))).toBe("running")
    expect(state(bench.run(["sleep", "1d"], { User: "mail" }, "alpine"))).toBe("running")
    expect(state(bench.run(["sleep", "1d"], { User: "postgres" }, "alpine"))).toBe("created")
  })

  test("an image may bring a health check of its own", () => {
    const healthcheck = { Test: ["CMD", "true"], Interval: 1e9 }
    const bench = new Bench({ images: [{ repository: "checked", healthcheck }] })
    const containerId = bench.run([], {}, "checked")
    expect(bench.engine.container(containerId)?.State.Health).toBe("starting")
    bench.until(() => (bench.engine.container(containerId)?.State.Health === "healthy" ? true : undefined), 1_100)
    expect(bench.engine.container(containerId)?.State.Health).toBe("healthy")
    expect(bench.engine.container(bench.run([], { Healthcheck: { Test: ["NONE"] } }, "checked"))?.State.Health).toBe(
      undefined,
    )
  })

  test("a restarted container runs its command from the beginning", () => {
    const bench = new Bench()
    const containerId = bench.run(["sleep", "10"])
    bench.until(() => undefined, 5_000)
    bench.answer({ op: "stop", containerId, grace_ms: 0 })
    bench.answer({ op: "start", containerId })
    const from = bench.now()
    expect((bench.exit(containerId)?.at ?? 0) - from).toBe(10_000)
  })

  test("a command in a container ends with the container, however that ends", () => {
    for (const signal of ["KILL", "TERM"]) {
      const bench = new Bench()
      const containerId = bench.run([], { StopSignal: "SIGTERM" }, "nginx")
      bench.input({ type: "request", request: { op: "exec", execId: "e", containerId, argv: ["sleep", "1d"] } })
      expect(bench.engine.execResult("e")).toMatchObject({ exitCode: undefined })
      bench.input({ type: "request", request: { op: "kill", containerId, signal } })
      expect(bench.exit(containerId)).toBeDefined()
      expect(bench.engine.execResult("e")).toMatchObject({ exitCode: 137 })
    }
  })

  test("busybox's web server listens on the configured port", () => {
    const bench = new Bench()
    const containerId = bench.run(["httpd", "-f", "-p", "8080"])
    bench.until(() => undefined, 100)
    expect([80, 8080].map((port) => bench.engine.servers.listens(bench.now(), containerId, port, [8080]))).toEqual([
      false,
      true,
    ])
  })

  test("root may do what its capabilities allow", () => {
    const bench = new Bench()
    const ends = (command: string, spec: ContainerSpec = {}) =>
      bench.exit(bench.run(["sh", "-c", command], spec))?.exitCode
    expect(ends("chown 1 /etc/passwd")).toBe(0)
    expect(ends("chown 1 /etc/passwd", { CapabilityDrop: ["chown"] })).toBe(1)
    expect(ends("chmod 0 /etc/passwd; cat /etc/passwd")).toBe(0)
    expect(ends("chmod 0 /etc/passwd; cat /etc/passwd", { CapabilityDrop: ["ALL"] })).toBe(1)
    expect(ends("grep -q 00000000a80425fb /proc/self/status")).toBe(0)
    expect(ends("grep -q 000001ffffffffff /proc/1/status", { CapabilityAdd: ["ALL"] })).toBe(0)
  })

  test("a registry behind the port of a container whose network it shares wants the right password", () => {
    const bench = new Bench({ cached: ["busybox", "registry:2"] })
    const { stdout } = runSimulated(["htpasswd", "-Bbn", "me", "secret"], { image: "httpd" })
    const make = (containerId: string, more: Partial<ContainerRequest>, NetworkMode: string) => {
      const container = { name: containerId, spec: {}, labels: {}, ...more }
      const settings = { Config: {}, HostConfig: { NetworkMode } }
      bench.input({ type: "request", request: { op: "create", containerId, container, settings } })
    }
    const ports = [{ Protocol: "tcp", TargetPort: 5000, PublishedPort: 5000 } as const]
    make("owner", { spec: { ContainerSpec: { Image: "busybox", Command: ["sleep", "1d"] } }, ports }, "default")
    const Env = ["REGISTRY_AUTH=htpasswd", "REGISTRY_AUTH_HTPASSWD_REALM=mine", "REGISTRY_AUTH_HTPASSWD_PATH=/users"]
    make("registry", { spec: { ContainerSpec: { Image: "registry:2", Env } }, networks: [] }, "container:owner")
    const archive = pack([["users", file(stdout)]]).toString("base64")
    bench.input({ type: "request", request: { op: "extract", containerId: "registry", path: "/", archive } })
    for (const containerId of ["owner", "registry"])
      bench.input({ type: "request", request: { op: "start", containerId } })
    const known = (password: string) => Buffer.from(JSON.stringify({ username: "me", password })).toString("base64url")
    const { engine } = bench
    expect(engine.loginError("localhost:5000", known("guess"))).toMatch(/401 Unauthorized$/)
    expect(engine.loginError("localhost:5000", known("secret"))).toBeUndefined()
    expect(engine.pullError("localhost:5000/app")).toMatch(/no basic auth credentials$/)
    expect(engine.pullError("localhost:5000/app", known("secret"))).toMatch(/manifest unknown$/)
  })

  test("injects exits, failed operations, registry outages and slowness", () => {
    const bench = new Bench()
    const containerId = bench.run(["sleep", "1d"])
    bench.input({ type: "fault", fault: { kind: "exit", containerId, exitCode: 139, error: "crashed" } })
    expect(bench.events.at(-1)?.event).toEqual({ type: "exited", containerId, exitCode: 139, error: "crashed" })
    bench.input({ type: "fault", fault: { kind: "fail-next", op: "list", error: "busy" } })
    expect(bench.answer({ op: "list" })).toMatchObject({ type: "failed", error: "busy" })
    expect(bench.answer({ op: "list" })).toMatchObject({ type: "done" })
    bench.input({ type: "fault", fault: { kind: "registry", reachable: false } })
    expect(bench.answer({ op: "pull", image: "busybox" })).toMatchObject({ type: "failed" })
    bench.input({ type: "fault", fault: { kind: "slow", factor: 100 } })
    const from = bench.now()
    bench.answer({ op: "remove", containerId })
    expect(bench.now() - from).toBeGreaterThanOrEqual(2_000)
  })

  test("after a crash the disk is as it was and what ran has exited with 137", () => {
    const before = new Bench()
    const running = before.run(["sleep", "1d"], { Mounts: [{ Type: "volume", Source: "data", Target: "/data" }] })
    const ended = before.run(["false"])
    before.exit(ended)
    const after = new Bench({ random: new Random("later"), restored: before.engine.durable() })
    expect(after.engine.container(running)?.State).toMatchObject({ Status: "exited", ExitCode: 137, Pid: 0 })
    expect(after.engine.container(ended)?.State).toMatchObject({ Status: "exited", ExitCode: 1 })
    expect(after.engine.volumes().map(({ Name }) => Name)).toEqual(["data"])
    expect(after.engine.images()).toEqual(before.engine.images())
    expect(after.engine.networks()).toEqual(before.engine.networks())
    expect(after.engine.nextWake()).toBeUndefined()
  })

  test("after a live restore, finished containers have exited and the others can be stopped", () => {
    const before = new Bench()
    const stays = before.run(["sleep", "1d"])
    const soon = before.run(["sh", "-c", "sleep 5; exit 3"])
    const later = before.run(["sh", "-c", "sleep 600; exit 4"])
    const talks = before.run(["sh", "-c", "while true; do echo said; sleep 1; done"])
    const sick = before.run(["sleep", "1d"], { Healthcheck: { Test: ["CMD", "true"], Interval: 20_000_000_000 } })
    const left = before.engine.durable()
    const now = before.now() + 60_000
    const engine = new SimulatedEngine({ random: new Random("later"), now, restored: left, liveRestore: true })
    const state = (id: string) => engine.container(id)?.State
    expect(state(stays)).toEqual(before.engine.container(stays)?.State)
    const said = engine.step(now, { type: "wake" }).flatMap((output) => (output.type === "event" ? [output.event] : []))
    expect(said).toContainEqual({ type: "exited", containerId: soon, exitCode: 3 })
    expect(said).toContainEqual({ type: "health", containerId: sick, health: "healthy" })
    expect(state(later)?.Status).toBe("running")
    const lines = engine.logLineCount(talks)
    for (let after = 500; after <= 5_000; after += 500) engine.step(now + after, { type: "wake" })
    expect(engine.logLineCount(talks)).toBeGreaterThanOrEqual(lines + 4)
    engine.step(now + 600_000, { type: "wake" })
    expect(state(later)).toMatchObject({ Status: "exited", ExitCode: 4 })
    engine.step(now + 600_000, {
      type: "command",
      number: 1,
      command: { op: "stop", containerId: stays, grace_ms: 1_000 },
    })
    engine.step(now + 620_000, { type: "wake" })
    expect(state(stays)?.Status).toBe("exited")
  })

  test.each([
    ["starts", "always", { Status: "running", RestartCount: 1 }],
    ["has exited if its policy was removed meanwhile", "no", { Status: "exited" }],
  ])("after a live restore, a container that was waiting for its restart %s", (_, Name, state) => {
    const before = new Bench({ now: 0, cached: ["busybox"] }).engine
    const container = {
      name: "by-hand",
      spec: { ContainerSpec: { Image: "busybox", Command: ["sleep", "5"] } },
      labels: {},
    }
    const settings = { Config: {}, HostConfig: {}, RestartPolicy: { Name: "always" } }
    before.step(0, { type: "request", request: { op: "create", containerId: "c1", container, settings } })
    before.step(0, { type: "request", request: { op: "start", containerId: "c1" } })
    before.step(6_000, { type: "wake" })
    const updated = { ...settings, RestartPolicy: { Name } }
    before.step(6_000, { type: "request", request: { op: "update", containerId: "c1", container, settings: updated } })
    expect(before.container("c1")?.State.Status).toBe("restarting")

    const after = new SimulatedEngine({
      random: new Random("later"),
      now: 7_000,
      restored: before.durable(),
      liveRestore: true,
    })
    after.step(7_000, { type: "wake" })
    expect(after.container("c1")?.State).toMatchObject(state)
  })

  test("every engine has Docker's local networks, with IDs of its own", () => {
    const networks = new Bench().engine.networks()
    expect(networks.map(({ Name, Driver }) => [Name, Driver])).toEqual([
      ["bridge", "bridge"],
      ["docker_gwbridge", "bridge"],
      ["host", "host"],
      ["none", "null"],
    ])
    for (const { Id } of networks) expect(Id).toMatch(/^[0-9a-f]{64}$/)
    expect(new Set(networks.map(({ Id }) => Id)).size).toBe(4)
  })
})
