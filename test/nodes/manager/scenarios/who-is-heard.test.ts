import { readFileSync } from "node:fs"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { Random } from "../../../../core/random.ts"
import { Agent } from "../../../../nodes/agent/agent.ts"
import type { Manager } from "../../../../nodes/manager/manager.ts"
import type { AgentMessage, DispatchMessage } from "../../../../nodes/protocol/dispatcher.ts"
import type { Envelope } from "../../../../nodes/protocol/envelope.ts"
import type { LogMessage } from "../../../../nodes/protocol/log-broker.ts"
import type { Peer } from "../../../../nodes/protocol/peer.ts"
import { kinds } from "../../../../nodes/transport/codec/kinds.ts"
import { describeHost } from "../../../../sim/docker/engine/description.ts"
import { Cluster } from "../../../../sim/index.ts"
import { messagesByType } from "../../../raft/codec/arbitraries.ts"

const senders = ["manager", "former manager", "worker", "removed node", "stranger"] as const
type Sender = (typeof senders)[number]

/** Every message that there is: a new one has no example here, and no row in the table, until somebody has thought about who may say it. */
type Name =
  | Exclude<Envelope["kind"], "agent" | "dispatch" | "logs">
  | `agent ${AgentMessage["type"]}`
  | `dispatch ${DispatchMessage["type"]}`
  | `logs ${LogMessage["type"]}`

interface Example {
  readonly envelope: Envelope
  /** What it does cannot be seen where nobody waits for it. */
  readonly unseen?: true
}

const agent = (message: AgentMessage): Example => ({ envelope: { kind: "agent", message } })
const dispatch = (message: DispatchMessage, unseen?: true): Example => ({
  envelope: { kind: "dispatch", message },
  ...(unseen && { unseen }),
})
const logs = (message: LogMessage, unseen?: true): Example => ({
  envelope: { kind: "logs", message },
  ...(unseen && { unseen }),
})

const managers = ["m1", "m2"].map((nodeId) => ({ nodeId, addr: `${nodeId}:2377` }))
const batch = { batchId: "b", parts: [] }
const options = { follow: false, stdout: true, stderr: true }
const wanted = { role: "manager" } as const
const refusal = { id: "x", status: 403, message: "no" }
const ack = { batchId: "b", resume: [] }

const examples: { readonly [N in Name]: Example } = {
  raft: { envelope: { kind: "raft", member: 0, message: { type: "heartbeat", term: 99, commit: 0, round: 1 } } },
  join: { envelope: { kind: "join", member: 0, addr: "10.9.9.9:1" } },
  disk: { envelope: { kind: "disk", disk: { State: "full" } }, unseen: true },
  forward: { envelope: { kind: "forward", id: "x.1", request: { op: "swarm.inspect" } } },
  forwarded: { envelope: { kind: "forwarded", id: "x.1", outcome: { type: "undone" } }, unseen: true },
  "logs subscribe": logs({ type: "subscribe", id: "x", selector: { services: [], tasks: [] }, options, read: {} }),
  "logs unsubscribe": logs({ type: "unsubscribe", id: "x", nodes: ["w"] }),
  "logs ack": logs({ type: "ack", id: "x", nodeId: "w", ack }),
  "logs members": logs({ type: "members", id: "x", members: [], gone: false }, true),
  "logs batch": logs({ type: "batch", id: "x", nodeId: "w", batch }, true),
  "agent register": agent({ type: "register", attempt: "a", description: describeHost("liar"), addr: "10.9.9.9" }),
  "agent heartbeat": agent({ type: "heartbeat", session: "x" }),
  "agent assigned": agent({ type: "assigned", session: "x", sequence: 1 }),
  "agent draining": agent({ type: "draining", session: "x", tasks: [] }),
  "agent statuses": agent({ type: "statuses", session: "x", batch: 1, statuses: [] }),
  "agent attachments": agent({ type: "attachments", session: "x", batch: 1, put: [], drop: [] }),
  "agent volumes": agent({ type: "volumes", session: "x", reports: [] }),
  "agent leave": agent({ type: "leave" }),
  "agent log-batch": agent({ type: "log-batch", id: "x", reader: "", batch }),
  redirect: {
    envelope: { kind: "redirect", redirect: { leader: "m9", managers: [{ nodeId: "m9", addr: "10.9.9.9:1" }] } },
    unseen: true,
  },
  // These two reach neither state machine. Their senders are tested in shipping/access.test.ts.
  fetch: { envelope: { kind: "fetch", request: { image: "x" } }, unseen: true },
  fetched: { envelope: { kind: "fetched", answer: { key: "x", outcome: "busy", data: Buffer.of() } }, unseen: true },
  "dispatch redirect": dispatch({ type: "redirect", leader: "m2", managers }),
  "dispatch session": dispatch({ type: "session", attempt: "a", session: "s1", heartbeatPeriod: 9, managers, wanted }),
  "dispatch session-lost": dispatch({ type: "session-lost", session: "s1" }),
  "dispatch heartbeat-ack": dispatch({ type: "heartbeat-ack", session: "s1", wanted }),
  "dispatch leave-ack": dispatch({ type: "leave-ack" }, true),
  "dispatch assignments": dispatch({
    type: "assignments",
    session: "s1",
    sequence: 1,
    complete: true,
    assign: [],
    remove: [],
  }),
  "dispatch statuses-ack": dispatch({ type: "statuses-ack", session: "s1", batch: 1 }, true),
  "dispatch drained": dispatch({ type: "drained", session: "s1", tasks: [] }, true),
  "dispatch roll-call": dispatch({ type: "roll-call", session: "s1", at: 0 }, true),
  "dispatch logs": dispatch({ type: "logs", id: "x", reader: "m1", tasks: [], options }, true),
  "dispatch logs-end": dispatch({ type: "logs-end", id: "x" }, true),
  "dispatch attachments-ack": dispatch({ type: "attachments-ack", session: "s1", batch: 1, refused: [refusal] }),
  "dispatch log-ack": dispatch({ type: "log-ack", id: "x", ack }, true),
}

/** The table in the documentation, by kind of message: what it says is what is tested. */
const rows = new Map(
  [
    ...readFileSync("nodes/transport/README.md", "utf8").matchAll(/^\| (`[a-z]+`(?:, `[a-z]+`)*) \| (.*) \|$/gm),
  ].flatMap(([, names = "", cells = ""]) =>
    names.split(", ").map((name) => [name.slice(1, -1), cells.split(" | ")] as const),
  ),
)

/** An example is named after its kind, and then its type: "agent heartbeat". */
const kindOf = (name: string) => name.replace(/ .*/, "")

/** A swarm that has demoted a manager, and demoted and removed another; both have kept their certificates. */
function world() {
  const cluster = new Cluster({ seed: "who is heard", managers: 5, workers: 1 })
  const leader = cluster.world.leader()
  const others = cluster.world.managers.filter((host) => host !== leader)
  const peers = others.map(
    ({ nodeId, manager }): Peer => ({ id: nodeId, role: "manager", member: manager?.raftId ?? 0 }),
  )
  const [manager, , former, removed] = peers
  const [, , first, second] = others
  if (!leader?.manager || !manager || !former || !removed || !first || !second) throw new Error("no managers")
  for (const { name } of [first, second]) {
    cluster.isolate(name)
    cluster.demote(name)
    cluster.runUntil(() => cluster.node(name).RaftID === undefined)
  }
  cluster.removeNode(removed.id, { force: true })
  cluster.run(1_000)
  const by: { readonly [S in Sender]: Peer } = {
    manager,
    "former manager": former,
    worker: { id: cluster.node("worker1").ID, role: "worker" },
    "removed node": removed,
    stranger: { id: "nobody", role: "manager", member: 1 },
  }
  const follower = others[1]?.manager
  if (!follower) throw new Error("no follower")
  return { cluster, by, leader: leader.manager, follower }
}

/** In the sender's own name: whoever is to lie does so with what it has. */
function inNameOf({ member = 1 }: Peer, { envelope }: Example, reader: string): Envelope {
  if (envelope.kind === "raft" || envelope.kind === "join") return { ...envelope, member }
  if (envelope.kind !== "agent" || envelope.message.type !== "log-batch") return envelope
  return { ...envelope, message: { ...envelope.message, reader } }
}

/** What comes of a message at a manager: "no" is nothing at all. */
function heardBy(manager: Manager, now: number, from: Peer, envelope: Envelope): string {
  manager.step(now, { type: "wake" })
  const before = JSON.stringify([manager.status(), manager.queued, manager.store.index])
  const outputs = manager.step(now, { type: "message", from, envelope })
  const [only] = outputs
  const isTold =
    outputs.length === 1 &&
    only?.type === "send" &&
    only.envelope.kind === "raft" &&
    only.envelope.message.type === "removed" &&
    only.to === from.id
  const same = before === JSON.stringify([manager.status(), manager.queued, manager.store.index])
  if (isTold && same) return "told"
  return outputs.length === 0 && same ? "no" : "yes"
}

const ofManagers = Object.entries(examples).filter(([name]) => !/^(dispatch|way)/.test(name))
const ofAgents = Object.entries(examples).filter(([name]) => /^(dispatch|way)/.test(name))

describe("the senders that each message is accepted from", () => {
  it("are documented for every message", () => {
    expect(new Set(rows.keys())).toEqual(new Set(Object.keys(examples).map(kindOf)))
    expect([...new Set(Object.values(examples).map(({ envelope }) => envelope.kind))].sort()).toEqual(
      Object.keys(kinds).sort(),
    )
  })

  const quiet = world()
  it.each(ofManagers)("match the documented table at a manager, for %s", (name, example) => {
    for (const [i, sender] of senders.entries()) {
      const says = rows.get(kindOf(name))?.[i]
      const { by, cluster, leader } = says === "yes" ? world() : quiet
      const envelope = inNameOf(by[sender], example, by.manager.id)
      const heard = heardBy(leader, cluster.now, by[sender], envelope)
      expect(`${sender}: ${heard}`).toBe(`${sender}: ${example.unseen ? "no" : says}`)
    }
  })

  it.each(messagesByType)("are only current managers for the Raft message $type", ({ messages }) => {
    const { by, cluster, leader, follower } = quiet
    fc.assert(
      fc.property(messages, fc.constantFrom(...senders.slice(1)), fc.nat(9), (message, sender, member) => {
        for (const manager of [leader, follower]) {
          const envelope: Envelope = { kind: "raft", member: member || (by[sender].member ?? 1), message }
          expect(heardBy(manager, cluster.now, by[sender], envelope)).not.toBe("yes")
        }
      }),
      { numRuns: 50 },
    )
  })

  it.each(ofAgents)("match the documented table at an agent in its session, for %s", (name, { envelope, unseen }) => {
    const by: { readonly [S in Sender]: Peer } = {
      manager: { id: "m1", role: "manager", member: 1 },
      "former manager": { id: "m7", role: "manager", member: 7 },
      worker: { id: "w2", role: "worker" },
      "removed node": { id: "m8", role: "manager", member: 8 },
      stranger: { id: "m9", role: "manager" },
    }
    for (const [i, sender] of senders.entries()) {
      const says = rows.get(kindOf(name))?.[i]
      const from = by[sender]
      const made = agentInSession()
      const before = made.nextWake()
      const outputs =
        envelope.kind === "dispatch"
          ? made.step(10, { type: "message", from, message: envelope.message })
          : envelope.kind === "redirect"
            ? made.step(10, { type: "redirect", from: from.id, redirect: envelope.redirect })
            : []
      const heard = outputs.length > 0 || made.nextWake() !== before ? "yes" : "no"
      expect(`${sender}: ${heard}`).toBe(`${sender}: ${unseen ? "no" : says}`)
    }
  })
})

/** Its session is with m1; it knows m2, too. */
function agentInSession(): Agent {
  const made = new Agent({
    nodeId: "w1",
    description: describeHost("w1"),
    addr: "10.0.0.2",
    managers: managers.slice(0, 1),
    random: new Random("heard"),
    now: 0,
  })
  const from = { id: "m1", role: "manager" } as const
  made.step(0, { type: "wake" })
  const asked = made.step(0, {
    type: "engine",
    event: { type: "done", command: 1, reply: { op: "list", containers: [] } },
  })
  for (const output of asked) {
    if (output.type !== "send" || output.message.type !== "register") continue
    const { attempt } = output.message
    const message = { type: "session", attempt, session: "s1", heartbeatPeriod: 5_000, managers } as const
    made.step(1, { type: "message", from, message: { ...message, wanted: { role: "worker" } } })
  }
  expect(made.manager).toBe("m1")
  return made
}
