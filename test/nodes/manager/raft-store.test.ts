import { describe, expect, it } from "vitest"
import { Random } from "../../../core/random.ts"
import { type Change, encodeChangeSet } from "../../../core/store/change.ts"
import { ClusterStore } from "../../../core/store/store.ts"
import { RaftStore, type RaftStoreOutput } from "../../../nodes/manager/raft-store.ts"
import { checksum, MemoryLogStorage, type Message } from "../../../raft/index.ts"
import { LoneManager } from "./lone-manager.ts"

const config = (name: string, bytes: number) =>
  ({ op: "config.create", spec: { Name: name, Labels: {}, Data: "A".repeat(bytes) } }) as const

const interval_entries = 24

/** A manager whose store of some 8 MB has just become due for a snapshot. */
function dueForSnapshot(prepares: boolean): LoneManager {
  const lone = new LoneManager({
    prepares,
    limits: { snapshotInterval_entries: interval_entries, snapshotInterval_bytes: 2 ** 26, tail_entries: 0 },
  })
  for (let i = 0; lone.manager.status().commit < interval_entries; i++) lone.ask(config(`c${i}`, 400_000))
  expect(lone.disk.snapshot).toBeUndefined()
  return lone
}

describe("a manager with a large store", () => {
  it("makes a snapshot in steps, answers requests between them, and has none of their effects in it", () => {
    const lone = dueForSnapshot(false)
    const before = lone.manager.store.count("configs")
    lone.ask(config("meanwhile", 8))
    for (let i = 0; i < 100 && !lone.disk.snapshot; i++) lone.wake()
    const { snapshot } = lone.disk
    const restored = ClusterStore.decode(snapshot?.data ?? new Uint8Array())
    expect(restored.count("configs")).toBe(before)
    expect(restored.index).toBeLessThanOrEqual(snapshot?.index ?? 0)
    lone.restart()
    for (let i = 0; i < 5; i++) lone.wake()
    expect(lone.manager.store.count("configs")).toBe(before + 1)
  })

  it("waits with the save until the snapshot is written ahead, where the storage does that", () => {
    const lone = dueForSnapshot(true)
    for (let i = 0; i < 100 && lone.prepares.length === 0; i++) lone.wake()
    lone.ask(config("meanwhile", 8))
    expect(lone.disk.snapshot).toBeUndefined()
    const [{ index, data } = { index: 0, data: undefined }] = lone.prepares
    lone.step({ type: "prepared", index })
    expect(lone.disk.snapshot?.index).toBe(index)
    expect(lone.disk.snapshot?.data).toBe(data)
  })
})

const put = (ID: string, bytes: number): Change =>
  ({ op: "put", table: "configs", object: { ID, Spec: { Name: ID, Data: "A".repeat(bytes) } } }) as unknown as Change

/** Member 1 of two, which follows member 2. */
class Follower {
  readonly disk = new MemoryLogStorage()
  readonly raft = new RaftStore({
    raftId: 1,
    voters: [1, 2],
    random: new Random("x"),
    now: 0,
    stored: this.disk.load(),
  })
  readonly news: Array<RaftStoreOutput<unknown>["type"]> = []

  receive(message: Message): void {
    this.#step({ type: "message", from: 2, message })
  }

  wake(): void {
    this.#step({ type: "wake" })
  }

  #step(input: Parameters<RaftStore<unknown>["step"]>[1]): void {
    this.raft.step(0, input)
    for (const output of this.raft.ready()) {
      this.news.push(output.type)
      if (output.type !== "save") continue
      this.disk.save(output)
      this.#step({ type: "saved", ticket: output.ticket })
    }
  }
}

describe("a follower that gets a large snapshot", () => {
  it("reads it in steps, and applies what comes meanwhile to the new store only", () => {
    const sent = new ClusterStore()
    for (let i = 1; i <= 20; i++) sent.apply([put(`c${i}`, 400_000)], i)
    const data = sent.encode()
    const configuration = { voters: [1, 2], outgoing: [], learners: [], joining: [], demoted: [], removed: [] }
    const snapshot = { index: 20, term: 1, configuration, checksum: checksum(data) }
    const follower = new Follower()
    follower.receive({
      type: "snapshot",
      term: 1,
      snapshot,
      size: data.length,
      offset: 0,
      data,
      checksum: checksum(data),
    })
    const later = { index: 21, term: 1, kind: "command", data: encodeChangeSet([put("later", 8)]) } as const
    follower.receive({ type: "append", term: 1, prevIndex: 20, prevTerm: 1, entries: [later], commit: 21 })
    expect(follower.raft.status()).toMatchObject({ commit: 21, durable: 21 })
    expect(follower.raft.store.count("configs")).toBe(0)
    for (let i = 0; i < 100 && follower.raft.nextWake() === 0; i++) follower.wake()
    expect(follower.raft.store.count("configs")).toBe(21)
    expect(follower.news.filter((type) => type === "restored" || type === "applied")).toEqual(["restored", "applied"])
  })
})
