import { expect, test } from "vitest"
import type { TaskState } from "../../../core/model/task.ts"
import { Random } from "../../../core/random.ts"
import { Agent, type AgentOptions, type AgentOutput } from "../../../nodes/agent/agent.ts"
import type { ContainerSummary, EngineReply } from "../../../nodes/engine/engine.ts"
import type { NetworkRecord, RecordChanges } from "../../../nodes/network/record.ts"
import type { Assignment, DispatchMessage } from "../../../nodes/protocol/dispatcher.ts"
import type { Peer } from "../../../nodes/protocol/peer.ts"
import { describeHost } from "../../../sim/docker/engine/description.ts"

const manager: Peer = { id: "m1", role: "manager" }

const usual: AgentOptions = {
  nodeId: "w1",
  description: describeHost("w1"),
  addr: "10.0.0.2",
  managers: [{ nodeId: "m1", addr: "10.0.0.1:2377" }],
  random: new Random("played"),
  now: 0,
}

/** An agent whose manager and engine are played by the test. */
class Played {
  readonly agent: Agent
  outputs: ReadonlyArray<AgentOutput> = []
  now = 0

  constructor(options: Partial<AgentOptions> = {}) {
    this.agent = new Agent({ ...usual, ...options })
  }

  say(message: DispatchMessage, from = manager): void {
    this.outputs = this.agent.step(this.now, { type: "message", from, message })
  }

  /** Answers the last command. */
  reply(reply: EngineReply): void {
    const last = this.outputs.findLast((output) => output.type === "command")
    if (last?.type !== "command" || last.command.op !== reply.op) throw new Error(`${reply.op} was not asked for`)
    this.outputs = this.agent.step(this.now, { type: "engine", event: { type: "done", command: last.number, reply } })
  }

  /** Starts, with these containers there, and gets a session. */
  join(containers: ReadonlyArray<ContainerSummary> = []): void {
    this.outputs = this.agent.step(this.now, { type: "wake" })
    this.reply({ op: "list", containers })
    this.session("s1")
  }

  session(session: string): void {
    const sent = this.sent.findLast(({ type }) => type === "register")
    if (sent?.type !== "register") throw new Error("it did not register")
    const managers = [{ nodeId: "m1", addr: "10.0.0.1:2377" }]
    this.say({
      type: "session",
      attempt: sent.attempt,
      session,
      heartbeatPeriod: 5_000,
      managers,
      wanted: { role: "worker" },
    })
  }

  assignments(
    sequence: number,
    assign: ReadonlyArray<Assignment>,
    more: { complete?: boolean; remove?: string[]; networks?: RecordChanges } = {},
  ) {
    this.say({ type: "assignments", session: "s1", sequence, complete: false, assign, remove: [], ...more })
  }

  get sent() {
    return this.outputs.flatMap((output) => (output.type === "send" ? [output.message] : []))
  }

  get commands() {
    return this.outputs.flatMap((output) => (output.type === "command" ? [output.command.op] : []))
  }

  get reported() {
    return this.sent.flatMap((message) =>
      message.type === "statuses"
        ? message.statuses.map(({ taskId, status }) => [taskId, status.State, status.Err])
        : [],
    )
  }
}

const assignment = (ID: string, State: TaskState = "assigned", DesiredState: TaskState = "running"): Assignment => ({
  task: {
    ID,
    Version: { Index: 1 },
    CreatedAt: "",
    UpdatedAt: "",
    ServiceID: "s",
    SpecVersion: { Index: 1 },
    Slot: 1,
    NodeID: "w1",
    Status: { Timestamp: "", State },
    DesiredState,
  },
  spec: { ContainerSpec: { Image: "nginx" } },
  serviceName: "web",
})

const container = (taskId: string): ContainerSummary => ({
  containerId: `c-${taskId}`,
  labels: { "com.docker.swarm.task.id": taskId },
  state: "running",
})

test("an agent registers only after the engine has listed its containers", () => {
  const played = new Played()
  played.outputs = played.agent.step(0, { type: "wake" })
  expect(played.outputs.map(({ type }) => type)).toEqual(["command"])
  played.reply({ op: "list", containers: [] })
  expect(played.sent.map(({ type }) => type)).toEqual(["register"])
})

test("an engine that cannot list its containers is asked again", () => {
  const played = new Played()
  played.outputs = played.agent.step(0, { type: "wake" })
  played.agent.step(0, { type: "engine", event: { type: "failed", command: 1, error: "starting up" } })
  const at = played.agent.nextWake() ?? 0
  expect(at).toBe(1_000)
  played.outputs = played.agent.step(at, { type: "wake" })
  expect(played.commands).toEqual(["list"])
})

test("a task is stopped once no node sends it new connections, or after a while", () => {
  const ending = (): Assignment => {
    const { task, ...rest } = assignment("t1", "running", "shutdown")
    return { ...rest, task: { ...task, NetworksAttachments: [{ NetworkID: "n", Addresses: ["10.0.1.7/24"] }] } }
  }
  for (const isTold of [true, false]) {
    const played = new Played({ confirmsNetworks: true })
    played.join([container("t1")])
    played.assignments(1, [ending()], { complete: true })
    expect(played.sent).toContainEqual({ type: "draining", session: "s1", tasks: ["t1"] })
    const stopped = () => {
      for (;;) {
        const at = played.agent.nextWake() ?? 0
        played.now = at
        played.outputs = played.agent.step(at, { type: "wake" })
        if (played.commands.includes("stop")) return at
      }
    }
    if (isTold) played.say({ type: "drained", session: "s1", tasks: ["t1"] })
    expect(stopped()).toBe(isTold ? 2_000 : 22_000)
  }
})

test("assignments are acknowledged at once, and again when the host has applied their network changes", () => {
  const played = new Played({ confirmsNetworks: true })
  played.join()
  const networks: RecordChanges = { leave: [], drop: [], put: [] }
  played.assignments(1, [], { complete: true, networks })
  played.assignments(2, [], { networks })
  expect(played.sent).toEqual([{ type: "assigned", session: "s1", sequence: 2, applied: 0 }])
  played.outputs = played.agent.step(0, { type: "applied" })
  expect(played.sent).toEqual([{ type: "assigned", session: "s1", sequence: 2, applied: 1 }])
  played.outputs = played.agent.step(0, { type: "applied" })
  expect(played.sent).toEqual([{ type: "assigned", session: "s1", sequence: 2 }])
})

test("assignment messages are taken in their order, each once", () => {
  const played = new Played()
  played.join()
  played.assignments(1, [assignment("t1")], { complete: true })
  expect(played.commands).toEqual(["pull"])
  expect(played.sent).toContainEqual({ type: "assigned", session: "s1", sequence: 1 })
  played.assignments(3, [assignment("t3")])
  expect(played.commands).toEqual([])
  expect(played.sent).toContainEqual({ type: "assigned", session: "s1", sequence: 1 })
  played.assignments(2, [], { remove: ["t1"] })
  expect(played.agent.statuses().size).toBe(0)
  played.assignments(1, [assignment("t1")], { complete: true })
  expect(played.commands).toEqual([])
  expect(played.sent).toContainEqual({ type: "assigned", session: "s1", sequence: 2 })
})

test("an agent accepts assignments only from a manager, in the current session", () => {
  const played = new Played()
  played.join()
  const message = { type: "assignments", session: "s1", sequence: 1, complete: true, remove: [] } as const
  played.say({ ...message, assign: [assignment("t1")] }, { id: "m1", role: "worker" })
  expect(played.outputs).toEqual([])
  played.say({ ...message, session: "s0", assign: [assignment("t1")] })
  expect(played.outputs).toEqual([])
})

test("a container that exits before its task is assigned is reported with its exit code", () => {
  const played = new Played()
  played.join([container("t1")])
  const event = { type: "exited", containerId: "c-t1", exitCode: 6 } as const
  played.agent.step(0, { type: "engine", event })
  played.assignments(1, [assignment("t1", "running")], { complete: true })
  expect(played.reported).toEqual([["t1", "failed", "task: non-zero exit (6)"]])
})

test("reports that were not confirmed go out at once in the next session", () => {
  const played = new Played()
  played.join()
  played.assignments(1, [assignment("t1")], { complete: true })
  expect(played.reported).toEqual([["t1", "preparing", undefined]])
  played.say({ type: "session-lost", session: "s1" })
  expect(played.reported).toEqual([])
  played.session("s2")
  expect(played.reported).toEqual([["t1", "preparing", undefined]])
})

test("unacknowledged standalone attachments wait for the next session's first assignments, without a busy loop", () => {
  const played = new Played()
  played.join()
  played.assignments(1, [], { complete: true })
  const attachments = [{ id: "a1", network: "n1", names: ["by-hand"] }]
  played.outputs = played.agent.step(0, { type: "attachments", attachments })
  expect(played.sent).toMatchObject([{ type: "attachments", put: attachments }])
  played.say({ type: "session-lost", session: "s1" })
  played.session("s2")
  for (let wakes = 0; wakes < 100; wakes++) {
    played.now = played.agent.nextWake() ?? Number.POSITIVE_INFINITY
    if (played.now > 3_000) break
    played.outputs = played.agent.step(played.now, { type: "wake" })
    expect(played.sent.map(({ type }) => type)).not.toContain("attachments")
  }
  expect(played.now).toBeGreaterThan(3_000)
})

test("only one batch of statuses is in flight, and it is resent until it is acknowledged", () => {
  const played = new Played()
  played.join()
  played.assignments(1, [assignment("t1")], { complete: true })
  played.reply({ op: "pull" })
  played.reply({ op: "create", containerId: "c1" })
  expect(played.reported).toEqual([])
  played.now = 1_000
  played.outputs = played.agent.step(played.now, { type: "wake" })
  expect(played.reported).toEqual([["t1", "preparing", undefined]])
  expect(played.agent.nextWake()).toBe(3_000)
  played.say({ type: "statuses-ack", session: "s1", batch: 1 })
  expect(played.reported).toEqual([["t1", "starting", undefined]])
})

test("a node keeps the networks from its assignments until they say that it has left them", () => {
  const record = (ID: string): NetworkRecord => ({
    kind: "network",
    networkId: ID,
    network: { ID, Version: { Index: 1 }, CreatedAt: "", UpdatedAt: "", Spec: { Name: ID } },
  })
  const names = () => played.agent.networks().map(({ ID }) => ID)
  const played = new Played()
  played.join()
  expect(names()).toEqual([])
  const put = [record("ingress"), record("front")]
  played.assignments(1, [], { complete: true, networks: { leave: [], drop: [], put } })
  expect(names()).toEqual(["ingress", "front"])
  played.assignments(2, [], { networks: { leave: ["front"], drop: [], put: [record("back")] } })
  expect(names()).toEqual(["ingress", "back"])
  played.assignments(3, [], {})
  expect(names()).toEqual(["ingress", "back"])
  played.assignments(4, [], { complete: true })
  expect(names()).toEqual([])
})

test("a host that shuts down before its restarted daemon has assignments still withdraws its tasks", () => {
  const played = new Played()
  played.join([container("t1")])
  played.outputs = played.agent.step(0, { type: "withdraw" })
  expect(played.outputs).not.toContainEqual({ type: "withdrawn" })
  expect(played.sent).toContainEqual({ type: "draining", session: "s1", tasks: ["t1"], withdraw: true })
  played.say({ type: "drained", session: "s1", tasks: ["t1"] })
  expect(played.outputs).toContainEqual({ type: "withdrawn" })
})

test("a host that shuts down waits for the engine's list of containers", () => {
  const played = new Played()
  played.outputs = played.agent.step(0, { type: "withdraw" })
  expect(played.outputs).not.toContainEqual({ type: "withdrawn" })
  played.reply({ op: "list", containers: [] })
  expect(played.outputs).toContainEqual({ type: "withdrawn" })
})
