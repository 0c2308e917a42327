// What a change on a network costs where all nodes are on it: from a task's new state to every node knowing. A leader's
// dispatcher and an agent in one process, every message encoded; no Raft, no sockets.
//   node --expose-gc dist/bench/networks.js [--nodes 1000] [--services 1000] [--replicas 10]
import { complete } from "../core/files/work.ts"
import { defaultClusterSpec } from "../core/model/cluster.ts"
import { unknownDescription } from "../core/model/node.ts"
import { Random } from "../core/random.ts"
import { ClusterStore } from "../core/store/store.ts"
import type { Transaction } from "../core/store/transaction.ts"
import { Agent } from "../nodes/agent/agent.ts"
import type { AgentInput } from "../nodes/agent/io.ts"
import { Dispatcher } from "../nodes/manager/dispatcher/dispatcher.ts"
import type { Dispatch } from "../nodes/manager/dispatcher/session.ts"
import type { AgentMessage, AssignmentMessage, DispatchMessage } from "../nodes/protocol/dispatcher.ts"
import { decodeEnvelope, encodeEnvelope } from "../nodes/transport/codec/envelope.ts"
import { wireLimits } from "../nodes/transport/limits.ts"
import { describeHost } from "../sim/docker/engine/description.ts"
import { summary } from "./samples.ts"

const option = (name: string, fallback: number): number => {
  const at = process.argv.indexOf(`--${name}`)
  return at < 0 ? fallback : Number(process.argv[at + 1])
}
const nodes = option("nodes", 1_000)
const services = option("services", 1_000)
const replicas = option("replicas", 10)

const store = new ClusterStore()
let now = 1_700_000_000_000
const address = (i: number): string => `10.0.${i >> 8}.${i & 255}/16`
const attached = (i: number) => [{ NetworkID: "net", Addresses: [address(i)] }]

/** Two managers that lead in turn. */
const leaders = ["leader0", "leader1"]
let leader = ""

/** A cluster that runs: one network, every node and service on it. */
function populate(tx: Transaction): void {
  const meta = { DefaultAddrPool: [], SubnetSize: 24, DataPathPort: 4789, RootRotationInProgress: false }
  tx.create("clusters", { ID: "c", Spec: defaultClusterSpec, ...meta })
  const Allocation = { IPAM: { Config: [{ Subnet: "10.0.0.0/16", Gateway: "10.0.0.1" }] }, VNI: 4097 }
  tx.create("networks", { ID: "net", Spec: { Name: "net", Driver: "overlay" }, Allocation })
  for (let i = 0; i < nodes; i++)
    tx.create("nodes", {
      ID: `node${i}`,
      Spec: { Role: "worker", Availability: "active", Labels: {} },
      Role: "worker",
      Description: unknownDescription,
      Status: { State: "ready", Addr: `192.168.${i >> 8}.${i & 255}` },
      Attachments: attached(2 + i),
    })
  for (const [i, ID] of leaders.entries())
    tx.create("nodes", {
      ID,
      Spec: { Role: "manager", Availability: "active", Labels: {} },
      Role: "manager",
      RaftID: i + 1,
      Description: unknownDescription,
      Status: { State: "ready" },
      ManagerStatus: { Reachability: "reachable", Addr: `${ID}:2377`, RaftID: i + 1 },
    })
  const SpecVersion = { Index: 1 }
  for (let s = 0; s < services; s++) {
    const [ID, Name] = [`service${s}`, `app_part${s}`]
    const TaskTemplate = { ContainerSpec: { Image: "nginx:alpine" }, Networks: [{ Target: "net" }] }
    const Endpoint = { VirtualIPs: [{ NetworkID: "net", Addr: address(2 + nodes + s) }] }
    tx.create("services", { ID, Spec: { Name, TaskTemplate }, SpecVersion, Endpoint })
    tx.create("specs", { ID: `${ID}.1`, ServiceID: ID, SpecVersion, ServiceName: Name, Spec: TaskTemplate })
    for (let r = 0; r < replicas; r++) {
      const i = s * replicas + r
      tx.create("tasks", {
        ID: `task${i}`,
        ServiceID: ID,
        SpecVersion,
        Slot: r + 1,
        NodeID: `node${i % nodes}`,
        Status: { Timestamp: "2024-01-01T00:00:00Z", State: "running" },
        DesiredState: "running",
        NetworksAttachments: attached(2 + nodes + services + i),
      })
    }
  }
}

let bytes = 0
let encoding = 0
let dispatcher: Dispatcher

/** Milliseconds of CPU time. */
function timed(what: () => void): number {
  const began = process.cpuUsage()
  what()
  const { user, system } = process.cpuUsage(began)
  return (user + system) / 1_000
}

function cycle(write: (tx: Transaction) => void): ReadonlyArray<Dispatch> {
  const tx = store.begin(now)
  write(tx)
  complete(dispatcher.write(tx, now))
  complete(dispatcher.committed(now, store.apply(tx.changeSet(), store.index + 1), store))
  return dispatcher.takeMessages()
}

const managers = leaders.map((nodeId) => ({ nodeId, addr: `${nodeId}:2377` }))
const worker = { addr: "192.168.0.0", managers, random: new Random("worker"), now }
const agent = new Agent({ nodeId: "node0", description: describeHost("node0"), ...worker })

/** What the agent says to its input, told the dispatcher. Returns the last registration, if it is one. */
function step(input: AgentInput | { readonly type: "wake" }): Registration | undefined {
  let registration: Registration | undefined
  for (const output of agent.step(now, input)) {
    if (output.type === "command" && output.command.op === "list") {
      const reply = { op: "list", containers: [] } as const
      registration = step({ type: "engine", event: { type: "done", command: output.number, reply } })
    }
    if (output.type !== "send" || output.message.type === "log-batch") continue
    if (output.message.type === "register") registration = output.message
    dispatcher.receive(now, { id: "node0", role: "worker" }, output.message)
  }
  return registration
}
type Registration = Extract<AgentMessage, { readonly type: "register" }>

const hear = (message: DispatchMessage) => step({ type: "message", from: { id: leader, role: "manager" }, message })

/** Carries messages to the nodes: one is real, the others only confirm. Returns what that one spends, in milliseconds. */
function deliver(messages: ReadonlyArray<Dispatch>): number {
  let ms = 0
  let heard = 0
  for (const { to, message } of messages) {
    let sent: Uint8Array = new Uint8Array()
    encoding += timed(() => {
      sent = encodeEnvelope({ kind: "dispatch", message })
    })
    bytes += sent.length
    if (message.type === "assignments") heard++
    if (to === "node0")
      ms += timed(() => {
        const envelope = decodeEnvelope(sent, wireLimits.managerEnvelope_bytes)
        if (envelope?.kind === "dispatch") hear(envelope.message)
      })
    else if (message.type === "assignments") confirm(to, message)
  }
  if (heard < nodes) throw new Error(`only ${heard} nodes heard of it`)
  return ms
}

const confirm = (nodeId: string, { session, sequence }: AssignmentMessage) =>
  dispatcher.receive(now, { id: nodeId, role: "worker" }, { type: "assigned", session, sequence })

const row = (...cells: ReadonlyArray<string>): void => console.log(`| ${cells.join(" | ")} |`)

const filled = store.begin(now)
populate(filled)
store.apply(filled.changeSet(), 1)

/** A leader begins, and all nodes come to it, each with what it knows. */
function lead(): ReadonlyArray<Dispatch> {
  leader = leader === "leader0" ? "leader1" : "leader0"
  dispatcher = new Dispatcher({ random: new Random(now), now, store, nodeId: leader })
  cycle((tx) => complete(dispatcher.begin(tx, now)))
  step({ type: "wake" })
  const registration = hear({ type: "redirect", leader, managers })
  if (registration === undefined) throw new Error("the agent does not register")
  for (let i = 1; i < nodes; i++)
    dispatcher.receive(now, { id: `node${i}`, role: "worker" }, { ...registration, attempt: `${now} ${i}` })
  const messages: Array<Dispatch> = []
  while (dispatcher.wantsCycle(now)) messages.push(...cycle(() => {}))
  return messages
}

row("median", "leader: CPU", "leader: bytes out", "each node: CPU")
function measure(what: string, times: number, act: () => ReadonlyArray<Dispatch>): void {
  const runs = Array.from({ length: times }, () => {
    now += 20
    bytes = 0
    encoding = 0
    let messages: ReadonlyArray<Dispatch> = []
    const leading = timed(() => {
      messages = act()
    })
    const each = deliver(messages)
    return { leading: leading + encoding, bytes, each }
  })
  row(
    what,
    `${summary(runs.map((run) => run.leading))} ms`,
    `${summary(runs.map((run) => run.bytes / 1024))} KiB`,
    `${summary(runs.map((run) => run.each))} ms`,
  )
}

// The first time nodes know nothing, and are told everything.
measure("all nodes start at once", 1, lead)
measure("another leader begins", 5, lead)
let isRunning = true
measure("a task's state changes", 25, () =>
  cycle((tx) => {
    const task = tx.get("tasks", "task7")
    isRunning = !isRunning
    const State = isRunning ? "running" : "failed"
    if (task) tx.update("tasks", { ...task, Status: { ...task.Status, State } })
  }),
)
