import * as Result from "effect/Result"
import fc from "fast-check"
import { expect, it } from "vitest"
import { toRfc3339 } from "../../../../core/instant.ts"
import type { TaskState } from "../../../../core/model/task.ts"
import type { AgentMessage } from "../../../../nodes/protocol/dispatcher.ts"
import type { Envelope } from "../../../../nodes/protocol/envelope.ts"
import { readEnvelope } from "../../../../nodes/transport/codec/envelope.ts"
import { kinds } from "../../../../nodes/transport/codec/kinds.ts"
import { wireLimits } from "../../../../nodes/transport/limits.ts"
import { describeHost } from "../../../../sim/docker/engine/description.ts"
import { Cluster } from "../../../../sim/index.ts"
import { randomRuns } from "../../../support/runs.ts"

const nasty: ReadonlyArray<unknown> = [
  ...["garbage", "", "x", "==", "\ud800", "\u001b[2J\n", "é".repeat(5_000), "x".repeat(20_000)],
  ...["2026-02-31T00:00:00Z", "10000-01-01T00:00:00Z", "2026-01-01 00:00:00", "2026-01-01T00:00:00"],
  ...[0.1, -1, 1e308, 2 ** 53, null, true, [], {}, Array(1_001).fill("x"), Array(1_001).fill({ Name: "x" })],
]

type Path = ReadonlyArray<string>

/** The way to each part of a value, and behind the last one of a list. */
const pathsIn = (value: unknown): ReadonlyArray<Path> =>
  typeof value !== "object" || value === null
    ? [[]]
    : [
        [],
        ...(Array.isArray(value) ? [[`${value.length}`]] : []),
        ...Object.entries(value).flatMap(([key, part]) => pathsIn(part).map((path) => [key, ...path])),
      ]

/** The value with another part there. */
function mutated(value: unknown, [key, ...rest]: Path, put: unknown): unknown {
  if (key === undefined || typeof value !== "object" || value === null) return put
  const entries = new Map(Object.entries(value))
  entries.set(key, mutated(entries.get(key), rest, put))
  return Array.isArray(value) ? [...entries.values()] : Object.fromEntries(entries)
}

/** One certificate is like another here: its form counts. */
const TLSInfo = {
  TrustRoot: "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n",
  CertIssuerSubject: "AAAA",
  CertIssuerPublicKey: "AAAA",
}

const PortStatus = {
  Ports: [{ Name: "p", Protocol: "tcp", TargetPort: 80, PublishedPort: 80, PublishMode: "host" }],
} as const

/** A report counts only when it is newer than the one before. */
let reports = 0
const later = (): string => toRfc3339(Date.UTC(2027) + ++reports)

const messages = (session: string, taskId: string, attempt: string, State: TaskState): ReadonlyArray<AgentMessage> => {
  const { Resources, Engine, ...machine } = describeHost("liar", { labels: { disk: "ssd" } })
  const GenericResources = [{ DiscreteResourceSpec: { Kind: "gpu", Value: 1 } }]
  const description = { ...machine, Engine, Resources: { ...Resources, GenericResources }, TLSInfo }
  const ContainerStatus = { ContainerID: "c", PID: 1, ExitCode: 1 }
  const status = { State, Message: "started", Err: "none", ContainerStatus, PortStatus } as const
  const at = { at: 1, skip: 1 }
  const entries = [{ stream: "stdout", at: 1, time: "2026-01-01T00:00:00.000000001Z", data: "x\n" }] as const
  return [
    { type: "register", attempt, description, addr: "10.0.0.9", managerAddr: "10.0.0.9:2377" },
    { type: "heartbeat", session },
    { type: "assigned", session, sequence: 1 },
    {
      type: "statuses",
      session,
      batch: 1,
      statuses: [{ taskId, status: { ...status, Timestamp: later() } }],
    },
    {
      type: "log-batch",
      id: "x",
      reader: "m",
      batch: { batchId: "b", parts: [{ taskId, from: at, to: at, entries, done: true }] },
    },
  ]
}

/** What keeps a client that is written in Go from reading an answer: every number is an integer there, a time a time, bytes base 64. */
function unreadable(value: unknown, key = ""): ReadonlyArray<string> {
  if (typeof value === "number") return Number.isSafeInteger(value) ? [] : [`${key}: ${value}`]
  if (typeof value === "string") {
    const isTime = /^(Timestamp|CreatedAt|UpdatedAt)$/.test(key)
    const [date = ""] = value.split("T")
    const fine = isTime
      ? /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/.test(value) && new Date(date).toISOString().startsWith(date)
      : !key.startsWith("CertIssuer") || Buffer.from(value, "base64").toString("base64") === value
    return fine && value.length < 20_000 ? [] : [`${key}: ${value.slice(0, 50)}`]
  }
  if (typeof value !== "object" || value === null) return []
  return Object.entries(value).flatMap(([name, part]) => unreadable(part, Array.isArray(value) ? key : name))
}

it("A worker's malformed messages break no list, crash no manager, and cost it little", () => {
  const cluster = new Cluster({ seed: "liar", managers: 1, workers: 1 })
  cluster.createService({
    Name: "web",
    TaskTemplate: { ContainerSpec: { Image: "nginx" } },
    Mode: { Replicated: { Replicas: 30 } },
  })
  cluster.converge()
  const from = { id: cluster.node("worker1").ID, role: "worker" } as const
  const tasks = cluster.tasks("web").filter(({ NodeID }) => NodeID === from.id)
  const leader = cluster.world.leader()
  let session = ""
  cluster.world.observe((_, output) => {
    if (output.type !== "send" || output.to !== from.id || output.envelope.kind !== "dispatch") return
    if (output.envelope.message.type === "session") session = output.envelope.message.session
  })
  cluster.crash("worker1")
  const say = (message: unknown): Envelope | undefined => {
    const bytes = Buffer.concat([Buffer.of(kinds.agent.tag, 0), Buffer.from(JSON.stringify(message))])
    const { envelope } = readEnvelope(bytes, wireLimits.workerEnvelope_bytes)
    if (envelope) leader?.node?.runtime.receive(from, envelope)
    cluster.run(5)
    return envelope
  }
  let attempts = 0
  /** Of a task that runs, or of the end of another: a later state is taken whatever its time is. */
  const honest = (path: Path = []) => {
    const ends = path.includes("Timestamp")
    const task = ends && tasks.length > 1 ? tasks.pop() : tasks[0]
    return messages(session, task?.ID ?? "", `attempt${++attempts}`, ends ? "failed" : "running")
  }
  /** As often as it takes to be heard: each registration ends the session before. */
  const isHeard = () => {
    for (const message of honest()) expect(say(message), message.type).toBeDefined()
    cluster.run(100)
  }
  const look = () => {
    for (const op of ["node.list", "task.list"] as const) {
      const answer = cluster.ask({ op, filters: {} })
      if (Result.isFailure(answer)) throw new Error(answer.failure.message)
      expect(unreadable(answer.success)).toEqual([])
    }
  }
  const lie = (which: number, path: Path, put: unknown) => {
    const message = honest(path)[which]
    // Nothing of what else it says is kept.
    const isKept = message?.type === "register" || message?.type === "statuses"
    if (say(mutated(message, path, put)) && isKept) look()
  }
  isHeard()
  isHeard()
  expect(cluster.node(from.id).Description.Hostname).toBe("liar")
  const paths = honest().flatMap((message, which) => pathsIn(message).map((path) => ({ which, path })))
  for (const { which, path } of paths) {
    for (const put of nasty) lie(which, path, put)
  }
  const value = fc.oneof(fc.jsonValue(), fc.double({ noNaN: true }), fc.string(), fc.integer())
  fc.assert(
    fc.property(fc.constantFrom(...paths), value, ({ which, path }, put) => {
      lie(which, path, put)
    }),
    { numRuns: randomRuns(300) },
  )
  isHeard()
})
