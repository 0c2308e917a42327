import { afterEach, beforeEach, describe, expect, test } from "vitest"
import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import { earlyNamesLabel, withCreatedPaths } from "../../../core/model/labels/project-labels.ts"
import type { ContainerRequest, ContainerSummary, EngineCommand, EngineEvent } from "../../../nodes/engine/engine.ts"
import type { LogEntry } from "../../../nodes/protocol/log-entry.ts"

/** What somebody at the machine does to a container, beside the agent. */
export type Act = "kill" | "stop" | "restart" | "remove" | "pause"

/** An engine under test, real or simulated, with nothing in it that has the label `contract`. */
export interface EngineUnderTest {
  /** Sends a command and waits for its answer. */
  ask(command: EngineCommand): Promise<Extract<EngineEvent, { readonly type: "done" | "failed" }>>
  /** Waits for the next event of a container that is not an answer; undefined when none comes within this time. */
  event(containerId: string, within_ms?: number): Promise<EngineEvent | undefined>
  /** Gives a logs command and waits for its end: what it told, and how it was answered. */
  read(command: EngineCommand): Promise<{ readonly entries: ReadonlyArray<LogEntry>; readonly answer: EngineEvent }>
  /** Gives a followed logs command and stops it once it has told so many entries: what it told before its answer, and what after. */
  readSome(
    command: EngineCommand,
    entries: number,
  ): Promise<{ readonly entries: ReadonlyArray<LogEntry>; readonly late: number }>
  request(act: Act, containerId: string): Promise<void>
  /** Starts a command with a terminal in a container, and leaves it running. */
  exec(containerId: string, argv: ReadonlyArray<string>): Promise<void>
  /** The names of the machine's volumes. */
  volumes(): Promise<ReadonlyArray<string>>
  /** The engine's clock, milliseconds. */
  now(): number
  close(): Promise<void>
}

export interface ContractOptions {
  /** An image with sh, sleep, true and false that the engine holds or can pull. */
  readonly image: string
  readonly open: () => Promise<EngineUnderTest>
  /** True before Docker 25. */
  readonly lacksStartInterval?: () => Promise<boolean>
}

const ms = 1_000_000
const file = { Name: "key", UID: "0", GID: "0", Mode: 0o444 }

/** What every Engine must do. */
export function engineContract(name: string, options: ContractOptions): void {
  let engine: EngineUnderTest
  let made: Array<string>
  let names = 0

  beforeEach(async () => {
    engine = await options.open()
    made = []
    await engine.ask({ op: "pull", image: options.image })
  })

  afterEach(async () => {
    for (const containerId of made) {
      await engine.ask({ op: "stop", containerId, signal: "SIGKILL", grace_ms: 0 })
      await engine.ask({ op: "remove", containerId })
    }
    await engine.close()
  })

  const request = (command: ReadonlyArray<string>, more: ContainerSpec = {}): ContainerRequest => {
    const taskId = `task${++names}`
    return {
      name: `contract.1.${taskId}`,
      spec: { ContainerSpec: { Image: options.image, Command: command, ...more } },
      labels: { contract: "", "com.docker.swarm.node.id": "node1", "com.docker.swarm.task.id": taskId },
    }
  }

  async function create(container: ContainerRequest): Promise<string> {
    const answer = await engine.ask({ op: "create", container })
    if (answer.type !== "done" || answer.reply.op !== "create") throw new Error(JSON.stringify(answer))
    made.push(answer.reply.containerId)
    return answer.reply.containerId
  }

  async function start(command: ReadonlyArray<string>, more: ContainerSpec = {}): Promise<string> {
    const containerId = await create(request(command, more))
    expect((await engine.ask({ op: "start", containerId })).type).toBe("done")
    return containerId
  }

  async function listed(containerId: string): Promise<ContainerSummary | undefined> {
    const answer = await engine.ask({ op: "list" })
    if (answer.type !== "done" || answer.reply.op !== "list") throw new Error(JSON.stringify(answer))
    return answer.reply.containers.find((container) => container.containerId === containerId)
  }

  const failure = async (command: EngineCommand): Promise<string> => {
    const answer = await engine.ask(command)
    return answer.type === "failed" ? answer.error : `no failure: ${JSON.stringify(answer)}`
  }

  describe(`the engine contract, kept by ${name}`, () => {
    test("a container is created, started, stopped and removed, and the list follows", async () => {
      const container = request(["sleep", "1d"])
      const containerId = await create(container)
      expect(containerId).toMatch(/^[0-9a-f]{64}$/)
      expect(await listed(containerId)).toMatchObject({ state: "created", labels: container.labels })
      const started = await engine.ask({ op: "start", containerId })
      expect(started).toMatchObject({ type: "done", reply: { op: "start" } })
      expect((await listed(containerId))?.pid).toBeGreaterThan(0)
      expect(await listed(containerId)).toMatchObject({ state: "running" })
      await engine.ask({ op: "stop", containerId, grace_ms: 0 })
      expect(await listed(containerId)).toMatchObject({ state: "exited", exitCode: 137 })
      expect((await engine.ask({ op: "remove", containerId })).type).toBe("done")
      expect(await listed(containerId)).toBeUndefined()
    })

    test.each(["bridge", "host", "none"])("a fenced container on the network %s cannot start", async (id) => {
      const networks = [{ id, name: id, aliases: [], addresses: [] }]
      const containerId = await create({ ...request(["sleep", "1d"]), networks })
      await engine.ask({ op: "start", containerId })
      expect(await engine.ask({ op: "fence", containerId })).toMatchObject({ reply: { isRunning: true } })
      await engine.ask({ op: "stop", containerId, signal: "SIGKILL", grace_ms: 0 })
      expect(await engine.ask({ op: "fence", containerId })).toMatchObject({ reply: { isRunning: false } })
      expect(await failure({ op: "start", containerId })).toContain(
        "network drydock-has-replaced-this-container not found",
      )
      expect(await listed(containerId)).toMatchObject({ state: "exited", exitCode: 137 })
    })

    test.each([
      ["true", "unknown"],
      ["echo /usr/local/bin/docker-entrypoint.sh: running /docker-entrypoint-initdb.d/a.sql", "cut"],
      ["echo running /docker-entrypoint-initdb.d/a.sql", "begun"],
      ["echo running /docker-entrypoint-initdb.d/a.sql; echo ready to accept connections", "served"],
      ["echo running /docker-entrypoint-initdb.d/a.sql; echo PostgreSQL init process complete", "done"],
    ])("the log of %j shows that an import's end is %s", async (script, end) => {
      const containerId = await start(["sh", "-c", script])
      expect(await engine.event(containerId)).toMatchObject({ exitCode: 0 })
      expect(await engine.ask({ op: "import", containerId })).toMatchObject({ reply: { end } })
    })

    test("a user's command is activity, but neither a health check nor an idle shell is", async () => {
      const Healthcheck = { Test: ["CMD-SHELL", "sleep 1d"], Interval: ms, Timeout: 500 * ms, Retries: 2 }
      const containerId = await start(["sleep", "1d"], { Healthcheck })
      await engine.exec(containerId, ["sh"])
      await engine.exec(containerId, ["sh", "-c", "sh -l; true"])
      expect(await engine.event(containerId)).toMatchObject({ health: "unhealthy" })
      const activity = () => engine.ask({ op: "activity", containerId })
      const failures = expect.toSatisfy((count) => count >= 2)
      await expect
        .poll(activity, { timeout: 60_000 })
        .toMatchObject({ reply: { runsCommand: false, failures, retries: 2 } })

      await engine.exec(containerId, ["sh", "-c", "sleep 2d; true"])
      await expect.poll(activity, { timeout: 60_000 }).toMatchObject({ reply: { runsCommand: true } })
    })

    test("a container that is checked early becomes healthy, also on an engine that ignores the start interval", async () => {
      const Healthcheck = { Test: ["CMD", "true"], Interval: 500 * ms }
      const containerId = await create({ ...request(["sleep", "9d"], { Healthcheck }), checksEarly: { doublings: 0 } })
      await engine.ask({ op: "start", containerId })
      expect(await engine.event(containerId)).toMatchObject({ health: "healthy" })
    })

    test("a container that is checked early does not wait for its interval, and its first failures do not count", async ({
      skip,
    }) => {
      if (await options.lacksStartInterval?.()) skip("start intervals need Docker 25")
      const Test = ["CMD-SHELL", "test -e /asked || { touch /asked; false; }"]
      const Healthcheck = { Test, Interval: 86_400_000 * ms, Retries: 1 }
      const containerId = await create({ ...request(["sleep", "9d"], { Healthcheck }), checksEarly: { doublings: 0 } })
      await engine.ask({ op: "start", containerId })
      expect(await engine.event(containerId)).toMatchObject({ health: "healthy" })
    })

    test("a container's exit is reported with its exit code", async () => {
      const from = engine.now()
      const containerId = await start(["sh", "-c", "sleep 1; exit 3"])
      expect(await engine.event(containerId)).toEqual({ type: "exited", containerId, exitCode: 3 })
      expect(engine.now() - from).toBeGreaterThanOrEqual(1_000)
      expect(await listed(containerId)).toMatchObject({ state: "exited", exitCode: 3 })
    })

    test("a process that ignores its stop signal is killed after the grace period, without an extra exit event", async () => {
      const containerId = await start(["sleep", "1d"])
      const from = engine.now()
      const answer = await engine.ask({ op: "stop", containerId, grace_ms: 1_000 })
      expect(answer).toMatchObject({ type: "done", reply: { op: "stop", exitCode: 137 } })
      expect(engine.now() - from).toBeGreaterThanOrEqual(1_000)
      expect(await engine.event(containerId, 500)).toBeUndefined()
    })

    test("stopping what has ended already is answered with its exit code", async () => {
      const containerId = await start(["sh", "-c", "exit 5"])
      await engine.event(containerId)
      expect(await engine.ask({ op: "stop", containerId, grace_ms: 1_000 })).toMatchObject({ reply: { exitCode: 5 } })
    })

    test("a missing image can neither be pulled nor run", async () => {
      expect(await failure({ op: "pull", image: "nosuch/image:1" })).not.toBe("")
      const container = request([], { Image: "nosuch/image:1" })
      expect(await failure({ op: "create", container })).toBe("No such image: nosuch/image:1")
    })

    test("a name is given to one container only", async () => {
      const container = request(["true"])
      const containerId = await create(container)
      expect(await failure({ op: "create", container })).toBe(
        `Conflict. The container name "/${container.name}" is already in use by container "${containerId}". You have to remove (or rename) that container to be able to reuse that name.`,
      )
    })

    test("a project's container does without the time zones that its host lacks, but not without other paths", async () => {
      const mounting = (...paths: ReadonlyArray<string>) => {
        const Mounts = paths.map((path) => ({ Type: "bind", Source: path, Target: path }))
        return request(["true"], withCreatedPaths({ Mounts }, { [earlyNamesLabel]: "true" }))
      }
      const zones = ["/usr/share/zoneinfo/Nowhere", "/usr/share/zoneinfo/Never"]
      await create(mounting(...zones))
      expect(await failure({ op: "create", container: mounting(...zones, "/no/such") })).toContain(
        "not exist: /no/such",
      )
    })

    test("a bind mount needs its source", async () => {
      const Mounts = [{ Type: "bind", Source: "/no/such/dir", Target: "/data" }]
      expect(await failure({ op: "create", container: request(["true"], { Mounts }) })).toBe(
        'invalid mount config for type "bind": bind source path does not exist: /no/such/dir',
      )
    })

    test.each([
      [{ CapabilityAdd: ["CAP_BOGUS"] }, 'invalid CapAdd: unknown capability: "CAP_BOGUS"'],
      [{ OomScoreAdj: 5_000 }, "Invalid value 5000, range for oom score adj is [-1000, 1000]"],
      [{ Dir: "here" }, "the working directory 'here' is invalid, it needs to be an absolute path"],
      [{ StopSignal: "SIGFOO" }, "invalid signal: SIGFOO"],
      [
        { Mounts: [{ Type: "volume", Source: "v", Target: "here" }] },
        "invalid mount target, must be an absolute path: here",
      ],
      [
        { Mounts: [{ Type: "bind", Source: "here", Target: "/x" }] },
        "invalid bind mount source, must be an absolute path: here",
      ],
      [
        { Mounts: [{ Type: "volume", Source: "/tmp", Target: "/x" }] },
        "invalid volume mount source, must not be an absolute path: /tmp",
      ],
      [
        { Mounts: [{ Type: "npipe", Source: "x", Target: "/x" }] },
        'invalid mount config for type "npipe": mount type unknown',
      ],
      [
        { Mounts: [{ Type: "volume", Source: "v", Target: "/a/../.." }] },
        `invalid mount config for type "volume": invalid specification: destination can't be '/'`,
      ],
      [
        { Mounts: [{ Type: "volume", Source: "-v", Target: "/x" }] },
        'create -v: "-v" includes invalid characters for a local volume name, only "[a-zA-Z0-9][a-zA-Z0-9_.-]" are allowed. If you intended to pass a host directory, use absolute path',
      ],
    ])("no container is made with %j", async (spec, refusal) => {
      // Engines before 28 begin some refusals with a capital letter.
      const told = await failure({ op: "create", container: request(["true"], spec) })
      expect(told?.toLowerCase()).toBe(refusal.toLowerCase())
    })

    test.each([
      [
        { Resources: { Limits: { NanoCPUs: 9e12 } } },
        /^range of CPUs is from 0.01 to \d+.00, as there are only \d+ CPUs/i,
      ],
      [
        { LogDriver: { Name: "json-file", Options: { nope: "1" } } },
        /^unknown log opt 'nope' for json-file log driver$/,
      ],
    ])("no container is made for a task with %j", async (more, refusal) => {
      const container = request(["true"])
      const spec = { ...container.spec, ...more }
      expect(await failure({ op: "create", container: { ...container, spec } })).toMatch(refusal)
    })

    test.each([
      [{ User: "99999999999" }, "uids and gids must be in range 0-2147483647"],
      [{ User: "nobody-here" }, "unable to find user nobody-here: no matching entries in passwd file"],
      [{ User: "1:no-group" }, "unable to find group no-group: no matching entries in group file"],
      [{ Sysctls: { "kernel.pid_max": "5" } }, 'sysctl "kernel.pid_max" is not in a separate kernel namespace'],
    ])("no container starts with %j", async (spec, refusal) => {
      const containerId = await create(request(["sleep", "1d"], spec))
      expect(await failure({ op: "start", containerId })).toContain(refusal)
    })

    test("no container starts with a name of its own that Linux does not take", async () => {
      // Docker 29 already refuses to create it.
      const error = await create({ ...request(["sleep", "1d"]), hostname: "a".repeat(70) }).then(
        (containerId) => failure({ op: "start", containerId }),
        String,
      )
      expect(error).toMatch(/sethostname: invalid argument|hostname .* is too long \(maximum 64 bytes\)/)
    })

    test("a command that is not there cannot be started", async () => {
      const containerId = await create(request(["/no/such"]))
      expect(await failure({ op: "start", containerId })).toContain(
        'exec: "/no/such": stat /no/such: no such file or directory',
      )
      expect(await listed(containerId)).toMatchObject({ state: "created" })
    })

    test.each([
      [{ Secrets: [{ SecretID: "gone", SecretName: "key", File: file }] }, "secret"],
      [{ Configs: [{ ConfigID: "gone", ConfigName: "key", File: file }] }, "config"],
    ] as const)("a container without what its spec names is not made: %j", async (more, kind) => {
      const container = request(["sleep", "1d"], more)
      expect(await failure({ op: "create", container })).toBe(
        `unable to get ${kind} from ${kind} store: ${kind} gone not found`,
      )
    })

    test("a tag that no registry has is no image", async () => {
      const container = request(["true"], { Image: "busybox:nosuchtag" })
      expect(await failure({ op: "pull", image: "busybox:nosuchtag" })).not.toBe("")
      expect(await failure({ op: "create", container })).toBe("No such image: busybox:nosuchtag")
    })

    test("a volume without a name goes with its container, one that has a name stays", async () => {
      const Mounts = [
        { Type: "volume", Target: "/data" },
        { Type: "volume", Source: "kept", Target: "/kept" },
      ] as const
      const before = await engine.volumes()
      const containerId = await create(request(["true"], { Mounts }))
      expect(await engine.volumes()).toHaveLength(new Set([...before, "kept"]).size + 1)
      await engine.ask({ op: "remove", containerId })
      expect([...(await engine.volumes())].sort()).toEqual([...new Set([...before, "kept"])].sort())
    })

    test.each(["the agent keeps it", "another container mounts it"])(
      "a volume without a name stays if %s",
      async (why) => {
        const before = await engine.volumes()
        const containerId = await create(request(["true"], { Mounts: [{ Type: "volume", Target: "/data" }] }))
        const Source = (await engine.volumes()).find((name) => !before.includes(name)) ?? ""
        const isKept = why === "the agent keeps it"
        if (!isKept) await create(request(["true"], { Mounts: [{ Type: "volume", Source, Target: "/data" }] }))

        const answer = await engine.ask({ op: "remove", containerId, ...(isKept && { keepsVolumes: true }) })
        expect(answer.type).toBe("done")
        expect(await engine.volumes()).toContain(Source)
      },
    )

    test.each([
      ["tail /dev/zero"],
      ["sleep 1; tail /dev/zero"],
      ["head -c 200m /dev/zero | tail > /dev/null; exit $?"],
      ["x=abcdefgh; while :; do x=$x$x; done"],
    ])("a container that wants more memory than its limit is killed: %s", async (script) => {
      const container = request(["sh", "-c", script])
      const spec = { ...container.spec, Resources: { Limits: { MemoryBytes: 32 * 2 ** 20 } } }
      const containerId = await create({ ...container, spec })
      await engine.ask({ op: "start", containerId })
      expect(await engine.event(containerId)).toMatchObject({ type: "exited", exitCode: 137 })
    })

    test.each([
      ["trap 'exit 0' TERM; echo up; while :; do sleep 0.1; done", "SIGTERM", 0],
      ['trap "echo bye; exit 3" TERM INT; echo up; while true; do sleep 0.1; done', "SIGINT", 3],
      ["trap 'exit 4' INT; echo up; while true; do sleep 0.1; done", "SIGTERM", 137],
      ["trap : TERM; echo up; while true; do sleep 0.1; done", "SIGTERM", 137],
      ["echo up; while true; do sleep 0.1; done", "SIGTERM", 137],
      ["trap 'exit 5' TERM; echo up; sleep 1d & wait", "SIGTERM", 5],
      ["trap 'exit 6' TERM; echo up; sleep 1d; true", "SIGTERM", 137],
    ])("%s: ends on %s with %i", async (script, StopSignal, exitCode) => {
      const containerId = await start(["sh", "-c", script], { StopSignal })
      // By then the shell has come past its traps.
      await engine.readSome({ op: "logs", containerId, follow: true }, 1)
      const answer = await engine.ask({ op: "stop", containerId, signal: StopSignal, grace_ms: 1_000 })
      expect(answer).toMatchObject({ reply: { exitCode } })
    })

    test.each(["kill", "stop", "restart", "remove"] as const)(
      "a container's end by somebody's hand is told, and a stop and a remove leave nothing of it: %s",
      async (act) => {
        const containerId = await start(["sleep", "1d"])
        await engine.request(act, containerId)
        const killed = act === "kill" && { wasKilled: true }
        expect(await engine.event(containerId)).toMatchObject({ type: "exited", exitCode: 137, ...killed })
        if (act === "restart") expect(await engine.event(containerId)).toEqual({ type: "revived", containerId })
        await engine.ask({ op: "stop", containerId, grace_ms: 0 })
        await engine.ask({ op: "remove", containerId })
        expect(await listed(containerId)).toBeUndefined()
      },
    )

    test("a paused container can be stopped", async () => {
      const containerId = await start(["sleep", "1d"])
      await engine.request("pause", containerId)
      const answer = await engine.ask({ op: "stop", containerId, grace_ms: 0 })
      expect(answer).toMatchObject({ type: "done", reply: { exitCode: 137 } })
    })

    test("a running container cannot be removed", async () => {
      const containerId = await start(["sleep", "1d"])
      expect(await failure({ op: "remove", containerId })).toContain("force remove")
    })

    test("a container that is not there is said not to be", async () => {
      const containerId = "0".repeat(64)
      for (const op of ["start", "remove"] as const)
        expect(await failure({ op, containerId })).toBe(`No such container: ${containerId}`)
      expect(await failure({ op: "stop", containerId, grace_ms: 0 })).toBe(`No such container: ${containerId}`)
    })

    test("the result of a health check is reported", async () => {
      for (const [command, health] of [
        ["true", "healthy"],
        ["false", "unhealthy"],
      ] as const) {
        const Healthcheck = { Test: ["CMD", command], Interval: 300 * ms, Retries: 2 }
        const container = request(["sleep", "1d"], { Healthcheck })
        const created = await engine.ask({ op: "create", container })
        if (created.type !== "done" || created.reply.op !== "create") throw new Error(JSON.stringify(created))
        const { containerId } = created.reply
        made.push(containerId)
        expect(await engine.ask({ op: "start", containerId })).toMatchObject({ reply: { health: "starting" } })
        expect(await engine.event(containerId)).toEqual({ type: "health", containerId, health })
        expect(await listed(containerId)).toMatchObject({ health })
      }
    })

    test("the output of a failed health check can be read, and is in the answer to a stop", async () => {
      const Healthcheck = { Test: ["CMD-SHELL", "echo no page; exit 1"], Interval: 300 * ms, Retries: 1 }
      const created = await engine.ask({ op: "create", container: request(["sleep", "1d"], { Healthcheck }) })
      if (created.type !== "done" || created.reply.op !== "create") throw new Error(JSON.stringify(created))
      const { containerId } = created.reply
      made.push(containerId)
      await engine.ask({ op: "start", containerId })
      expect(await engine.event(containerId)).toMatchObject({ health: "unhealthy" })
      expect(await engine.ask({ op: "health", containerId })).toMatchObject({
        reply: {
          failedCheck: "no page\n",
          exitCode: 1,
          runs: expect.arrayContaining([{ endedAt: expect.toSatisfy(Number.isFinite), hasPassed: false }]),
        },
      })
      expect(await engine.ask({ op: "stop", containerId, grace_ms: 0 })).toMatchObject({
        reply: { failedCheck: { exitCode: 1, output: "no page\n" } },
      })
    })

    test("a container's output is reported line by line, with its time and stream", async () => {
      const from = engine.now()
      const containerId = await start(["sh", "-c", "echo one; echo two; echo three"])
      await engine.event(containerId)
      const all = await engine.read({ op: "logs", containerId, follow: false })
      expect(all.answer).toMatchObject({ type: "done", reply: { op: "logs" } })
      expect(all.entries.map(({ stream, data }) => [stream, data])).toEqual([
        ["stdout", "one\n"],
        ["stdout", "two\n"],
        ["stdout", "three\n"],
      ])
      for (const { at } of all.entries) expect(at).toBeGreaterThanOrEqual(from - 1_000)
      const [last] = (await engine.read({ op: "logs", containerId, follow: false, tail: 1 })).entries
      expect(last?.data).toBe("three\n")
      const since = all.entries[1]?.at ?? 0
      const later = await engine.read({ op: "logs", containerId, follow: false, since })
      expect(later.entries).toEqual(all.entries.filter(({ at }) => at >= since))
    })

    test("a followed log continues until the container exits", async () => {
      const containerId = await start(["sh", "-c", "echo early; sleep 1; echo late"])
      const { entries, answer } = await engine.read({ op: "logs", containerId, follow: true })
      expect(entries.map(({ data }) => data)).toEqual(["early\n", "late\n"])
      expect(answer).toMatchObject({ type: "done", reply: { op: "logs" } })
    })

    test("a followed log ends at once when it is stopped, and emits nothing afterwards", async () => {
      const containerId = await start(["sh", "-c", "while true; do echo again; sleep 0.1; done"])
      const { entries, late } = await engine.readSome({ op: "logs", containerId, follow: true }, 3)
      expect(entries.length).toBeGreaterThanOrEqual(3)
      expect(late).toBe(0)
    })

    test("a missing container has no log", async () => {
      const containerId = "0".repeat(64)
      expect(await failure({ op: "logs", containerId, follow: false })).toBe(`No such container: ${containerId}`)
    })
  })
}
