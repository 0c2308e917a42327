import { expect, it } from "vitest"
import { type Decoded, decodeMessage, encodeMessage } from "../../../raft/codec/index.ts"
import {
  type Changed,
  Configuration,
  checkFollows,
  type Forward,
  type Forwarded,
  initialHardState,
  MemoryLogStorage,
  type Message,
  type Proposed,
  Raft,
  type RaftOptions,
  type RaftOutput,
  type Read,
  type Settled,
  type Stored,
  type Transferred,
} from "../../../raft/index.ts"
import type { Along } from "../../../raft/storage/sqlite.ts"
import {
  Conversation,
  type Parsed,
  type Played,
  parseScript,
  perform,
  playScript,
} from "../../../raft/testing/index.ts"
import { Cluster, type Host, RequestRefused, StackRefused, TookTooLong, type World } from "../../../sim/index.ts"

// As a program was written for this release. It must compile and do the same for ever: mend the libraries, not this file.

it("a test of a stack", () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 2 })
  cluster.deploy({ text: "services: { web: { image: nginx, deploy: { replicas: 2 } } }" }, "shop")
  cluster.converge()
  const [task] = cluster.running("shop_web")
  const victim = (task && cluster.machineOf(task)) ?? ""
  cluster.crash(victim)
  cluster.runUntil(() => cluster.node(victim).Status.State === "down", { within: 60_000 })
  cluster.converge({ within: 60_000 })
  expect(cluster.running("shop_web").map((one) => cluster.machineOf(one))).not.toContain(victim)

  const added: Host = cluster.addMachine("spare", { NanoCPUs: 2e9 })
  expect(added.size.NanoCPUs).toBe(2e9)
  cluster.removeMachine("spare")
  expect(() => cluster.request({ op: "service.inspect", name: "none", insertDefaults: false })).toThrow(RequestRefused)
  expect(() => cluster.deploy({ text: "services: 1" }, "x")).toThrow(StackRefused)
  expect(() => cluster.runUntil(() => false, { within: 10 })).toThrow(TookTooLong)
  const world: World = cluster.world
  expect(world.bestInformed()?.name).toMatch(/^manager/)
  const leader = cluster.leader()
  world.leader()?.handOver()
  cluster.runUntil(() => cluster.leader() !== undefined && cluster.leader() !== leader, { within: 60_000 })
})

it("a driver of Raft whose followers forward proposals", () => {
  const storages = new Map([1, 2].map((id) => [id, new MemoryLogStorage()]))
  const optionsOf = (id: number, restored: Stored): RaftOptions => ({
    id,
    voters: [1, 2],
    random: () => id / 4,
    now: 0,
    restored,
    behaviour: { preVote: true, checkQuorum: true, forwardProposals: true, leaseDrift_ms: undefined },
  })
  const members = new Map([...storages].map(([id, storage]) => [id, new Raft(optionsOf(id, storage.load()))]))
  const applied: string[] = []
  const results: Forwarded[] = []
  const execute = (id: number, outputs: ReadonlyArray<RaftOutput>): void => {
    for (const output of outputs) {
      if (output.type === "save") {
        storages.get(id)?.save(output)
        execute(id, members.get(id)?.step(now, { type: "saved", ticket: output.ticket }) ?? [])
      } else if (output.type === "send") {
        const sent: Decoded<Message> = decodeMessage(encodeMessage(output.message))
        if (!sent.ok) throw new Error(sent.error)
        mail.push({ from: id, to: output.to, message: sent.value })
      } else if (output.type === "committed" && id === 1) {
        for (const { kind, data } of output.entries)
          if (kind === "command") applied.push(new TextDecoder().decode(data))
      } else if (output.type === "forwarded") results.push(output.result)
    }
  }
  const mail: Array<{ readonly from: number; readonly to: number; readonly message: Message }> = []
  const settle = () => {
    for (let letter = mail.shift(); letter; letter = mail.shift()) {
      const { from, to, message } = letter
      execute(to, members.get(to)?.step(now, { type: "message", from, message }) ?? [])
    }
  }
  const [one, two] = [members.get(1), members.get(2)]
  if (!one || !two) throw new Error("there are two")
  const now = one.nextWake() ?? 0
  execute(1, one.step(now, { type: "wake" }))
  settle()

  const forwarded: Forward = two.forward(now, new TextEncoder().encode("hello"))
  if (!forwarded.accepted) throw new Error(forwarded.error)
  execute(2, forwarded.outputs)
  settle()
  expect(applied).toEqual(["", "hello"])
  expect(results).toMatchObject([{ outcome: "appended", index: 2 }])

  one.compactAfter({ snapshotInterval_entries: 10, tail_entries: 1 })
  expect(one.tail(1)).toHaveLength(1)
  expect(one.metrics().leaseReads).toBe(0)
  const read: Read = one.read(now, "r")
  const changed: Changed = one.change(now, [{ type: "add-learner", id: 3 }])
  const proposed: Proposed = two.propose(now, new Uint8Array(1))
  const transferred: Transferred = two.transfer(now)
  expect([read, changed, proposed, transferred].map(({ accepted }) => accepted)).toEqual([true, true, false, false])
})

it("the rest of Raft's library", () => {
  const configuration = new Configuration({ voters: [1, 2, 3] })
  const progress = new Map([1, 2, 3].map((id) => [id, { match: id }]))
  expect(configuration.committed(progress)).toBe(2)
  expect(configuration.reached(progress, ({ match }) => match)).toBe(2)
  expect(configuration.election(new Map([1, 2].map((id) => [id, true])))).toBe("won")
  const extent = checkFollows({ firstIndex: 1, lastIndex: 0, snapshotIndex: 0 }, { entries: [] })
  expect(extent.lastIndex).toBe(0)
  const stored: Stored = { hardState: initialHardState, entries: [] }
  expect(new MemoryLogStorage().load()).toEqual(stored)
  const along: Along = { write: () => {}, applied: 0 }
  const settled: Settled<string> = { context: "a", index: 1, term: 1, outcome: "lost" }
  expect([along.applied, settled.outcome]).toEqual([0, "lost"])
})

it("a group that is played by hand", () => {
  const conversation = new Conversation()
  for (const line of ["set forward=on lease-drift=10ms", "add-members 1 2", "campaign 1", "stabilize"])
    expect(perform(conversation, line.split(" "))).toBeUndefined()
  expect(conversation.take()).toContain("  1 becomes leader in term 1")
  expect(perform(conversation, ["forward", "2", "x"])).toBeUndefined()
  expect(conversation.mail.letters.map(({ message }) => message.type)).toEqual(["propose"])
  conversation.passTime(10)
  conversation.say("over")
  expect(conversation.take().at(-1)).toBe("over")
  const parsed: Parsed = parseScript("a.txt", "add-members 1 2\ncampaign 1\n")
  const played: Played | undefined = parsed.ok ? playScript(parsed.script) : undefined
  expect(played?.ok).toBe(true)
})
